package versions

import (
	"bytes"
	"fmt"
	"hash/maphash"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/edits"
	"fathom/internal/mask"
	"fathom/watchers"
)

// Hidden says whether a change has also set fields that look the same in both versions because they are masked.
// Checksum annotations do not count.
type Hidden uint8

// The values of Hidden.
const (
	HiddenUnknown Hidden = iota // the writer did not see the earlier values, or was fathom 0.4.0
	HiddenSame
	HiddenChanged
)

// hiddenValues maps the hash of a field's path and masked value to the hash of its real value. It is never stored, because
// a hash allows guessing a password.
type hiddenValues map[uint64]uint64

func hashHiddenValues(original, masked []byte) hiddenValues {
	if masked == nil || bytes.Equal(original, masked) {
		return nil
	}

	hashes := hiddenValues{}
	for _, edit := range edits.Between(writtenFields(original), writtenFields(masked)) {
		if !mask.IsChecksum(edit.Path) {
			hashes[maphash.String(seed, fmt.Sprint(edit.Path, edit.Is))] = maphash.String(seed, fmt.Sprint(edit.Was))
		}
	}

	return hashes
}

// writtenFields leaves out the status, and what only repeats other fields.
func writtenFields(value []byte) map[string]any {
	object, err := watchers.Unstructured(value)
	if err != nil {
		return nil
	}

	delete(object.Object, "status")
	unstructured.RemoveNestedField(object.Object, "metadata", "managedFields")
	unstructured.RemoveNestedField(object.Object, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)

	return object.Object
}

// trackHidden remembers what the masks of a version hide, and returns the flag for the change from the previous one.
func (w *writer) trackHidden(key uint64, object Object, masked []byte) (flag uint64) {
	previous := w.hidden[key]
	delete(w.hidden, key)

	if w.masker == nil || object.Routine { // nobody reverts these
		return 0
	}

	current := hashHiddenValues(object.Value, masked)
	if len(current) > 0 {
		w.hidden[key] = current
	}

	for field, was := range previous {
		if is, looksTheSame := current[field]; looksTheSame && is != was {
			return hiddenChangedFlag
		}
	}

	return flagIf(previous != nil, hiddenSameFlag)
}

func (r record) hidden() Hidden {
	switch {
	case r.has(hiddenChangedFlag):
		return HiddenChanged
	case r.has(hiddenSameFlag):
		return HiddenSame
	default:
		return HiddenUnknown
	}
}
