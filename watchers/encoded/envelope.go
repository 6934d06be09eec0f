package encoded

import (
	"bytes"
	"fmt"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protowire"
)

// Numbers of the fields of runtime.Unknown and runtime.TypeMeta.
const (
	typeMetaField   = 1
	apiVersionField = 1
	kindField       = 2
)

// KindOf returns the kind in the envelope of an object in protobuf, or "".
func KindOf(obj []byte) string {
	envelope, ok := bytes.CutPrefix(obj, ProtobufPrefix)
	if !ok {
		return ""
	}

	return string(BytesField(BytesField(envelope, typeMetaField), kindField))
}

// AnnouncedSize returns the size of the message in an envelope of which only the beginning is there, or 0.
func AnnouncedSize(head []byte) uint64 {
	_, rest := Leading(bytes.TrimPrefix(head, ProtobufPrefix), typeMetaField)

	field, typ, n := protowire.ConsumeTag(rest)
	if n < 0 || field != UnknownRaw || typ != protowire.BytesType {
		return 0
	}

	size, _ := protowire.ConsumeVarint(rest[n:]) // 0 if it is cut
	return size
}

// WithKind returns an item of a list as an object that names its kind. Those of built-in lists do not.
func WithKind(item []byte, apiVersion, kind string) []byte {
	switch {
	case bytes.HasPrefix(item, ProtobufPrefix), IsJSON(item) && gjson.GetBytes(item, "kind").Exists():
		return item
	case IsJSON(item):
		return append(fmt.Appendf(nil, `{"kind":%q,"apiVersion":%q,`, kind, apiVersion), item[1:]...)
	}

	appendField := func(dst []byte, field protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(dst, field, protowire.BytesType), value)
	}

	typeMeta := appendField(appendField(nil, apiVersionField, []byte(apiVersion)), kindField, []byte(kind))
	return appendField(appendField(bytes.Clone(ProtobufPrefix), typeMetaField, typeMeta), UnknownRaw, item)
}
