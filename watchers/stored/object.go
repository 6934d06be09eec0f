package stored

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer/cbor/direct"

	"fathom/watchers"
	"fathom/watchers/dump"
	"fathom/watchers/encoded"
)

// object appends to dst what an API server makes of a stored value: the object, decrypted, with the revision as its resource version.
func (o *Origin) object(dst []byte, r *resource, version string, kv keyValue) ([]byte, error) {
	if o.can.dump != nil || o.can.kept != nil {
		return served(dst, r, kv)
	}
	value, err := o.keys.open(r, kv)
	if err != nil {
		return nil, err
	}
	value = completed(r, value)
	want, revision := schema.GroupVersion{Group: r.Group, Version: cmp.Or(version, r.Version)}.String(), strconv.FormatInt(kv.revision, 10)
	envelope, isProtobuf := bytes.CutPrefix(value, encoded.ProtobufPrefix)
	switch {
	case isProtobuf && string(encoded.BytesField(encoded.BytesField(envelope, typeMeta), apiVersion)) == want:
		return withRevision(dst, envelope, revision)
	case isProtobuf: // in JSON, at least the fields that both versions have are understood
		var u *unstructured.Unstructured
		if u, err = watchers.Unstructured(value); err == nil {
			value, err = json.Marshal(u.Object)
		}
	case !encoded.IsJSON(value):
		var u unstructured.Unstructured
		if err = direct.Unmarshal(value, &u.Object); err == nil {
			value, err = json.Marshal(u.Object)
		}
	case r.GVR() == Definitions:
		value, err = dump.ConvertCRD(value)
	}
	var fields, meta map[string]json.RawMessage
	if err != nil || json.Unmarshal(value, &fields) != nil || json.Unmarshal(fields["metadata"], &meta) != nil || meta == nil {
		return nil, fmt.Errorf("cannot decode the value of %s as a Kubernetes object", kv.key) // the cause may quote a secret
	}
	meta["resourceVersion"] = []byte(strconv.Quote(revision))
	if r.alike {
		fields["apiVersion"], _ = json.Marshal(want) // a text can always be encoded
	}
	fields["metadata"], _ = json.Marshal(meta) // it was decoded from JSON
	return json.Marshal(fields)
}

// completed adds what the API server does not store, but fills in on reading: the phase of a new claim, and the kind of a claim's template.
func completed(r *resource, value []byte) []byte {
	isClaim := r.Group == "" && r.Name == "persistentvolumeclaims"
	if !isClaim && (r.Group != "apps" || r.Name != "statefulsets") {
		return value
	}
	u, err := watchers.Unstructured(value)
	if err != nil {
		return value
	}
	if isClaim && watchers.TextAt(u.Object, "status", "phase") == "" {
		_ = unstructured.SetNestedField(u.Object, "Pending", "status", "phase") // status is a map
	}
	templates, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "volumeClaimTemplates")
	all, _ := templates.([]any)
	for _, t := range all {
		if claim, ok := t.(map[string]any); ok {
			claim["apiVersion"], claim["kind"] = "v1", "PersistentVolumeClaim"
		}
	}
	value, _ = json.Marshal(u.Object) // it was decoded
	return value
}

// Numbers of the fields of runtime.Unknown and runtime.TypeMeta.
const typeMeta, apiVersion = 1, 1

// withRevision appends an object in protobuf with a resource version, without decoding it. Of a field that is there twice, the last counts.
func withRevision(dst, envelope []byte, revision string) ([]byte, error) {
	raw := encoded.BytesField(envelope, encoded.UnknownRaw)
	field, _, n := protowire.ConsumeTag(raw)
	meta, m := protowire.ConsumeBytes(raw[max(n, 0):])
	if n < 0 || m < 0 || field != encoded.Metadata { // generated code writes the fields in order
		return nil, errors.New("a stored object is corrupt")
	}
	rest := raw[n+m:]
	head := func(dst []byte, field protowire.Number, size int) []byte {
		return protowire.AppendVarint(protowire.AppendTag(dst, field, protowire.BytesType), uint64(size))
	}
	metaSize := len(meta) + 1 + protowire.SizeBytes(len(revision))
	kind := encoded.BytesField(envelope, typeMeta)
	dst = append(head(append(dst, encoded.ProtobufPrefix...), typeMeta, len(kind)), kind...)
	dst = head(dst, encoded.UnknownRaw, 1+protowire.SizeBytes(metaSize)+len(rest))
	dst = append(head(dst, encoded.Metadata, metaSize), meta...)
	return append(append(head(dst, encoded.ResourceVersion, len(revision)), revision...), rest...), nil
}

// nameOf returns what the key of an object says about it.
func (r *resource) nameOf(key string) (namespace, name string) {
	parts := strings.Split(key, "/")
	if n := len(parts); r.Namespaced && n > 1 {
		namespace = parts[n-2]
	}
	return namespace, parts[len(parts)-1]
}

// named returns an object of which only the key is known.
func (r *resource) named(kv keyValue) []byte {
	var o metav1.PartialObjectMetadata
	o.SetGroupVersionKind(r.GVK())
	o.Namespace, o.Name = r.nameOf(kv.key)
	o.ResourceVersion = strconv.FormatInt(kv.revision, 10)
	obj, _ := json.Marshal(&o) // it has only texts
	return obj
}
