package schedule

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/component-helpers/storage/ephemeral"
	"k8s.io/component-helpers/storage/volume"
)

// volumes requires that the node can use the pod's volumes, or that they can be created for it.
func volumes(c *Cluster, pod *corev1.Pod) (checks []check) {
	var waiting []*corev1.PersistentVolumeClaim // they get a volume when the pod has a node
	for i := range pod.Spec.Volumes {
		name, claim := c.claimOf(pod, &pod.Spec.Volumes[i])
		switch {
		case name == "":
			continue
		case claim == nil:
			checks = append(checks, nowhere("PVC %s not found", name))
			continue
		case claim.DeletionTimestamp != nil:
			checks = append(checks, nowhere("PVC %s is being deleted", name))
			continue
		case claim.Status.Phase == corev1.ClaimLost:
			checks = append(checks, nowhere("PVC %s has lost its PersistentVolume", name))
			continue
		case slices.Contains(claim.Spec.AccessModes, corev1.ReadWriteOncePod):
			if other := c.user(claim); other != nil {
				checks = append(checks, nowhere("PVC %s is ReadWriteOncePod and in use by %s", name, other.Name))
			}
		}
		if claim.Spec.VolumeName != "" {
			checks = append(checks, c.bound(claim)...)
		} else if class := c.classes[volume.GetPersistentVolumeClaimClass(claim)]; class != nil &&
			class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer {
			waiting = append(waiting, claim)
		} else {
			checks = append(checks, nowhere("PVC %s is not bound yet", name))
		}
	}
	if len(waiting) > 0 {
		checks = append(checks, c.unbound(waiting))
	}
	return checks
}

// claimOf returns the claim behind a volume of a pod. It is nil if it does not exist, and has no name if the volume needs none.
func (c *Cluster) claimOf(pod *corev1.Pod, v *corev1.Volume) (name string, claim *corev1.PersistentVolumeClaim) {
	if v.PersistentVolumeClaim != nil {
		name = v.PersistentVolumeClaim.ClaimName
		return name, c.claims[pod.Namespace+"/"+name]
	}
	if v.Ephemeral == nil {
		return "", nil
	}
	name = ephemeral.VolumeClaimName(pod, v)
	claim = c.claims[pod.Namespace+"/"+name]
	leaves := pod.Spec.NodeName != "" && c.pods[pod.Namespace][pod] == nil // what takes its place gets a new claim
	if t := v.Ephemeral.VolumeClaimTemplate; t != nil && (claim == nil || leaves) {
		claim = c.newClaim(pod, v)
	}
	return name, claim
}

// nowhere is a reason that does not depend on the node.
func nowhere(format string, args ...any) check {
	return func(*node) Reason { return Reason{Short: fmt.Sprintf(format, args...)} }
}

// user returns a pod that uses a claim, or nil.
func (c *Cluster) user(claim *corev1.PersistentVolumeClaim) *corev1.Pod {
	for other := range c.pods[claim.Namespace] {
		if slices.ContainsFunc(other.Spec.Volumes, func(v corev1.Volume) bool {
			return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim.Name
		}) {
			return other
		}
	}
	return nil
}

// bound checks a claim with a volume.
func (c *Cluster) bound(claim *corev1.PersistentVolumeClaim) []check {
	pv := c.volumes[claim.Spec.VolumeName]
	switch {
	case pv == nil:
		return []check{nowhere("PersistentVolume %s not found", claim.Spec.VolumeName)}
	case claim.Annotations[volume.AnnBindCompleted] == "":
		return []check{nowhere("PVC %s is not bound yet", claim.Name)}
	}
	return []check{
		func(n *node) (r Reason) {
			if volume.CheckNodeAffinity(pv, n.Labels) != nil {
				r = Reason{Short: fmt.Sprintf("volume node affinity conflict for PVC %s", claim.Name), Detail: pv.Name}
			}
			return r
		},
		func(n *node) (r Reason) {
			if !sameZone(pv, n) {
				r = Reason{Short: fmt.Sprintf("PVC %s is in another zone", claim.Name), Detail: pv.Name}
			}
			return r
		},
	}
}

// sameZone reports whether a node is in the zone and region that the volume's labels name. A node without such labels is everywhere.
func sameZone(pv *corev1.PersistentVolume, n *node) bool {
	current := map[string]string{corev1.LabelFailureDomainBetaZone: corev1.LabelTopologyZone, corev1.LabelFailureDomainBetaRegion: corev1.LabelTopologyRegion}
	somewhere := false
	for old, key := range current {
		somewhere = somewhere || n.Labels[old] != "" || n.Labels[key] != ""
	}
	for old, key := range current {
		for _, label := range []string{old, key} {
			zones, ok := pv.Labels[label]
			if !ok || !somewhere {
				continue
			}
			at, ok := n.Labels[label]
			if !ok {
				at, ok = n.Labels[key]
			}
			if !ok || !slices.Contains(strings.Split(zones, "__"), at) { // as k8s.io/cloud-provider/volume/helpers separates them
				return false
			}
		}
	}
	return true
}

// unbound checks claims that get a volume when their pod has a node: one that exists, or a new one.
func (c *Cluster) unbound(claims []*corev1.PersistentVolumeClaim) check {
	size := func(claim *corev1.PersistentVolumeClaim) resource.Quantity {
		return claim.Spec.Resources.Requests[corev1.ResourceStorage]
	}
	slices.SortStableFunc(claims, func(a, b *corev1.PersistentVolumeClaim) int {
		least := size(a)
		return least.Cmp(size(b))
	})
	free := map[string][]*corev1.PersistentVolume{} // by class
	for _, pv := range c.volumes {
		free[volume.GetPersistentVolumeClass(pv)] = append(free[volume.GetPersistentVolumeClass(pv)], pv)
	}
	return func(n *node) (r Reason) {
		taken := map[string]*corev1.PersistentVolume{}
		for _, claim := range claims {
			class, chosen := c.classes[volume.GetPersistentVolumeClaimClass(claim)], claim.Annotations[volume.AnnSelectedNode]
			if chosen == "" {
				if pv, err := volume.FindMatchingVolume(claim, free[class.Name], n.Node, taken, true, true); err == nil && pv != nil {
					taken[pv.Name] = pv
					continue
				}
			}
			creates := class.Provisioner != "" && class.Provisioner != volume.NotSupportedProvisioner
			if chosen != "" && chosen != n.Name || !creates || !inTopology(class.AllowedTopologies, n) {
				return Reason{Short: fmt.Sprintf("no PersistentVolume available for PVC %s", claim.Name)}
			}
			if !c.hasSpace(class, size(claim), n) {
				return Reason{Short: fmt.Sprintf("insufficient storage for PVC %s", claim.Name)}
			}
		}
		return r
	}
}

// inTopology reports whether a class creates volumes for a node.
func inTopology(terms []corev1.TopologySelectorTerm, n *node) bool {
	if len(terms) == 0 {
		return true
	}
	return slices.ContainsFunc(terms, func(t corev1.TopologySelectorTerm) bool {
		return len(t.MatchLabelExpressions) > 0 && !slices.ContainsFunc(t.MatchLabelExpressions, func(e corev1.TopologySelectorLabelRequirement) bool {
			return !slices.Contains(e.Values, n.Labels[e.Key])
		})
	})
}
