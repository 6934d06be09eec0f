package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// listWatched returns the rows of a watch, and records its gaps.
func listWatched[R feed.Row](ctx context.Context, t *Tracker, query watchers.Query) []R {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	ctx, ledger := coverage.Track(ctx)
	query.From = watchers.FromWatch
	rows, read := watchers.ListRows[R](ctx, t.sources.Hub, query)

	if context.Cause(ctx) != context.Canceled {
		t.setGaps(read.Resource, ledger.Gaps())
	}

	return rows
}

// readPods adds creations and restarts. A row is replaced when its pod changes, so the known ones are skipped.
func (t *Tracker) readPods(ctx context.Context) {
	if !t.scope.hasPods() {
		return
	}

	pods := listWatched[*kinds.PodRow](ctx, t, watchers.Query{GVR: kinds.Pods(), Namespace: t.scope.namespace})
	seen := make(sets.Set[*kinds.PodRow], len(pods))

	for _, pod := range pods {
		seen.Insert(pod)
		if !t.seenPods.Has(pod) {
			t.add(podStatusEntries(pod)...)
		}
	}

	t.seenPods = seen
}

// readEvents adds the changes that events report, and counts the warnings.
func (t *Tracker) readEvents(ctx context.Context) {
	namespace := t.scope.namespace
	if t.scope.members != nil && namespace == "" {
		namespace = "default" // where the events of cluster-scoped objects are
	}

	events := listWatched[*kinds.EventRow](ctx, t, watchers.Query{GVR: kinds.Events(), Namespace: namespace})
	seen := make(sets.Set[*kinds.EventRow], len(events))

	var warnings []time.Time
	var oldest time.Time

	for _, event := range events {
		seen.Insert(event)
		if !t.seenEvents.Has(event) {
			t.add(eventEntries(event)...)
		}

		// An event expires some time after its last repeat, so its first time says nothing about the others.
		if oldest.IsZero() || event.Last.Before(oldest) {
			oldest = event.Last
		}

		if event.Type == "Warning" && t.scope.concerns(event.About) {
			warnings = append(warnings, event.Last)
			if event.First.Before(event.Last) {
				warnings = append(warnings, event.First)
			}
		}
	}

	t.seenEvents = seen
	slices.SortFunc(warnings, time.Time.Compare)

	t.update(func(s *findings) bool {
		changed := !s.eventsSince.Equal(oldest) || !slices.EqualFunc(s.warnings, warnings, time.Time.Equal)
		s.warnings = warnings
		s.eventsSince = oldest

		return changed
	})
}

// concerns reports whether an event about an object counts. Its pod may be gone, so the owner is told by the name.
func (s scope) concerns(about kinds.ObjectName) bool {
	if s.hasObject(about) {
		return true
	}
	if about.Kind != "Pod" && about.Kind != "ReplicaSet" {
		return false
	}

	for member := range s.members {
		suffix, ok := strings.CutPrefix(about.Name, member.Name+"-")
		if !ok || member.Group == "" || member.Namespace != about.Namespace {
			continue
		}

		dashes := 0 // a pod of a Deployment or CronJob is OWNER-HASH-HASH; all others are OWNER-HASH
		if about.Kind == "Pod" && (member.Kind == "Deployment" || member.Kind == "CronJob") {
			dashes = 1
		}
		if strings.Count(suffix, "-") == dashes {
			return true
		}
	}

	return false
}
