// Package environ resolves the environment variables that the kubelet gives a container, by the rules of its
// makeEnvironmentVariables (pkg/kubelet/kubelet_pods.go). The image and the runtime add others, which the API does not tell.
package environ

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

	"fathom/internal/mask"
	"fathom/watchers"
)

// Environment is what a container would get if it started now. A running one has the same, except where that is marked as changed.
type Environment struct {
	Container string
	Others    []string   // the pod's other containers, beginning with the next
	Started   time.Time  // zero if the container is waiting
	Sources   []*Source  // the pod, then ConfigMaps and Secrets in the order of their references, then Services
	Variables []Variable // by name
}

// Variable is one environment variable.
type Variable struct {
	Name   string
	Value  string // not masked; meaningless if Unknown
	Masked string // the value as it may be shown
	Source *Source
	Origin string // where in the source it is, unless the name says that: a key, a field, a resource

	Unknown bool     // the value, or a part of it, could not be read
	Changed bool     // its source, or that of a variable which it expands, was written after the container started
	Notes   []string // why it is unknown, or what may override it
}

// Options select the container, and what may be read.
type Options struct {
	Container   string // empty for the one that kubectl chooses
	ReadSecrets bool
}

const unknownValue = "<unknown>"

// maxBytes bounds the work for one container, because each $(VAR) can double a value. Linux starts no process with that much.
const maxBytes = 8 << 20

// resolver holds the state of one [Resolve].
type resolver struct {
	Environment
	reader    watchers.Reader
	options   Options
	pod       *corev1.Pod
	podSource *Source
	container *corev1.Container
	masker    mask.Masker

	declared map[string]Variable // by env and envFrom
	links    map[string]Variable // by Services; the declared ones win
	unlisted []unlistedSource
	size     int              // of all that was declared, in bytes
	node     *watchers.Lookup // nil until it is needed
}

// unlistedSource is a source that was not read, so that not even the names of its variables are known.
type unlistedSource struct {
	*Source
	mayDefine func(name string) bool
}

// Resolve returns the environment of a pod's container. A source that cannot be read is no error: its variables are unknown.
func Resolve(ctx context.Context, reader watchers.Reader, pod *unstructured.Unstructured, options Options) (Environment, error) {
	r := &resolver{reader: reader, options: options, pod: &corev1.Pod{}, declared: map[string]Variable{}, links: map[string]Variable{}}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(pod.Object, r.pod); err != nil {
		return Environment{}, fmt.Errorf("decoding pod %s: %w", pod.GetName(), err)
	}
	if err := r.selectContainer(); err != nil {
		return Environment{}, err
	}

	r.masker.Learn(pod.Object)
	ctx = mask.Learning(ctx, &r.masker)
	r.podSource = &Source{Kind: "Pod", Name: r.pod.Name}
	r.podSource.setObject(pod)
	r.Sources = []*Source{r.podSource}

	services := r.linkServices(ctx)
	for _, from := range r.container.EnvFrom {
		if r.size <= maxBytes {
			r.importSource(ctx, from)
		}
	}
	for _, declaration := range r.container.Env {
		if r.size > maxBytes {
			break
		}
		if v, isSet := r.resolve(ctx, declaration); isSet {
			v.Name = declaration.Name
			r.declare(v)
		}
	}
	if r.size > maxBytes {
		return Environment{}, fmt.Errorf("the environment of container %s is larger than %d MiB", r.Container, maxBytes>>20)
	}
	r.Sources = append(r.Sources, services...)

	all := maps.Clone(r.links)
	maps.Copy(all, r.declared)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		v := all[name]
		v.Masked = r.masker.Learned(v.Masked) // last, because any source may have the password that another repeats
		r.Variables = append(r.Variables, v)
	}

	return r.Environment, nil
}

func (r *resolver) selectContainer() error {
	all := containersOf(r.pod)
	wanted := cmp.Or(r.options.Container, r.pod.Annotations["kubectl.kubernetes.io/default-container"])
	i := slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == wanted })
	if i < 0 && r.options.Container == "" && len(all) > 0 {
		i = 0
	}
	if i < 0 {
		return fmt.Errorf("pod %s has no container %q", r.pod.Name, wanted)
	}

	r.container, r.Container = &all[i], all[i].Name
	for _, c := range slices.Concat(all[i+1:], all[:i]) {
		r.Others = append(r.Others, c.Name)
	}

	status := r.pod.Status
	for _, s := range slices.Concat(status.ContainerStatuses, status.InitContainerStatuses, status.EphemeralContainerStatuses) {
		switch {
		case s.Name != r.Container:
		case s.State.Running != nil:
			r.Started = s.State.Running.StartedAt.Time
		case s.State.Terminated != nil && s.State.Terminated.StartedAt.Unix() > 0: // after a StartError, it is the epoch
			r.Started = s.State.Terminated.StartedAt.Time
		}
	}

	return nil
}

func containersOf(pod *corev1.Pod) []corev1.Container {
	all := slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers)
	for _, c := range pod.Spec.EphemeralContainers {
		all = append(all, corev1.Container(c.EphemeralContainerCommon))
	}

	return all
}

func (r *resolver) declare(v Variable) {
	if r.size += len(v.Name) + max(len(v.Value), len(v.Masked)); r.size > maxBytes {
		return
	}
	if v.Unknown && v.Masked == "" {
		v.Masked = unknownValue
	}

	masked := maskAs(v.Name, v.Masked)
	isAllMaskedNow := masked != v.Masked && mask.AllMasked(masked)
	hidesUnknown := strings.Count(masked, unknownValue) < strings.Count(v.Masked, unknownValue)
	if isAllMaskedNow || hidesUnknown { // the new mask has the length of what was shown, not that of the value
		masked = v.wholeMask()
	}

	v.Masked = masked
	r.declared[v.Name] = v
}

// wholeMask returns what stands for the whole value.
func (v Variable) wholeMask() string {
	if v.Unknown || mask.Marked(v.Value) { // a dump has masked a part of it
		return unknownValue
	}

	return new(mask.Options).Mark(v.Value)
}

// maskAs masks a value as in the YAML of a pod that has it under a name.
func maskAs(name, value string) string {
	if mask.AllMasked(value) {
		return value
	}

	variable := unstructured.Unstructured{Object: map[string]any{"name": name, "value": value}}
	mask.Object(map[string]any{"env": []any{variable.Object}}, mask.Options{Typed: true})
	return watchers.TextAt(variable.Object, "value")
}

// resolve returns the variable of an element of env. An optional reference to nothing sets none.
func (r *resolver) resolve(ctx context.Context, declaration corev1.EnvVar) (v Variable, isSet bool) {
	switch from := declaration.ValueFrom; {
	case declaration.Value != "" || from == nil:
		return r.resolveLiteral(declaration.Name, declaration.Value), true
	case from.FieldRef != nil:
		return r.podField(from.FieldRef.FieldPath), true
	case from.ResourceFieldRef != nil:
		return r.resourceField(ctx, from.ResourceFieldRef), true
	case from.ConfigMapKeyRef != nil:
		ref := from.ConfigMapKeyRef
		return r.referencedKey(r.source(ctx, configMapKind, ref.Name), ref.Key, declaration.Name, ref.Optional)
	case from.SecretKeyRef != nil:
		ref := from.SecretKeyRef
		return r.referencedKey(r.source(ctx, secretKind, ref.Name), ref.Key, declaration.Name, ref.Optional)
	case from.FileKeyRef != nil:
		ref := from.FileKeyRef
		return unknown(r.podSource, fmt.Sprintf("key %s of the file %s in volume %s", ref.Key, ref.Path, ref.VolumeName)), true
	default:
		return unknown(r.podSource, "unsupported valueFrom"), true
	}
}

func unknown(source *Source, notes ...string) Variable {
	return Variable{Source: source, Unknown: true, Notes: notes}
}
