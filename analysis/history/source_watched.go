package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// podSource infers creations and restarts from the watched pods.
type podSource struct {
	withoutReach
	reader watchers.Reader
	seen   sets.Set[*kinds.PodRow] // a row is replaced when its pod changes
}

func (s *podSource) changes(ctx context.Context, r request) error {
	if !r.scope.hasPods() {
		return nil
	}

	query := watchers.Query{GVR: kinds.Pods(), Namespace: r.scope.namespace, From: watchers.FromWatch}
	pods, _ := watchers.ListRows[*kinds.PodRow](ctx, s.reader, query)
	seen := make(sets.Set[*kinds.PodRow], len(pods))

	for _, pod := range pods {
		seen.Insert(pod)
		if !s.seen.Has(pod) {
			r.add(podStatusEntries(pod)...)
		}
	}

	s.seen = seen
	return nil
}

// eventSource has the changes that the watched events report.
type eventSource struct {
	withoutStates
	reader watchers.Reader

	seen     sets.Set[*kinds.EventRow]
	oldest   time.Time
	warnings []time.Time // sorted
}

func (s *eventSource) reach(string) reach {
	return reach{Reach: versions.Reach{Since: s.oldest}, name: "events"}
}

func (s *eventSource) changes(ctx context.Context, r request) error {
	namespace := r.scope.namespace
	if r.scope.members != nil && namespace == "" {
		namespace = "default" // where the events of cluster-scoped objects are
	}

	query := watchers.Query{GVR: kinds.Events(), Namespace: namespace, From: watchers.FromWatch}
	events, _ := watchers.ListRows[*kinds.EventRow](ctx, s.reader, query)
	seen := make(sets.Set[*kinds.EventRow], len(events))

	var warnings []time.Time
	var oldest time.Time

	for _, event := range events {
		seen.Insert(event)
		if !s.seen.Has(event) {
			r.add(eventEntries(event)...)
		}

		// An event expires some time after its last repeat, so its first time says nothing about the others.
		if oldest.IsZero() || event.Last.Before(oldest) {
			oldest = event.Last
		}

		if event.Type == "Warning" && r.scope.concerns(event.About) {
			warnings = append(warnings, event.Last)
			if event.First.Before(event.Last) {
				warnings = append(warnings, event.First)
			}
		}
	}

	slices.SortFunc(warnings, time.Time.Compare)
	s.seen, s.oldest, s.warnings = seen, oldest, warnings

	return nil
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
