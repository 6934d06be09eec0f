package faults

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/attach"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Obstructed returns the verdict on a claim whose volume does not get to a pod. Moving a volume takes a while.
func Obstructed(o *attach.Obstacle, now time.Time) finding.Verdict {
	if now.Sub(o.Since) < patience {
		return finding.Verdict{Health: finding.Progressing, Finding: o.Finding}
	}
	return finding.Faulty(o.Finding)
}

// boundClaim is a claim that has a volume, and no fault of its own.
type boundClaim struct {
	kinds.Meta
	volume string
}

// obstructed returns the suspects of the claims whose volume does not get to a pod. Volumes and attachments are only read while a pod waits.
func (s *sweep) obstructed(ctx context.Context, of kinds.Resource, bound map[types.NamespacedName]boundClaim, now time.Time) (found []*suspect) {
	if len(bound) == 0 {
		return nil
	}
	waits := func(r feed.Row) bool { return attach.Waits(r.(*kinds.PodRow)) }
	if pods, open := s.Hub.Watched(kinds.Pods(), s.Namespace); open && !slices.ContainsFunc(pods, waits) {
		return nil
	}

	withClaims := sets.New[string]()
	for claim := range bound {
		withClaims.Insert(claim.Namespace)
	}

	unknown := func(claim boundClaim, gap coverage.Gap) *suspect {
		return &suspect{Meta: claim.Meta, of: of, grace: forever, meanwhile: unknownWithout(gap)}
	}

	pending, podGap := listClaimUsers(ctx, s.Hub, s.selectionsFor(withClaims), "status.phase=Pending")
	if isGap(podGap) {
		for _, claim := range bound {
			found = append(found, unknown(claim, podGap))
		}
		return found
	}

	namespaces := map[string]bool{}
	for claim := range pending {
		if bound[claim].volume != "" {
			namespaces[claim.Namespace] = true
		}
	}
	if len(namespaces) == 0 {
		return nil
	}

	beyond, record := s.beyondSelection(ctx)
	storage, storageGap := attach.Read(beyond, s.Hub)
	record()

	users, podGap := listClaimUsers(ctx, s.Hub, slices.Sorted(maps.Keys(namespaces)), "") // a running pod may hold the volume
	for claim := range pending {
		if gap := cmp.Or(podGap, storageGap); isGap(gap) && bound[claim].volume != "" {
			found = append(found, unknown(bound[claim], gap))
		}
	}

	for claim, pods := range users {
		if o := storage.Obstacle(bound[claim].volume, pods); o != nil {
			grace := patience
			if now.Sub(o.Since) < patience { // most pass in seconds and leave the claim unchanged, so only a later look can tell
				grace = forever
			}
			found = append(found, &suspect{Meta: bound[claim].Meta, of: of, level: o.Severity, saw: Reason{Cause: o.Cause, Why: o.Why, Since: o.Since}, readAt: now,
				grace: grace, meanwhile: Obstructed(o, now), waiter: o.Pod.Name, partOf: []kinds.ObjectName{o.Pod.BelongsTo(), podResource.NameOf(o.Pod)}})
		}
	}
	return found
}

// listClaimUsers reads the pods of each claim.
func listClaimUsers(ctx context.Context, r watchers.Reader, selections []string, fields string) (map[types.NamespacedName][]*attach.Pod, coverage.Gap) {
	var pods []*attach.Pod
	query := watchers.Query{GVR: kinds.Pods(), Fields: fields}
	gap := listInEach(ctx, r, selections, query, watchers.AsRows(attach.AsPod, func(pod *attach.Pod) { pods = append(pods, pod) }))

	return attach.Users(pods), gap
}

// mayAwaitVolume reports whether it is the fault of a pod that has a node, and of which a claim may know more than its events.
func (f *Fault) mayAwaitVolume() bool {
	return f.Cause == Volume && f.reason.noVolume == "" || f.Cause == doesNotStart
}
