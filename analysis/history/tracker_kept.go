package history

import (
	"context"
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
	for {
		status := t.sources.Chooser.Collector().Status() // first, so that the stores have all that it promises
		stores := t.sources.Chooser.Kept()

		for _, store := range stores {
			if t.kept[store] == nil {
				t.kept[store] = newKeptSource(t.sources.Chooser, store)
			}
			_ = t.kept[store].changes(ctx, t.request()) // what a store cannot read is a gap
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

func (t *Tracker) addGap(gap versions.Gap) {
	isInPeriod := gap.Until.After(t.query.Since) && !t.isAfterShown(&Change{At: gap.Since})
	if isInPeriod {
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
	status := t.sources.Chooser.Collector().Status()

	return !slices.ContainsFunc(t.scope.namespacesOf(resource), func(selection string) bool {
		since := status.CollectedSince(resource.GVR.GroupResource().String(), selection)
		return since.IsZero() || since.After(at)
	})
}

func (t *Tracker) summariseKept(stores []*versions.Store, status *collect.Status) (summary keptSummary) {
	summary.isSource = len(stores) > 0 && t.sources.Chooser.ShowsFile()

	for _, store := range stores {
		reach := t.kept[store].reach(t.query.Selection()).Reach
		name := "Collected"

		if store.IsRecording() {
			name = "R" + strings.TrimPrefix(store.Name, "r")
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

	collector := t.sources.Chooser.Collector()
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
