// Package needs checks what a pod template depends on: the objects without which its next pod cannot start, and the
// Services that its environment and arguments name. Running pods show neither.
package needs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// Need is an object, or a key of a ConfigMap, without which a pod cannot start.
type Need struct {
	Object kinds.ObjectName
	Key    string
	How    string // "volume config"
}

// Object is what is known of a needed object. The zero value proves nothing.
type Object struct {
	Absent bool
	Data   map[string]string // of a ConfigMap that was read, see [DataOf]
}

// Objects are the needed objects that were looked for.
type Objects map[kinds.ObjectName]Object

// Problem is an unmet need or a wrong address.
type Problem struct {
	Object    kinds.ObjectName
	Absent    bool   // the object itself, and not only a key or a port
	Short     string // for a row
	Text      string // a clause without a period
	Source    string // of an address; see [Call]
	ConfigMap string // of an address
	Quota     string // a sentence, if a ResourceQuota prevents creating the object
}

// OfPod returns the needs of a pod. Keys of Secrets are left out, because metadata does not have them.
func OfPod(namespace string, spec corev1.PodSpec) (all []Need) {
	spec.Volumes = usedVolumes(&spec)
	spec.EphemeralContainers = nil

	syncsSecrets := slices.ContainsFunc(spec.Volumes, isSecretsStore)

	for _, ref := range refs.OfPod(&spec) {
		if ref.Kind == "Secret" && syncsSecrets {
			continue
		}

		recreated := ref.Kind == "ServiceAccount" && ref.Name == "default" || ref.Kind == "ConfigMap" && ref.Name == rootCA
		if ref.Required() && !recreated && ref.Kind != "PriorityClass" {
			all = append(all, Need{Object: nameOf(ref.Kind, namespace, ref.Name), How: ref.How})
		}
	}

	return append(all, requiredKeys("ConfigMap", namespace, &spec)...)
}

// SecretKeys returns the keys of Secrets that a pod needs. [OfPod] leaves them out, because only a Secret's data can confirm them.
func SecretKeys(namespace string, spec *corev1.PodSpec) []Need {
	return requiredKeys("Secret", namespace, spec)
}

// isSecretsStore reports whether mounting a volume may create Secrets, which are deleted with the last such pod.
func isSecretsStore(v corev1.Volume) bool {
	return v.CSI != nil && v.CSI.Driver == "secrets-store.csi.k8s.io"
}

const rootCA = "kube-root-ca.crt"

func nameOf(kind, namespace, name string) kinds.ObjectName {
	return kinds.ObjectName{Kind: kind, Namespace: namespace, Name: name}
}

// usedVolumes leaves out the volumes that no container mounts, as the kubelet does. The scheduler checks all PVCs.
func usedVolumes(spec *corev1.PodSpec) []corev1.Volume {
	mounted := sets.New[string]()
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, mount := range c.VolumeMounts {
			mounted.Insert(mount.Name)
		}
	}

	return slices.DeleteFunc(slices.Clone(spec.Volumes), func(v corev1.Volume) bool {
		return !mounted.Has(v.Name) && v.PersistentVolumeClaim == nil
	})
}

// requiredKeys returns the keys of ConfigMaps or of Secrets without which a pod does not start.
func requiredKeys(kind, namespace string, spec *corev1.PodSpec) (all []Need) {
	add := func(of, name, how string, optional *bool, items ...corev1.KeyToPath) {
		recreated := of == "ConfigMap" && name == rootCA
		if of != kind || ptr.Deref(optional, false) || recreated {
			return
		}
		for _, item := range items {
			all = append(all, Need{Object: nameOf(kind, namespace, name), Key: item.Key, How: how})
		}
	}

	for _, v := range spec.Volumes {
		how := "volume " + v.Name

		if from := v.ConfigMap; from != nil {
			add("ConfigMap", from.Name, how, from.Optional, from.Items...)
		}
		if from := v.Secret; from != nil {
			add("Secret", from.SecretName, how, from.Optional, from.Items...)
		}

		for _, source := range ptr.Deref(v.Projected, corev1.ProjectedVolumeSource{}).Sources {
			if from := source.ConfigMap; from != nil {
				add("ConfigMap", from.Name, how, from.Optional, from.Items...)
			}
			if from := source.Secret; from != nil {
				add("Secret", from.Name, how, from.Optional, from.Items...)
			}
		}
	}

	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, variable := range c.Env {
			source := ptr.Deref(variable.ValueFrom, corev1.EnvVarSource{})

			if from := source.ConfigMapKeyRef; from != nil {
				add("ConfigMap", from.Name, "env "+variable.Name, from.Optional, corev1.KeyToPath{Key: from.Key})
			}
			if from := source.SecretKeyRef; from != nil {
				add("Secret", from.Name, "env "+variable.Name, from.Optional, corev1.KeyToPath{Key: from.Key})
			}
		}
	}

	return all
}

func configMapKey(variable corev1.EnvVar) *corev1.ConfigMapKeySelector {
	return ptr.Deref(variable.ValueFrom, corev1.EnvVarSource{}).ConfigMapKeyRef
}

// DataOf returns all keys of a ConfigMap, and the values that are short enough for addresses.
func DataOf(c *corev1.ConfigMap) map[string]string {
	data := map[string]string{}
	for key := range c.BinaryData {
		data[key] = ""
	}

	for key, value := range c.Data {
		if len(value) > longestAddress {
			value = ""
		}
		data[key] = value
	}

	return data
}

// Unmet returns the needs that are known not to be met, one for each object.
func Unmet(all []Need, objects Objects) (problems []Problem) {
	for _, need := range all {
		if slices.ContainsFunc(problems, func(p Problem) bool { return p.Object == need.Object }) {
			continue
		}

		object := objects[need.Object]
		_, hasKey := object.Data[need.Key]
		text := fmt.Sprintf("%s %s (%s)", need.Object.Kind, need.Object.Name, need.How)

		switch {
		case object.Absent && need.Object.Kind == "ServiceAccount":
			text = "ServiceAccount " + need.Object.Name + " does not exist"
		case object.Absent:
			text += " does not exist"
		case need.Key == "" || hasKey || object.Data == nil:
			continue
		case len(object.Data) == 0:
			text += " has no key " + need.Key
		default:
			text += " has no key " + need.Key + ", only " + figure.Some(slices.Sorted(maps.Keys(object.Data)), 4)
		}

		short := need.Object.Kind + " " + need.Object.Name
		if !object.Absent {
			short = "key " + need.Key + " in " + short
		}

		problems = append(problems, Problem{Object: need.Object, Absent: object.Absent, Short: "no " + short + " for the next pod", Text: text})
	}

	return problems
}

// Describe joins the first few problems, and ends with a period.
func Describe(problems []Problem) string {
	const most = 3

	var texts []string
	for _, p := range problems[:min(most, len(problems))] {
		texts = append(texts, p.Text)
	}
	if more := len(problems) - most; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}

	return strings.Join(texts, "; ") + "."
}
