package faults

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

var claims = schema.GroupResource{Resource: "persistentvolumeclaims"}

// claimRule says why a PVC is not bound, and finds the volumes that are full or do not get to their pods.
var claimRule = rule{
	judges: []string{claims.Resource},
	inputs: inputs{watches: []schema.GroupVersionResource{kinds.Events()}},
	start: func(s *sweep, of kinds.Resource) pass {
		s.mounts = s.Hub.Mounts().Version()
		p := &claimPass{sweep: s, of: of, bound: map[types.NamespacedName]boundClaim{}, unbound: map[string]*corev1.PersistentVolumeClaim{}}

		return pass{take: p.take, finish: p.finish}
	},
}

type claimPass struct {
	sweep *sweep
	of    kinds.Resource

	unbound     map[string]*corev1.PersistentVolumeClaim // by ID
	bound       map[types.NamespacedName]boundClaim
	withVolumes map[string]bool // namespaces
	full        []*suspect
}

func (p *claimPass) take(o *unstructured.Unstructured) {
	meta, now := kinds.MetaFrom(o), p.sweep.Hub.Now()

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

	if !OfObject(o, p.of)(now).Health.IsFault() {
		p.bound[types.NamespacedName{Namespace: meta.Namespace, Name: meta.Name}] = boundClaim{meta, watchers.TextAt(o.Object, "spec", "volumeName")}
	}
	if x := p.sweep.full(o, p.of, now); x != nil {
		p.full = append(p.full, x)
	}
}

func (p *claimPass) finish(ctx context.Context, k *Scanned) {
	pending := pendingClaims{}
	for _, x := range k.suspects {
		if claim := p.unbound[x.ID()]; claim != nil && x.saw.noVolume != "" {
			pending[x] = claim
		}
	}
	p.sweep.explainPending(ctx, pending)

	// The last suspect of a PVC gives its verdict.
	k.suspects = slices.Concat(k.suspects, p.full, p.sweep.obstructed(ctx, p.of, p.bound, p.sweep.Hub.Now()))
	k.bound = p.withVolumes
}
