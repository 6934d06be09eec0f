package faults

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/analysis/finding"
	"fathom/analysis/kubelet"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// AlmostFull is from how many percent on a volume has a fault.
const AlmostFull = 95

// Filled adds to the verdict on a claim how full its volume is. A fault of its own comes first, such as an expansion that has failed.
func Filled(own finding.Verdict, claim *corev1.PersistentVolumeClaimStatus, v watchers.Volume, now time.Time) finding.Verdict {
	f, it := finding.Finding{Severity: finding.Warning, Cause: "full"}, "It"
	shared := v.Size() > 1.5*float64(claim.Capacity.Storage().Value()) // a folder on a node's disk or on an NFS server
	if shared {
		it = "The larger file system that it is on"
	}
	switch {
	case own.Health.IsFault(), slices.Equal(claim.AccessModes, []corev1.PersistentVolumeAccessMode{corev1.ReadOnlyMany}):
		return own
	case v.Inodes > 0 && v.InodesFree == 0:
		f.Why = it + " has no inodes left, so no file can be created"
	case v.Used() < AlmostFull:
		if shared && own.Health == finding.Fine {
			own.Why = "USED is of a larger file system, which it may share."
		}
		return own
	case v.AvailableBytes == 0:
		f.Why = it + " has no space left"
	default:
		f.Cause, f.Why = "almost full", fmt.Sprintf("%s is %d%% full, with %s left", it, v.Used(), figure.Bytes(v.AvailableBytes))
	}
	if age := now.Sub(v.ReadAt); age >= 2*time.Minute {
		f.Why += ", as of " + figure.Plural(int(age.Minutes()), "minute") + " ago"
	}
	f.Why = strings.TrimSpace(f.Why + ". " + own.Why) // how far its expansion is
	return finding.Faulty(f)
}

// full returns the suspect of a claim whose only fault is that a kubelet has called it full, or nil.
func (s *sweep) full(o *unstructured.Unstructured, of kinds.Resource, now time.Time) *suspect {
	m, claim := kinds.MetaFrom(o), &corev1.PersistentVolumeClaim{}
	usage, known := s.Hub.Volume(&m)
	if !known || runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, claim) != nil {
		return nil
	}
	own := OfObject(o, of)(now)
	v := Filled(own, &claim.Status, usage, now)
	if own.Health.IsFault() || !v.Health.IsFault() {
		return nil
	}
	return &suspect{Meta: m, of: of, level: v.Severity, saw: Reason{Cause: v.Cause, Why: v.Why}, readAt: usage.ReadAt}
}

// usageScan asks kubelets how full volumes are, and then judges the claims again.
var usageScan = cluster.Resource{Name: "volume usage"}

func (s *sweep) askKubelets(ctx context.Context) error {
	scanned := s.Results()[claims.String()]
	if scanned.Found.bound == nil || !s.Hub.Saved().IsZero() || s.Hub.APIHealth().Down {
		return nil
	}
	pods, err := s.Hub.Rows(ctx, watchers.Key{GVR: kinds.Pods(), Namespace: s.Namespace})
	if err != nil {
		return ignoreForbidden(err) // the list says so itself
	}
	// Who may not list nodes waits for the lost ones in vain.
	lost, _, _ := s.Hub.Some(ctx, watchers.Selection{GVR: kinds.Nodes(), Match: func(r feed.Row) bool { return r.(*kinds.NodeRow).Lost }})
	kubelet.AskVolumes(ctx, s.Hub, s.kubelets, likelyNodes(pods, scanned.Found.bound, lost))
	s.Read(ctx, scanned.Resource)
	return nil
}

// likelyNodes returns the nodes on which the claims of some namespaces may be mounted. The row of a pod does not have its claims, and
// reading all pods again would cost more than asking some kubelets in vain. Nodes with StatefulSets come first.
func likelyNodes(pods []feed.Row, namespaces map[string]bool, lost []feed.Row) []string {
	stateful := map[string]int{}
	for _, r := range pods {
		p := r.(*kinds.PodRow)
		if !namespaces[p.Namespace] || p.Phase != "Running" {
			continue
		}
		n := stateful[p.Node]
		if p.Workload.Kind == "StatefulSet" {
			n++
		}
		stateful[p.Node] = n
	}
	for _, n := range lost {
		delete(stateful, n.GetName())
	}
	nodes := slices.SortedFunc(maps.Keys(stateful), func(a, b string) int { return cmp.Or(stateful[b]-stateful[a], cmp.Compare(a, b)) })
	return nodes[:min(len(nodes), kubelet.MostNodes)]
}
