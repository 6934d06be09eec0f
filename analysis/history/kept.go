package history

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/collect"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// keptSummary says what the collected history and the recording have for a query.
type keptSummary struct {
	since    time.Time
	notes    []string
	alert    string
	starts   []*Change
	isSource bool // the objects come from a recording
}

// followKept reads the stores in which fathom collects the cluster's history. That sends no request.
func (t *Tracker) followKept(ctx context.Context) {
	recorder := newRecorder()

	for {
		status := t.sources.History.Collector().Status() // first, so that the stores have all that it promises
		stores := t.sources.History.Kept()

		for _, store := range stores {
			t.readKept(ctx, recorder, store)
		}

		summary := t.summariseKept(stores, status)
		t.update(func(f *findings) bool {
			changed := !reflect.DeepEqual(f.kept, summary)
			f.kept = summary

			return changed
		})
		t.setGaps("watches", t.describeInterruption(status))

		if status == nil || !status.Starting {
			t.finish(ctx, readingKept)
		}
		if !t.waitToRepeat(ctx, publishInterval, nil) {
			return
		}
	}
}

func (t *Tracker) readKept(ctx context.Context, recorder *recorder, store *versions.Store) {
	if t.cursors[store] == nil {
		t.cursors[store] = &versions.Cursor{}
	}

	store.Changes(ctx, t.cursors[store], versions.Visitor{
		Change: func(change versions.Write) {
			if t.scope.mayHave(kinds.Discovered(change.Resource), change.Namespace, change.Name) {
				t.add(recorder.keptEntries(store, change)...)
			}
		},
		Gap: t.addGap,
		Since: func(routine bool) time.Time {
			t.mu.Lock()
			defer t.mu.Unlock()

			if routine {
				return laterOf(t.query.Since, t.found.churn.floor)
			}
			return laterOf(t.query.Since, t.found.changes.floor)
		},
	})
}

func (t *Tracker) addGap(gap versions.Gap) {
	isInPeriod := gap.Until.After(t.query.Since) && !t.isAfterShown(&Change{At: gap.Since})
	if isInPeriod && (gap.Resource.Name == "" || t.scope.needs(gap.Stream)) {
		t.update(func(f *findings) bool {
			f.outages.add(gap)
			return true
		})
	}
}

// needs reports whether a stream may have objects of the scope.
func (s scope) needs(stream versions.Stream) bool {
	return slices.ContainsFunc(s.namespacesOf(kinds.Discovered(stream.Resource)), func(selection string) bool {
		return stream.Namespace == "" || watchers.Selects(selection, stream.Namespace)
	})
}

// isCollectedSince reports whether the collected history has every change of a resource in the scope since a time.
func (t *Tracker) isCollectedSince(resource kinds.Resource, at time.Time) bool {
	status := t.sources.History.Collector().Status()

	return !slices.ContainsFunc(t.scope.namespacesOf(resource), func(selection string) bool {
		since := status.CollectedSince(resource.GVR.GroupResource().String(), selection)
		return since.IsZero() || since.After(at)
	})
}

// keptEntries is [recorder.entriesOf] for a change from a store. These may come in any order.
func (r *recorder) keptEntries(store *versions.Store, kept versions.Write) []*Change {
	resource := kinds.Discovered(kept.Resource)

	r.latest = time.Time{}
	entries := r.entriesOf(resource, kept)
	if len(entries) == 0 && (kept.Masked || kept.Hidden == versions.HiddenChanged) && !kept.Routine {
		entries = r.maskedEntries(resource, kept)
	}

	for _, entry := range entries {
		if entry.Source != FromEtcd { // a fact from the object's status
			continue
		}

		entry.Store, entry.Stored = store, kept.At
		entry.Before, entry.After = bytes.Clone(entry.Before), bytes.Clone(entry.After)
		noteHidden(entry, kept.Hidden)
		if !kept.Imported {
			markAsWatched(entry, kept)
		}
	}

	return entries
}

func (r *recorder) maskedEntries(resource kinds.Resource, change versions.Write) []*Change {
	after := decodeOrNil(change.After)
	if after == nil || isRoutine(resource, after) {
		return nil
	}

	entry := r.newEntry(change, objectOf(resource, after), Update, "masked value changed")
	entry.Details = []string{"The recording has neither value."}
	entry.Masked, entry.ofData = true, true

	return []*Change{entry}
}

// noteHidden completes a row whose two versions have equal masks.
func noteHidden(entry *Change, hidden versions.Hidden) {
	entry.MaskedSame = hidden == versions.HiddenSame

	if hidden == versions.HiddenChanged && entry.Before != nil && entry.After != nil {
		entry.Summary += ", masked value changed"
		entry.Masked, entry.ofData = true, true
	}
}

func markAsWatched(entry *Change, kept versions.Write) {
	entry.Source = FromWatch
	if entry.Store.IsRecording() {
		entry.Source = FromRecording
	}
	if kept.Revision == 0 {
		entry.Key += fmt.Sprint(" ", entry.Source, " ", kept.At.UnixNano())
	}

	if kept.Since.IsZero() {
		if entry.At.Sub(kept.At).Abs() > longestSkew { // a client has set the time in the object
			entry.At = kept.At.Truncate(time.Second)
		}
		entry.Estimated = false

		return
	}

	entry.summarised = true
	entry.Details = append(entry.Details, fmt.Sprintf("Seen late: this row covers all writes between %s and %s.",
		figure.Clock(kept.Since), figure.Clock(kept.At)))

	if entry.At.Before(kept.Since.Add(-clockSlack)) { // a restore of etcd has brought back an old version
		entry.At, entry.Estimated = kept.At.Truncate(time.Second), true
		entry.Key += fmt.Sprint(" again ", kept.At.Unix())
	}
	if entry.Estimated {
		entry.window = kept.At.Sub(kept.Since)
	}
}

func (t *Tracker) summariseKept(stores []*versions.Store, status *collect.Status) (summary keptSummary) {
	summary.isSource = len(stores) > 0 && t.sources.History.ShowsFile()

	for _, store := range stores {
		reach := store.Reach()
		name := "Collected"

		if store.IsRecording() {
			name = "R" + strings.TrimPrefix(store.Name, "r")
		} else if status != nil {
			reach.Since = laterOf(reach.Since, status.AddedAt(t.query.Selection()))
		}
		if reach.Since.IsZero() {
			continue
		}

		summary.since = earliestKnown(summary.since, reach.Since)
		summary.notes = append(summary.notes, describeReach(name, reach, summary.isSource))
		summary.starts = t.startRows(store, reach) // the last store reaches furthest
	}

	// A recording that has ended before the watches began does not connect to them.
	if len(stores) == 2 && stores[1].Err() != nil {
		if end, start := stores[1].Reach().Until, stores[0].Reach().Since; !end.IsZero() && start.Sub(end) > clockSlack {
			var between outages
			between.add(versions.Gap{Since: end, Until: start, Why: "the recording has ended"})
			summary.starts = append(summary.starts, between.entries()...)
		}
	}

	if polled := t.polledKinds(status); len(polled) > 0 {
		summary.notes = append(summary.notes, "Polled, not watched: "+strings.Join(polled, ", ")+".")
	}

	collector := t.sources.History.Collector()
	if text, failed := collector.DescribeRecording(); failed {
		summary.alert = text
	} else if collector != nil && status == nil && len(stores) > 0 {
		summary.alert = "The collection was stopped; ctrl+r starts it again."
	} else if slices.ContainsFunc(stores, (*versions.Store).Overflowed) {
		summary.alert = "Some objects do not fit the memory limit, so their first change has no diff; use --record."
	}

	return summary
}

func describeReach(name string, reach versions.Reach, hasEnded bool) string {
	text := name + ": since " + figure.Clock(reach.Since)

	if hasEnded {
		text += ", until " + figure.Clock(reach.Until)
	}
	if reach.ChurnSince.After(reach.Since) {
		text += "; pod rows since " + figure.Clock(reach.ChurnSince)
	}
	if reach.StatesSince.After(reach.Since) {
		text += "; :at since " + figure.Clock(reach.StatesSince)
	}

	return text + "."
}

func (t *Tracker) startRows(store *versions.Store, reach versions.Reach) []*Change {
	at := reach.Since.Truncate(time.Second)

	switch {
	case at.Before(t.query.Since):
		return nil
	case store.IsRecording():
		return []*Change{gapEntry("kept", at, "the recording starts here; older rows may be incomplete")}
	case reach.Expired:
		return []*Change{gapEntry("kept", at, "older versions were dropped to limit memory")}
	default:
		return nil
	}
}

func (t *Tracker) neededStreams(status *collect.Status) []collect.StreamStatus {
	if status == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(status.Streams), func(s collect.StreamStatus) bool { return !t.scope.needs(s.Stream) })
}

func (t *Tracker) polledKinds(status *collect.Status) []string {
	polled := sets.New[string]()

	for _, stream := range t.neededStreams(status) {
		if !stream.Watched && stream.Err == nil && !stream.Since.IsZero() {
			polled.Insert(stream.Resource.Name)
		}
	}

	return sets.List(polled)
}

// describeInterruption returns a gap while watches are broken. Kinds that could never be read are reported by their lists.
func (t *Tracker) describeInterruption(status *collect.Status) []coverage.Gap {
	for _, stream := range t.neededStreams(status) {
		if !stream.Lost.IsZero() && coverage.LevelOf(stream.Err) != coverage.NotServed {
			what := "changes since " + figure.Clock(stream.Lost)
			return []coverage.Gap{{Resource: what, Level: coverage.Failed, Why: collect.Explain(stream.Err), Optional: true}}
		}
	}

	return nil
}
