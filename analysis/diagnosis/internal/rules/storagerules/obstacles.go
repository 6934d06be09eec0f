package storagerules

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/attach"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// boundClaim is a claim that has a volume, and no fault of its own.
type boundClaim struct {
	kinds.Meta
	volume string
}

// obstructed returns the suspects of the claims whose volume does not get to a pod. Volumes and attachments are only read while a pod waits.
func obstructed(ctx context.Context, s *rules.Facts, of kinds.Resource, bound map[types.NamespacedName]boundClaim, now time.Time) (found []*rules.Suspect) {
	if len(bound) == 0 {
		return nil
	}
	waits := func(r feed.Row) bool { return attach.Waits(r.(*kinds.PodRow)) }
	if pods, open := s.Hub.OpenRows(ctx, kinds.Pods(), s.Namespace); open && !slices.ContainsFunc(pods, waits) {
		return nil
	}

	withClaims := sets.New[string]()
	for claim := range bound {
		withClaims.Insert(claim.Namespace)
	}

	unknown := func(claim boundClaim, gap coverage.Gap) *rules.Suspect {
		return &rules.Suspect{Meta: claim.Meta, Of: of, Grace: rules.Forever, Meanwhile: rules.UnknownWithout(gap)}
	}

	pending, podGap := listClaimUsers(ctx, s.Hub, s.SelectionsFor(withClaims), "status.phase=Pending")
	if rules.IsGap(podGap) {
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

	beyond, record := s.BeyondSelection(ctx)
	storage, storageGap := attach.Read(beyond, s.Hub)
	record()

	users, podGap := listClaimUsers(ctx, s.Hub, slices.Sorted(maps.Keys(namespaces)), "") // a running pod may hold the volume
	for claim := range pending {
		if gap := cmp.Or(podGap, storageGap); rules.IsGap(gap) && bound[claim].volume != "" {
			found = append(found, unknown(bound[claim], gap))
		}
	}

	for claim, pods := range users {
		if o := storage.Obstacle(bound[claim].volume, pods); o != nil {
			grace := rules.Patience
			if s.Within(rules.Patience, o.Since) { // most pass in seconds and leave the claim unchanged, so only a later look can tell
				grace = rules.Forever
			}
			found = append(found, &rules.Suspect{Meta: bound[claim].Meta, Of: of, Severity: o.Severity, Reason: rules.Reason{Cause: o.Cause, Why: o.Why, Since: o.Since}, ReadAt: now,
				Grace: grace, Meanwhile: finding.Verdict{Health: finding.Progressing, Finding: o.Finding}, Waiter: o.Pod.Name, PartOf: []kinds.ObjectName{o.Pod.BelongsTo(), rules.PodResource.NameOf(o.Pod)}})
		}
	}
	return found
}

// listClaimUsers reads the pods of each claim.
func listClaimUsers(ctx context.Context, r watchers.Reader, selections []string, fields string) (map[types.NamespacedName][]*attach.Pod, coverage.Gap) {
	var pods []*attach.Pod
	query := watchers.Query{GVR: kinds.Pods(), Fields: fields}
	gap := rules.ListInEach(ctx, r, selections, query, watchers.AsRows(attach.AsPod, func(pod *attach.Pod) { pods = append(pods, pod) }))

	return attach.Users(pods), gap
}
