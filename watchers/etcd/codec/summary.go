package codec

import (
	"bytes"
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/cbor/direct"
)

// Summary describes a value without decoding all of it. Except for Format, it is untrusted. It contains nothing that
// would be masked.
type Summary struct {
	Format           Format
	APIVersion, Kind string // as stored; empty if it is encrypted or not an API object
	By               Writer
}

// Writer is the latest entry in an object's metadata.managedFields. The API server updates its time whenever that
// manager changes a field (apimachinery, managedfields/internal/managedfieldsupdater.go). So it is the last writer,
// unless somebody only removed fields.
type Writer struct {
	Manager, Operation, Subresource string
	At                              time.Time // in whole seconds; zero if there is no entry
}

// managed is the part of an object that Summarize reads.
type managed struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		ManagedFields []managedEntry `json:"managedFields"`
	} `json:"metadata"`
}

// managedEntry omits the fields, which take up most of an entry.
type managedEntry struct {
	Manager     string       `json:"manager"`
	Operation   string       `json:"operation"`
	Subresource string       `json:"subresource"`
	Time        *metav1.Time `json:"time"`
}

// Summarize returns what a stored value is and who last wrote it. It never fails: what it does not understand stays
// empty.
func Summarize(value []byte) (s Summary) {
	defer func() {
		if v := recover(); v != nil { // as in Decode
			s = Summary{Format: Binary}
		}
	}()
	switch {
	case len(value) == 0:
		s.Format = Empty
	case bytes.HasPrefix(value, []byte(encryptedMagic)):
		s.Format = Encrypted
	case bytes.HasPrefix(value, []byte(protobufMagic)):
		s.Format = Protobuf
		var unk runtime.Unknown
		if unk.Unmarshal(value[len(protobufMagic):]) != nil {
			s.Format = Binary
			break
		}
		s.APIVersion, s.Kind = unk.APIVersion, unk.Kind
		meta, _ := metadata(unk.Raw)
		for _, e := range meta.ManagedFields {
			s.By.take(managedEntry{e.Manager, string(e.Operation), e.Subresource, e.Time})
		}
	case bytes.HasPrefix(value, []byte(cborMagic)):
		s.Format = CBOR
		var all map[string]any // decoding into a struct would fail because of the fields that it omits
		if direct.Unmarshal(value, &all) != nil {
			break
		}
		var m managed
		if data, err := json.Marshal(all); err == nil && json.Unmarshal(data, &m) == nil {
			s.take(m)
		}
	case first(value) == '{':
		s.Format = JSON
		var m managed
		if err := json.Unmarshal(value, &m); err != nil {
			s.Format = PlainText
			break
		}
		s.take(m)
	case printable(value):
		s.Format = PlainText
	default:
		s.Format = Binary
	}
	return s
}

func (s *Summary) take(m managed) {
	s.APIVersion, s.Kind = m.APIVersion, m.Kind
	for _, e := range m.Metadata.ManagedFields {
		s.By.take(e)
	}
}

// take uses an entry if it is not older than the current one.
func (w *Writer) take(e managedEntry) {
	if e.Time != nil && !e.Time.Time.Before(w.At) {
		*w = Writer{Manager: e.Manager, Operation: e.Operation, Subresource: e.Subresource, At: e.Time.Time.UTC()}
	}
}

// Object decodes a stored object of Kubernetes to the types of encoding/json. It returns nil if it is not one, or its
// type is unknown here. Nothing in it is masked.
func Object(value []byte) (m map[string]any) {
	defer func() {
		if recover() != nil { // as in Decode
			m = nil
		}
	}()
	switch {
	case bytes.HasPrefix(value, []byte(protobufMagic)):
		m, _, _ = protobufTree(value)
	case bytes.HasPrefix(value, []byte(cborMagic)):
		_ = direct.Unmarshal(value, &m)
	case first(value) == '{':
		m, _ = ParseObject(value)
	}
	if m["kind"] == nil || m["metadata"] == nil {
		return nil
	}
	return m
}
