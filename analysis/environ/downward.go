package environ

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/kubectl/pkg/util/fieldpath"
	resourceutil "k8s.io/kubectl/pkg/util/resource"

	"fathom/internal/diff/changes"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// podField resolves a fieldRef.
func (r *resolver) podField(path string) Variable {
	v := Variable{Source: r.podSource, Origin: path}

	value, isAssigned := assignedField(r.pod, path)
	if !isAssigned {
		var err error
		if value, err = fieldpath.ExtractFieldPathAsString(r.pod, path); err != nil {
			return unknown(r.podSource, err.Error())
		}
	}
	if isAssigned && value == "" && path != "spec.serviceAccountName" { // a static pod has none
		v.Unknown, v.Notes = true, []string{"not assigned yet"}
		if !r.Started.IsZero() {
			v.Notes = []string{"not in the pod's status"}
		}
		return v
	}

	v.Value, v.Masked = value, value
	if field, key, ok := fieldpath.SplitMaybeSubscriptedPath(path); ok {
		v.Masked = maskAs(key, value)
		v.Changed = r.changedSinceStart(r.podSource, "metadata", strings.TrimPrefix(field, "metadata."), key)
	}
	return v
}

// assignedField returns the fields that the control plane or the kubelet fills in.
func assignedField(pod *corev1.Pod, path string) (value string, ok bool) {
	var addresses []string

	switch path {
	case "metadata.uid":
		if uid := pod.Annotations[corev1.MirrorPodAnnotationKey]; uid != "" { // of the static pod, which is the one that runs
			return uid, true
		}
		return string(pod.UID), true
	case "spec.nodeName":
		return pod.Spec.NodeName, true
	case "spec.serviceAccountName":
		return pod.Spec.ServiceAccountName, true
	case "status.hostIP":
		return pod.Status.HostIP, true
	case "status.podIP":
		return pod.Status.PodIP, true
	case "status.hostIPs":
		for _, address := range pod.Status.HostIPs {
			addresses = append(addresses, address.IP)
		}
	case "status.podIPs":
		for _, address := range pod.Status.PodIPs {
			addresses = append(addresses, address.IP)
		}
	default:
		return "", false
	}

	return strings.Join(addresses, ","), true
}

// resourceField resolves a resourceFieldRef.
func (r *resolver) resourceField(ctx context.Context, ref *corev1.ResourceFieldSelector) Variable {
	v := Variable{Source: r.podSource, Origin: ref.Resource}
	container, getsDefaults := r.container.DeepCopy(), true

	if ref.ContainerName != "" {
		all := slices.Concat(r.pod.Spec.Containers, r.pod.Spec.InitContainers)
		i := slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == ref.ContainerName })
		if i < 0 {
			return unknown(r.podSource, "container "+ref.ContainerName+" not found")
		}

		v.Origin += " of " + ref.ContainerName
		container, getsDefaults = all[i].DeepCopy(), i < len(r.pod.Spec.Containers) // the kubelet skips named init containers
	}

	name := corev1.ResourceName(strings.TrimPrefix(ref.Resource, "limits."))
	hasDefault := slices.Contains([]corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage}, name)
	if limit := container.Resources.Limits[name]; getsDefaults && hasDefault && limit.IsZero() {
		limit, note, ok := r.defaultLimit(ctx, name)
		v.Notes = []string{note}
		if !ok {
			v.Unknown = true
			return v
		}
		container.Resources.Limits = corev1.ResourceList{name: limit}
	}

	value, err := resourceutil.ExtractContainerResourceValue(ref, container)
	if err != nil {
		return unknown(r.podSource, err.Error())
	}

	v.Value, v.Masked = value, value
	v.Changed = slices.ContainsFunc(r.podSource.writes, func(e changes.Entry) bool { return e.Subresource == "resize" && r.isAfterStart(e.At) })
	return v
}

// defaultLimit returns what stands in for a container's missing limit, and a note on where that is from, or why it is unknown.
func (r *resolver) defaultLimit(ctx context.Context, name corev1.ResourceName) (limit resource.Quantity, note string, ok bool) {
	if ofPod := r.pod.Spec.Resources; ofPod != nil {
		if limit := ofPod.Limits[name]; !limit.IsZero() {
			return limit, "the pod's limit", true
		}
	}

	const allocatable = "the node's allocatable"
	if r.pod.Spec.NodeName == "" {
		return limit, allocatable + "; not scheduled yet", false
	}
	if r.node == nil {
		r.node = new(r.reader.Get(ctx, kinds.Nodes(), "", r.pod.Spec.NodeName))
	}
	if !r.node.Found() {
		return limit, allocatable + ": " + watchers.GapOf("nodes", r.node.Err).Why, false
	}

	limit, err := resource.ParseQuantity(watchers.TextAt(r.node.Object.Object, "status", "allocatable", string(name)))
	return limit, allocatable, err == nil
}
