package versions

import (
	"encoding/json"
	"hash/maphash"
	"reflect"
	"slices"

	"github.com/tidwall/gjson"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/encoded"
)

// mostCleanSpecs is enough for one entry for each pod of the largest supported cluster.
const mostCleanSpecs = 200_000

const mostTextBytes = 16 << 20

// withoutSpec leaves what a status update may have changed. managedFields only repeat other fields.
var withoutSpec = encoded.Drop(encoded.Spec).Into(encoded.Metadata, encoded.Drop(managedFieldsField))

// masker applies the rules of an export that need no Secret values. It is not safe for concurrent use.
type masker struct {
	series     *mask.Series
	cleanSpecs map[uint64]struct{} // the hashes of encoded specs in which there is nothing to mask

	// cleanTexts has the masked annotations for each hashFreeText with which nothing else needs a mask. Replicas share them.
	cleanTexts map[uint64]map[string]string
	textBytes  int
	passwords  int // how many the series knew when these were found to be clean
}

func newMasker() *masker {
	return &masker{series: mask.NewSeries(), cleanSpecs: map[uint64]struct{}{}, cleanTexts: map[uint64]map[string]string{}}
}

// Learn lets a recording mask an object's passwords in those that it writes before that object.
func (s *Store) Learn(value []byte) {
	s.writing.Lock()
	defer s.writing.Unlock()

	if object, err := watchers.Unstructured(value); err == nil && s.writer.masker != nil {
		s.writer.masker.series.Learn(object.Object)
	}
}

// mask returns an object as it may be written, or nil if it cannot be decoded. A nil masker masks nothing.
func (m *masker) mask(value []byte) []byte {
	if m == nil || value == nil {
		return value
	}

	if known := m.series.Passwords(); known != m.passwords {
		m.passwords, m.textBytes = known, 0
		clear(m.cleanSpecs)
		clear(m.cleanTexts)
	}

	isPod := encoded.KindOf(value) == "Pod"
	if isPod {
		if masked := m.maskStatusUpdate(value); masked != nil {
			return masked
		}
	}

	original, masked := m.examine(value)
	switch {
	case masked == nil:
		return nil
	case isPod && differsOnlyInAnnotations(original, masked): // many have a checksum of their configuration
		if len(m.cleanSpecs) == mostCleanSpecs {
			clear(m.cleanSpecs)
		}

		m.cleanSpecs[hashPodSpec(value)] = struct{}{}
		return withAnnotations(value, masked.GetAnnotations())
	case !isPod && reflect.DeepEqual(original.Object, masked.Object):
		return withKnownFields(value)
	}

	text, _ := json.Marshal(masked.Object) // it was decoded
	return text
}

// hashPodSpec includes the annotations, because the spec may have a copy of a password in them.
func hashPodSpec(pod []byte) uint64 {
	stable, _ := withoutStatus.Apply(nil, encoded.Unwrap(pod)) // what is invalid is never found to be clean
	return maphash.Bytes(seed, stable)
}

// maskStatusUpdate skips a spec that is known to be clean, as in most writes in a cluster. It returns nil if all of the pod
// must be examined.
func (m *masker) maskStatusUpdate(pod []byte) []byte {
	if _, clean := m.cleanSpecs[hashPodSpec(pod)]; !clean {
		return nil
	}

	rest, valid := withoutSpec.Apply(nil, encoded.Unwrap(pod))
	if !valid {
		return nil
	}

	var decoded corev1.Pod
	if decoded.Unmarshal(rest) != nil {
		return nil
	}

	texts := hashFreeText(&decoded)
	annotations, known := m.cleanTexts[texts]

	if !known {
		original, masked := m.examine(encoded.WithKind(rest, "v1", "Pod"))
		if masked == nil || !differsOnlyInAnnotations(original, masked) {
			return nil
		}

		annotations = masked.GetAnnotations()
		m.rememberTexts(texts, annotations)
	}

	return withAnnotations(pod, annotations)
}

func (m *masker) rememberTexts(texts uint64, annotations map[string]string) {
	const overhead = 64 // of an entry in a map

	m.textBytes += overhead
	for key, value := range annotations {
		m.textBytes += overhead + len(key) + len(value)
	}

	if m.textBytes > mostTextBytes {
		clear(m.cleanTexts)
		m.textBytes = 0
	}
	m.cleanTexts[texts] = annotations
}

// hashFreeText covers a pod's annotations, and the messages and reasons in its status. The rest of a status is times,
// addresses, IDs and copies from the spec.
func hashFreeText(pod *corev1.Pod) (sum uint64) {
	add := func(field, name, text string) { sum += maphash.Comparable(seed, [3]string{field, name, text}) }

	for key, value := range pod.Annotations {
		add("annotation", key, value)
	}

	status := &pod.Status
	add("pod", status.Reason, status.Message)
	for _, condition := range status.Conditions {
		add(string(condition.Type), condition.Reason, condition.Message)
	}

	for _, container := range slices.Concat(status.InitContainerStatuses, status.ContainerStatuses, status.EphemeralContainerStatuses) {
		for _, state := range []corev1.ContainerState{container.State, container.LastTerminationState} {
			if state.Waiting != nil {
				add("waiting", state.Waiting.Reason, state.Waiting.Message)
			}
			if state.Terminated != nil {
				add("terminated", state.Terminated.Reason, state.Terminated.Message)
			}
		}

		for _, resource := range container.AllocatedResourcesStatus {
			add("device", "", resource.String())
		}
	}

	return sum
}

// examine returns nil for what cannot be decoded.
func (m *masker) examine(value []byte) (original, masked *unstructured.Unstructured) {
	original, err := watchers.Unstructured(value)
	if err != nil {
		return nil, nil
	}

	masked = original.DeepCopy()
	m.series.Object(masked.Object)

	return original, masked
}

// differsOnlyInAnnotations modifies the original.
func differsOnlyInAnnotations(original, masked *unstructured.Unstructured) bool {
	original.SetAnnotations(masked.GetAnnotations())
	return reflect.DeepEqual(original.Object, masked.Object)
}

// withKnownFields drops the fields of an object in protobuf that are newer than fathom's types, because they were not examined.
// It returns nil if the object cannot be decoded.
func withKnownFields(value []byte) []byte {
	if encoded.IsJSON(value) {
		return value
	}

	object, kind, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
	typed, isMessage := object.(interface{ Marshal() ([]byte, error) })
	if err != nil || !isMessage {
		return nil
	}

	raw, _ := typed.Marshal() // it was decoded
	return encoded.WithKind(raw, kind.GroupVersion().String(), kind.Kind)
}

// withAnnotations is [withKnownFields] for a pod in protobuf, and replaces its annotations.
func withAnnotations(value []byte, annotations map[string]string) []byte {
	var pod corev1.Pod
	if pod.Unmarshal(encoded.Unwrap(value)) != nil {
		return nil
	}

	pod.Annotations = annotations
	raw, _ := pod.Marshal() // it was decoded
	return encoded.WithKind(raw, "v1", "Pod")
}

// differsBehindMasks is for two masked versions with the same spec. If their statuses are the same too, what was written is masked.
func differsBehindMasks(before, after []byte) bool {
	object, err := watchers.Unstructured(after)
	if err != nil || !encoded.IsJSON(after) || gjson.GetBytes(before, "status").Raw != gjson.GetBytes(after, "status").Raw {
		return false
	}

	return len(mask.RedactedFields(object.Object)) > 0
}
