package schedule

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// Unjudged returns what the scheduler also looks at for a pod, and this package does not. A node that fits may therefore still be refused.
func (c *Cluster) Unjudged(pod *corev1.Pod) (what []string) {
	if by := pod.Spec.SchedulerName; by != "" && by != corev1.DefaultSchedulerName {
		what = append(what, "the rules of its own scheduler, "+by)
	}
	if c.devices == nil && len(pod.Spec.ResourceClaims) > 0 || c.devicesLate && mayNeedDevices(pod) {
		what = append(what, "whether the node has the devices that it claims")
	}
	if c.drivers == nil && slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil }) {
		what = append(what, "how many more volumes can be attached to the node")
	}
	if slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.GCEPersistentDisk != nil || v.AWSElasticBlockStore != nil || v.ISCSI != nil || v.RBD != nil
	}) {
		what = append(what, "whether another pod there uses the same disk")
	}
	return what
}
