// Package storagerules judges PVCs.
package storagerules

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/kubelet"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// ClaimRule says why a PVC is not bound, and finds the volumes that are full or do not get to their pods.
var ClaimRule = rules.Rule{
	Judges: []string{rules.Claims.Resource},
	Inputs: rules.Inputs{Watches: []schema.GroupVersionResource{kinds.Events()}},
	Start: func(s *rules.Facts, of kinds.Resource) rules.Pass {
		p := &claimPass{facts: s, of: of, bound: map[types.NamespacedName]boundClaim{}, unbound: map[string]*corev1.PersistentVolumeClaim{}}
		p.mounts, p.remarks = s.Hub.Mounts().Version(), map[string]usageRemark{}

		return rules.Pass{Take: p.take, Finish: p.finish}
	},
}

type claimPass struct {
	facts  *rules.Facts
	of     kinds.Resource
	mounts int

	unbound     map[string]*corev1.PersistentVolumeClaim // by ID
	bound       map[types.NamespacedName]boundClaim
	withVolumes map[string]bool // namespaces
	full        []*rules.Suspect
	remarks     map[string]usageRemark // of bound PVCs, by ID
}

// usageRemark is what stands beside the verdict on a PVC that has no fault.
type usageRemark struct {
	fact, unread string
	mayFillUp    bool
}

func (p *claimPass) take(o *unstructured.Unstructured) {
	meta, now := kinds.MetaFrom(o), p.facts.Now

	if watchers.TextAt(o.Object, "status", "phase") != "Bound" {
		claim := &corev1.PersistentVolumeClaim{}
		if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, claim) == nil {
			p.unbound[meta.ID()] = claim
		}
		return
	}

	if p.withVolumes == nil {
		p.withVolumes = map[string]bool{}
	}
	p.withVolumes[meta.Namespace] = true

	if !statusrules.OwnVerdict(o, p.of, now).Health.IsFault() {
		p.bound[types.NamespacedName{Namespace: meta.Namespace, Name: meta.Name}] = boundClaim{meta, watchers.TextAt(o.Object, "spec", "volumeName")}
	}
	if x := fullSuspect(p.facts, o, p.of, now); x != nil {
		p.full = append(p.full, x)
	}

	capacity, _ := resource.ParseQuantity(watchers.TextAt(o.Object, "status", "capacity", "storage")) // 0 if it is missing
	modes, _, _ := unstructured.NestedStringSlice(o.Object, "status", "accessModes")
	isReadOnly := slices.Equal(modes, []string{string(corev1.ReadOnlyMany)})
	isBlockDevice := watchers.TextAt(o.Object, "spec", "volumeMode") == string(corev1.PersistentVolumeBlock)

	remark := p.describeUsage(&meta, capacity.Value())
	remark.mayFillUp = !isReadOnly && !isBlockDevice && !meantFull(meta.Labels)
	p.remarks[meta.ID()] = remark
}

func (p *claimPass) describeUsage(claim *kinds.Meta, capacity int64) usageRemark {
	store, now := p.facts.Hub.Mounts(), p.facts.Now

	switch usage, isMeasured := store.Of(claim, capacity); {
	case isMeasured:
		p.facts.RerunAt(now.Add(time.Minute)) // the fact says how old it is
		return usageRemark{fact: usedPart(usage, capacity, now)}
	case store.IsForbidden():
		return usageRemark{fact: "not measured (forbidden)", unread: kubelet.Denied}
	default:
		return usageRemark{fact: "usage unknown", unread: "Volume usage is unknown: it was not measured."}
	}
}

func (p *claimPass) finish(ctx context.Context, k *rules.Scanned) {
	pending := pendingClaims{}
	for _, x := range k.Suspects {
		if claim := p.unbound[x.ID()]; claim != nil && x.Reason.NoVolume != "" {
			pending[x] = claim
		}
	}
	explainPending(ctx, p.facts, pending)

	for id, remark := range p.remarks {
		own := k.Verdicts[id]

		switch {
		case own.Health != finding.Fine:
			continue
		case remark.unread == "":
			own.Fact = remark.fact
		case remark.mayFillUp:
			own.Verdict = own.Unmeasured(remark.fact, remark.unread)
			k.UnmeasuredVolumes++
		}
		k.Verdicts[id] = own
	}

	// The last suspect of a PVC gives its verdict.
	k.Suspects = slices.Concat(k.Suspects, p.full, obstructed(ctx, p.facts, p.of, p.bound, p.facts.Now))
	k.Bound, k.Mounts = p.withVolumes, p.mounts
}
