package realistic

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/watchers/etcd/codec"
)

// WriteJSON writes a List with one object on each line.
func WriteJSON(to io.Writer, objects []Object) error {
	out := bufio.NewWriter(to) // Flush reports the first error
	_, _ = out.WriteString(`{"apiVersion":"v1","items":[`)

	separator := "\n"
	for _, o := range objects {
		_, _ = out.WriteString(separator)
		_, _ = out.Write(must(json.Marshal(o)))
		separator = ",\n"
	}

	_, _ = out.WriteString("\n" + `],"kind":"List","metadata":{"resourceVersion":""}}` + "\n")
	return out.Flush()
}

// WriteYAML writes a List as kubectl does.
func WriteYAML(to io.Writer, objects []Object) error {
	out := bufio.NewWriter(to) // Flush reports the first error
	_, _ = out.WriteString("apiVersion: v1\nitems:\n")

	for _, o := range objects {
		_, _ = out.Write(yamlOf([]map[string]any{must(runtime.DefaultUnstructuredConverter.ToUnstructured(o))}))
	}

	_, _ = out.WriteString("kind: List\nmetadata:\n  resourceVersion: \"\"\n")
	return out.Flush()
}

// yamlOf does not go through JSON as sigs.k8s.io/yaml does, which takes several times as long.
func yamlOf[T map[string]any | []map[string]any](tree T) []byte {
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()

	check(encoder.Encode(tree))
	check(encoder.Close())
	return text.Bytes()
}

// Stored returns an object's key and value in etcd: protobuf for built-in kinds, and JSON for others.
func Stored(o Object) (key, value string) {
	resource, _ := meta.UnsafeGuessKindToResource(o.GetObjectKind().GroupVersionKind())
	key, _ = codec.KeyOf("", codec.ObjectID{Group: resource.Group, Resource: resource.Resource, Namespace: o.GetNamespace(), Name: o.GetName()})

	stored := o.DeepCopyObject().(Object)
	stored.SetResourceVersion("")
	if !isBuiltIn(o) {
		return key, string(must(json.Marshal(stored)))
	}
	return key, string(must(runtime.Encode(protobuf.NewSerializer(scheme.Scheme, scheme.Scheme), stored)))
}
