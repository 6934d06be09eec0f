package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/internal/editable"
	"fathom/internal/mask"
)

// ErrMasked is returned for values that are masked as a whole and therefore cannot be edited.
var ErrMasked = editable.ErrMasked

// Edit prepares a stored value for editing. An object of Kubernetes is edited as YAML, but only if decoding and
// encoding it gives the same bytes (or for JSON, the same value), so that unknown fields are not lost. Everything else
// is edited as text. The error says why a value cannot be edited.
func Edit(key string, value []byte, o Options) (_ *editable.Value, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("cannot edit the value: decoding failed: %v", v)
		}
	}()
	d := Decode(key, value, o)
	switch d.Format {
	case Encrypted:
		return nil, errors.New("the value is encrypted at rest and cannot be edited without the API server's keys")
	case CBOR:
		return nil, errors.New("the value is stored as CBOR, which fathom can read but not write")
	case Binary:
		return nil, errors.New("the value is binary, and an editor would corrupt it; use etcdctl put with a file")
	case Protobuf:
		return editProtobuf(d, value)
	case JSON:
		if d.Kind != "" && d.APIVersion != "" {
			return editJSON(d, value)
		}
	}
	switch {
	case IsSecretKey(key, o.Prefix) && d.Masked:
		return nil, ErrMasked
	case !utf8.Valid(value):
		return nil, errors.New("the value is not valid UTF-8, and an editor would corrupt it; use etcdctl put with a file")
	}
	return editText(d, value, mask.SecretAt(key, value))
}

// editText prepares the text itself for editing, with secrets masked unless whole is true. Editors add a line break at
// the end, which is removed again if the value had none.
func editText(d Decoded, value []byte, whole bool) (*editable.Value, error) {
	full, shown, ext := string(value), string(value), "txt"
	switch {
	case !d.Masked:
	case whole: // the same except for the line break that editors add
		line := strings.TrimSuffix(full, "\n")
		shown = (&mask.Options{}).Mark(line) + full[len(line):]
	default:
		shown = secretsIn(d, value).Text(full)
		isPartlyMasked := d.Format == JSON && leaks(shown)
		if !mask.Marked(shown) || isPartlyMasked {
			return nil, ErrMasked
		}
		shown = mask.Number(shown)
	}
	end := ""
	if len(value) > 0 && !bytes.HasSuffix(value, []byte("\n")) {
		end = "\n"
	}
	if d.Format == JSON {
		ext = "json"
	}
	return editable.New(shown+end, ext, func(text string) ([]byte, error) {
		if end != "" || len(value) == 0 {
			text = strings.TrimSuffix(text, "\n")
		}
		text, err := mask.RestoreText(text, shown, full)
		if err != nil {
			return nil, err
		}
		if d.Format == JSON && !json.Valid([]byte(text)) {
			var v any
			return nil, fmt.Errorf("the value is no longer valid JSON: %w", json.Unmarshal([]byte(text), &v))
		}
		return []byte(text), nil
	}), nil
}

// secretsIn learns what the decoded value masks, whose copies are masked in the text too.
func secretsIn(d Decoded, value []byte) *mask.Masker {
	var tree any
	if d.Format != JSON || unmarshal(value, &tree) != nil {
		tree = string(value)
	}

	known := &mask.Masker{}
	mask.Object(tree, mask.Options{Known: known})
	return known
}

// leaks reports whether a JSON text that was masked as plain text still shows something that would be masked in its
// tree.
func leaks(text string) bool {
	var v any
	if err := unmarshal([]byte(mask.QuoteMasks(text)), &v); err != nil {
		return true
	}
	_, r := mask.Object(v, mask.Options{})
	return r.Masked
}

func editProtobuf(d Decoded, value []byte) (*editable.Value, error) {
	full, obj, err := protobufTree(value)
	if err != nil {
		return nil, fmt.Errorf("this Kubernetes object cannot be decoded, so it cannot be re-encoded: %w", err)
	}
	gvk := obj.GetObjectKind().GroupVersionKind()
	write := func(m map[string]any) ([]byte, error) { return encodeProtobuf(m, gvk) }
	again, err := write(full)
	switch {
	case err != nil:
		return nil, fmt.Errorf("re-encoding the unmodified %s failed: %w", gvk.Kind, err)
	case !bytes.Equal(again, value):
		return nil, fmt.Errorf("re-encoding the unmodified %s changes %d bytes (size: %d bytes before, %d after). An edit would drop unknown fields, "+
			"probably from another Kubernetes version. Edit the object through the API server", gvk.Kind, differing(again, value), len(value), len(again))
	}
	return editable.Tree(d.Text, full, write)
}

// protobufTree returns an object that is stored as protobuf, both decoded and as maps, lists and scalars.
func protobufTree(value []byte) (map[string]any, runtime.Object, error) {
	obj, gvk, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	obj.GetObjectKind().SetGroupVersionKind(*gvk) // the envelope contains it
	data, err := json.Marshal(obj)
	if err != nil {
		return nil, nil, fmt.Errorf("encoding the %s as JSON: %w", gvk.Kind, err)
	}
	m, err := ParseObject(data)
	return m, obj, err
}

// differing returns how many bytes of two values differ, but at least one.
func differing(a, b []byte) int {
	n := max(len(a), len(b)) - min(len(a), len(b))
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			n++
		}
	}
	return max(n, 1)
}

// encodeProtobuf encodes an object like the API server does. It returns an error for fields that the type does not
// have.
func encodeProtobuf(m map[string]any, gvk schema.GroupVersionKind) ([]byte, error) {
	data, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	strict := kjson.NewSerializerWithOptions(kjson.DefaultMetaFactory, scheme.Scheme, scheme.Scheme, kjson.SerializerOptions{Strict: true})
	obj, _, err := strict.Decode(data, &gvk, nil)
	if err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "strict decoding error: "))
	}
	obj.GetObjectKind().SetGroupVersionKind(gvk)
	var b bytes.Buffer
	if err := protobuf.NewSerializer(scheme.Scheme, scheme.Scheme).Encode(obj, &b); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// editJSON prepares an object for editing that is stored as JSON, such as a custom resource or its definition. It sorts
// keys, as the API server does.
func editJSON(d Decoded, value []byte) (*editable.Value, error) {
	full, err := ParseObject(value)
	if err != nil {
		return nil, fmt.Errorf("parsing JSON: %w", err)
	}
	return editable.Tree(d.Text, full, func(m map[string]any) ([]byte, error) {
		out, err := json.Marshal(m)
		if err == nil && bytes.HasSuffix(value, []byte("\n")) {
			out = append(out, '\n')
		}
		return out, err
	})
}
