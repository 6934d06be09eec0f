package versions

import (
	"encoding/json"
	"hash/maphash"
	"reflect"

	"github.com/tidwall/gjson"

	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/encoded"
)

// mostCleanSpecs is enough for one entry for each pod of the largest supported cluster.
const mostCleanSpecs = 200_000

// withoutSpec leaves what a status update may have changed. managedFields only repeat other fields.
var withoutSpec = encoded.Drop().Into(encoded.UnknownRaw,
	encoded.Drop(encoded.Spec).Into(encoded.Metadata, encoded.Drop(managedFieldsField)))

// masker applies the rules of an export that need no Secret values. It is not safe for concurrent use.
type masker struct {
	series     *mask.Series
	cleanSpecs map[uint64]struct{} // the hashes of encoded specs in which there is nothing to mask
}

func newMasker() *masker {
	return &masker{series: mask.NewSeries(), cleanSpecs: map[uint64]struct{}{}}
}

// mask returns an object as it may be written, or nil if it cannot be decoded. A nil masker masks nothing.
func (m *masker) mask(value []byte) []byte {
	if m == nil || value == nil {
		return value
	}

	spec, hasSpec := hashPodSpec(value)
	if _, clean := m.cleanSpecs[spec]; hasSpec && clean && m.isCleanWithoutSpec(value) { // as for most writes in a cluster
		return value
	}

	masked, clean := m.examine(value)
	if !clean {
		return masked
	}

	if len(m.cleanSpecs) == mostCleanSpecs {
		clear(m.cleanSpecs)
	}
	m.cleanSpecs[spec] = struct{}{}

	return value
}

// hashPodSpec is false for anything but a pod in protobuf.
func hashPodSpec(value []byte) (uint64, bool) {
	if encoded.KindOf(value) != "Pod" {
		return 0, false
	}

	return maphash.Bytes(seed, encoded.BytesField(encoded.Unwrap(value), encoded.Spec)), true
}

func (m *masker) isCleanWithoutSpec(value []byte) bool {
	prefix := len(encoded.ProtobufPrefix)
	rest, valid := withoutSpec.Apply(value[:prefix:prefix], value[prefix:])
	if !valid {
		return false
	}

	_, clean := m.examine(rest)
	return clean
}

// examine returns the masked object in JSON, unless it is clean.
func (m *masker) examine(value []byte) (masked []byte, clean bool) {
	object, err := watchers.Unstructured(value)
	if err != nil {
		return nil, false
	}

	original := object.DeepCopy()
	m.series.Object(object.Object)
	if reflect.DeepEqual(object.Object, original.Object) {
		return nil, true
	}

	masked, _ = json.Marshal(object.Object) // it was decoded
	return masked, false
}

// differsBehindMasks is for two masked versions with the same spec. If their statuses are the same too, what was written is masked.
func differsBehindMasks(before, after []byte) bool {
	object, err := watchers.Unstructured(after)
	if err != nil || !encoded.IsJSON(after) || gjson.GetBytes(before, "status").Raw != gjson.GetBytes(after, "status").Raw {
		return false
	}

	return len(mask.RedactedFields(object.Object)) > 0
}
