package refs

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/kinds"
)

// podSpecs are where the objects of some resources contain a pod.
var podSpecs = map[schema.GroupResource][]string{
	{Resource: "pods"}:                               {"spec"},
	{Resource: "podtemplates"}:                       {"template", "spec"},
	{Resource: "replicationcontrollers"}:             {"spec", "template", "spec"},
	{Group: "apps", Resource: "deployments"}:         {"spec", "template", "spec"},
	{Group: "apps", Resource: "replicasets"}:         {"spec", "template", "spec"},
	{Group: "apps", Resource: "statefulsets"}:        {"spec", "template", "spec"},
	{Group: "apps", Resource: "daemonsets"}:          {"spec", "template", "spec"},
	{Group: "batch", Resource: "jobs"}:               {"spec", "template", "spec"},
	{Group: "batch", Resource: "cronjobs"}:           {"spec", "jobTemplate", "spec", "template", "spec"},
	{Group: "apps", Resource: "controllerrevisions"}: {"data", "spec", "template", "spec"},
}

// HavePods reports whether the objects of a resource are pods, or templates for them.
func HavePods(r schema.GroupResource) bool { return podSpecs[r] != nil }

// PodSpecOf returns the pod that an object is, or that it is a template for. It is nil if there is none.
func PodSpecOf(r schema.GroupResource, o *unstructured.Unstructured) *corev1.PodSpec {
	path := podSpecs[r]
	if path == nil {
		return nil
	}
	m, _, _ := unstructured.NestedMap(o.Object, path...)
	var spec corev1.PodSpec
	if m == nil || runtime.DefaultUnstructuredConverter.FromUnstructured(m, &spec) != nil {
		return nil
	}
	return &spec
}

// IsPublished reports whether a ConfigMap has the name of one that a controller puts into each namespace.
func IsPublished(name string) bool {
	return slices.Contains([]string{"kube-root-ca.crt", "openshift-service-ca.crt", "istio-ca-root-cert"}, name)
}

// Reference is a reference of a pod to an object, which is in the same namespace, if it is in any.
type Reference struct {
	Kind, Name string // "Secret", "token"
	How        string // "volume certificates", "variable TOKEN"
	Optional   bool   // the pod starts without it
	Numbered   bool   // it means all objects whose name is this one, a dash and a number, like the claims of a StatefulSet
}

// Means reports whether the reference is to an object.
func (u Reference) Means(o kinds.ObjectName) bool {
	if u.Numbered {
		return u.Kind == o.Kind && u.Name == unnumbered(o.Name) && u.Name != o.Name
	}
	return u.Kind == o.Kind && u.Name == o.Name
}

// unnumbered removes a dash and a number from the end of a name.
func unnumbered(name string) string {
	if rest := strings.TrimRight(name, "0123456789"); rest != name && strings.HasSuffix(rest, "-") {
		return rest[:len(rest)-1]
	}
	return name
}

// UsesOfPod is like [UsesOf], and adds the claims of ephemeral volumes, which are named after the pod.
func UsesOfPod(pod *corev1.Pod) []Reference {
	all := UsesOf(&pod.Spec)
	for _, v := range pod.Spec.Volumes {
		if v.Ephemeral != nil {
			all = append(all, Reference{Kind: "PersistentVolumeClaim", Name: pod.Name + "-" + v.Name, How: "volume " + v.Name})
		}
	}
	return all
}

// UsesOf returns what a pod refers to: its service account, priority class, claims, and configuration.
func UsesOf(spec *corev1.PodSpec) (all []Reference) {
	add := func(kind, name, how string, optional ...*bool) {
		if name != "" {
			all = append(all, Reference{Kind: kind, Name: name, How: how, Optional: slices.ContainsFunc(optional, func(o *bool) bool { return o != nil && *o })})
		}
	}
	add("ServiceAccount", cmp.Or(spec.ServiceAccountName, "default"), "service account")
	add("PriorityClass", spec.PriorityClassName, "priority class")
	for _, s := range spec.ImagePullSecrets {
		add("Secret", s.Name, "image pull secret")
	}
	for _, v := range spec.Volumes {
		how := "volume " + v.Name
		switch {
		case v.Secret != nil:
			add("Secret", v.Secret.SecretName, how, v.Secret.Optional)
		case v.ConfigMap != nil:
			add("ConfigMap", v.ConfigMap.Name, how, v.ConfigMap.Optional)
		case v.PersistentVolumeClaim != nil:
			add("PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName, how)
		case v.CSI != nil && v.CSI.NodePublishSecretRef != nil:
			add("Secret", v.CSI.NodePublishSecretRef.Name, how)
		case v.ISCSI != nil && v.ISCSI.SecretRef != nil:
			add("Secret", v.ISCSI.SecretRef.Name, how)
		case v.CephFS != nil && v.CephFS.SecretRef != nil:
			add("Secret", v.CephFS.SecretRef.Name, how)
		case v.RBD != nil && v.RBD.SecretRef != nil:
			add("Secret", v.RBD.SecretRef.Name, how)
		case v.ScaleIO != nil && v.ScaleIO.SecretRef != nil:
			add("Secret", v.ScaleIO.SecretRef.Name, how)
		case v.StorageOS != nil && v.StorageOS.SecretRef != nil:
			add("Secret", v.StorageOS.SecretRef.Name, how)
		case v.AzureFile != nil:
			add("Secret", v.AzureFile.SecretName, how)
		case v.FlexVolume != nil && v.FlexVolume.SecretRef != nil:
			add("Secret", v.FlexVolume.SecretRef.Name, how)
		case v.Projected != nil:
			for _, s := range v.Projected.Sources {
				if s.Secret != nil {
					add("Secret", s.Secret.Name, how, s.Secret.Optional)
				}
				if s.ConfigMap != nil {
					add("ConfigMap", s.ConfigMap.Name, how, s.ConfigMap.Optional)
				}
			}
		}
	}
	containers := slices.Concat(spec.InitContainers, spec.Containers)
	for _, c := range spec.EphemeralContainers {
		containers = append(containers, corev1.Container(c.EphemeralContainerCommon))
	}
	for _, c := range containers {
		for _, f := range c.EnvFrom {
			if f.SecretRef != nil {
				add("Secret", f.SecretRef.Name, "all variables of "+c.Name, f.SecretRef.Optional)
			}
			if f.ConfigMapRef != nil {
				add("ConfigMap", f.ConfigMapRef.Name, "all variables of "+c.Name, f.ConfigMapRef.Optional)
			}
		}
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
				add("Secret", e.ValueFrom.SecretKeyRef.Name, "variable "+e.Name, e.ValueFrom.SecretKeyRef.Optional)
			}
			if e.ValueFrom != nil && e.ValueFrom.ConfigMapKeyRef != nil {
				add("ConfigMap", e.ValueFrom.ConfigMapKeyRef.Name, "variable "+e.Name, e.ValueFrom.ConfigMapKeyRef.Optional)
			}
		}
	}
	return all
}
