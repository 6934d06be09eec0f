package schedule

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/component-helpers/storage/ephemeral"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"
)

// newClaim returns the PVC that the ephemeral volume controller creates, with the class that admission gives it.
func (c *Cluster) newClaim(pod *corev1.Pod, v *corev1.Volume) *corev1.PersistentVolumeClaim {
	template := v.Ephemeral.VolumeClaimTemplate

	claim := &corev1.PersistentVolumeClaim{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	claim.Namespace, claim.Name = pod.Namespace, ephemeral.VolumeClaimName(pod, v)

	if !volume.PersistentVolumeClaimHasClass(claim) {
		claim.Spec.StorageClassName = new(c.defaultClass())
	}
	return claim
}

func (c *Cluster) newClaimsOf(pod *corev1.Pod) (claims []*corev1.PersistentVolumeClaim) {
	for _, v := range pod.Spec.Volumes {
		if v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate != nil {
			claims = append(claims, c.newClaim(pod, &v))
		}
	}

	return claims
}

// defaultClass returns the newest of the default StorageClasses, or "".
func (c *Cluster) defaultClass() string {
	const annotation, betaAnnotation = "storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"

	var defaults []*storagev1.StorageClass
	for _, class := range c.classes {
		if class.Annotations[annotation] == "true" || class.Annotations[betaAnnotation] == "true" {
			defaults = append(defaults, class)
		}
	}
	if len(defaults) == 0 {
		return ""
	}

	return slices.MinFunc(defaults, func(a, b *storagev1.StorageClass) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	}).Name
}

// isProvisionedOnDemand reports whether a new PVC gets a new volume wherever its pod is scheduled. If not, the volume comes first.
func (c *Cluster) isProvisionedOnDemand(claim *corev1.PersistentVolumeClaim) bool {
	class := c.classes[volume.GetPersistentVolumeClaimClass(claim)]
	if class == nil || class.Provisioner == volume.NotSupportedProvisioner {
		return false
	}

	return ptr.Deref(class.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer
}
