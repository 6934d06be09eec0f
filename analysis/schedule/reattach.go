package schedule

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/utils/ptr"
)

// askVolumes finds out whether a replacement gets its volumes. Those that cannot be judged are taken out, so that the rest is.
func (s *simulation) askVolumes(r *replacement) {
	var judged []corev1.Volume

	for _, v := range r.next.Spec.Volumes {
		_, claim := s.before.claimOf(r.next, &v)

		switch missing := s.gaps.missingFor(s.before, r.next, &v); {
		case missing != "":
			r.doubt(missing + " of volume " + v.Name + " not collected")
			continue
		case v.Ephemeral == nil && isRecreated(claim, r):
			r.doubt("PVC " + claim.Name + " is Terminating, and will be replaced by an empty one")
			continue
		case v.Ephemeral != nil && claim != nil && !s.before.isProvisionedOnDemand(claim):
			r.doubt("depends on where ephemeral volume " + v.Name + " is bound")
			continue
		case !s.isDead || r.heldBy != "" || !s.before.attachesOnce(r.next, &v):
		case r.lingers:
			r.blockedBy = "ReadWriteOnce volume"
		default: // the attach/detach controller does that after six minutes, unless a flag forbids it
			r.doubt("volume " + v.Name + " must be force-detached")
		}

		judged = append(judged, v)
	}

	r.next.Spec.Volumes = judged
}

// isRecreated reports whether a deleted PVC is from a StatefulSet's volumeClaimTemplates, and so named TEMPLATE-POD.
func isRecreated(claim *corev1.PersistentVolumeClaim, r *replacement) bool {
	isDeleted := claim != nil && claim.DeletionTimestamp != nil
	return isDeleted && r.owner.Kind == "StatefulSet" && strings.HasSuffix(claim.Name, "-"+r.Pod.Name)
}

// findSharedVolumes doubts the pods that share a ReadWriteOnce volume, because the scheduler does not keep them together.
func (s *simulation) findSharedVolumes() {
	users := map[*corev1.PersistentVolumeClaim]*replacement{}

	for _, r := range s.all {
		for _, v := range r.next.Spec.Volumes {
			if r.Outcome != "" || !s.before.attachesOnce(r.next, &v) {
				continue
			}

			_, claim := s.before.claimOf(r.next, &v)
			if other := users[claim]; other != nil && other != r {
				r.doubt("shares ReadWriteOnce PVC " + claim.Name + " with " + other.Pod.Name)
				other.doubt("shares ReadWriteOnce PVC " + claim.Name + " with " + r.Pod.Name)
			}
			users[claim] = r
		}
	}
}

func (c *Cluster) attachesOnce(pod *corev1.Pod, mounted *corev1.Volume) bool {
	_, claim := c.claimOf(pod, mounted)
	if claim == nil || mounted.Ephemeral != nil || c.volumes[claim.Spec.VolumeName] == nil {
		return false
	}

	spec := c.volumes[claim.Spec.VolumeName].Spec
	isShared := slices.Contains(spec.AccessModes, corev1.ReadWriteMany) || slices.Contains(spec.AccessModes, corev1.ReadOnlyMany)
	skipsAttach := spec.CSI != nil && c.drivers != nil && slices.ContainsFunc(c.drivers.List, func(driver *storagev1.CSIDriver) bool {
		return driver.Name == spec.CSI.Driver && !ptr.Deref(driver.Spec.AttachRequired, true)
	})

	return !isShared && !skipsAttach && spec.NFS == nil && spec.HostPath == nil && spec.Local == nil
}
