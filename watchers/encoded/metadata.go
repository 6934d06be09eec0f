package encoded

import (
	"unsafe"

	"github.com/tidwall/gjson"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// MetadataInJSON returns the text of an object's metadata without looking at what follows it, or "{}" if it has none.
func MetadataInJSON(obj []byte) []byte {
	meta := gjson.Get(unsafe.String(unsafe.SliceData(obj), len(obj)), "metadata") // GetBytes would copy the result
	if meta.Type == gjson.Null {
		return []byte("{}")
	}

	return obj[meta.Index : meta.Index+len(meta.Raw)]
}

// DecodeMetadata decodes only the metadata of an object in either encoding. The cut is one of an ObjectMeta.
func (c Cut) DecodeMetadata(obj []byte) (*metav1.ObjectMeta, error) {
	meta := &metav1.ObjectMeta{}
	if IsJSON(obj) {
		return meta, c.decodeJSON(MetadataInJSON(obj), meta)
	}

	return meta, c.Decode(BytesField(Unwrap(obj), Metadata), meta)
}
