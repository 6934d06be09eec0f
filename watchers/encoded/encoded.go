// Package encoded works on objects as an origin delivers them, in protobuf or JSON, and removes fields before they are decoded.
package encoded

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
)

// A row needs a few hundred bytes of a pod of 5 KB. The rest (environment, volumes, probes, affinity, managedFields) is
// removed from the encoded message before it is decoded; decoding it would take three quarters of the time and produce
// nine tenths of the garbage of a list. Each kind lists the fields to remove, by their numbers in generated.proto.
// Fields that are not listed are kept, including those that newer servers add. A test checks that removing them does
// not change the row.

// Cut says what to do with the fields of a message: nil removes a field, and another cut is applied to the field's own
// message. Fields that are not in the map are kept.
type Cut map[protowire.Number]Cut

// Drop returns a cut that removes fields.
func Drop(fields ...protowire.Number) Cut {
	c := Cut{}
	for _, f := range fields {
		c[f] = nil
	}
	return c
}

// Only returns a cut that removes all fields but these, also those that newer servers add.
func Only(fields ...protowire.Number) Cut {
	const highest = 99 // a PodSpec, the largest message, has about 45 fields

	c := Cut{}
	for f := protowire.Number(1); f <= highest; f++ {
		if !slices.Contains(fields, f) {
			c[f] = nil
		}
	}
	return c
}

// Into adds a cut for the message in a field, and returns c.
func (c Cut) Into(field protowire.Number, inner Cut) Cut {
	c[field] = inner
	return c
}

// Keeping returns a cut like c that does not remove the field at a path.
func (c Cut) Keeping(path ...protowire.Number) Cut {
	c = maps.Clone(c)
	if inner := c[path[0]]; inner != nil && len(path) > 1 {
		return c.Into(path[0], inner.Keeping(path[1:]...))
	}
	delete(c, path[0])
	return c
}

var CutMeta = Drop(2, 4, 12, 17) // generateName, selfLink, annotations, managedFields

// Apply appends src without the removed fields to dst. It returns false if src is not a valid message.
func (c Cut) Apply(dst, src []byte) ([]byte, bool) {
	var last protowire.Number
	var inner Cut
	var named bool
	for len(src) > 0 {
		field, typ, n := protowire.ConsumeTag(src)
		if n < 0 {
			return dst, false
		}
		m := protowire.ConsumeFieldValue(field, typ, src[n:])
		if m < 0 {
			return dst, false
		}
		whole := src[:n+m]
		src = src[n+m:]
		if field != last { // the values of a repeated field follow each other
			inner, named = c[field]
			last = field
		}
		switch {
		case !named || inner != nil && typ != protowire.BytesType:
			dst = append(dst, whole...)
		case inner == nil: // removed
		default:
			body, k := protowire.ConsumeBytes(whole[n:])
			if k < 0 {
				return dst, false
			}
			var ok bool
			if dst, ok = inner.enter(append(dst, whole[:n]...), body); !ok {
				return dst, false
			}
		}
	}
	return dst, true
}

// enter applies the cut to body, and appends the resulting length and message.
func (c Cut) enter(dst, body []byte) ([]byte, bool) {
	const room = 3 // bytes for the length of a message of up to 2 MB
	at := len(dst)
	dst, ok := c.Apply(append(dst, 0, 0, 0), body)
	if !ok {
		return dst, false
	}
	n := len(dst) - at - room
	var b [10]byte
	prefix := protowire.AppendVarint(b[:0], uint64(n))
	if len(prefix) > room {
		dst = append(dst, prefix[room:]...) // the length needs more than 3 bytes: make room for it
	}
	copy(dst[at+len(prefix):], dst[at+room:at+room+n])
	copy(dst[at:], prefix)
	return dst[:at+len(prefix)+n], true
}

// Message is an API object that can be decoded from protobuf.
type Message interface{ Unmarshal([]byte) error }

// buffers holds cut messages while they are decoded. Decoding copies what it keeps, so buffers can be reused.
var buffers = sync.Pool{New: func() any { b := make([]byte, 0, 4096); return &b }}

// Decode cuts a message and decodes the rest.
func (c Cut) Decode(msg []byte, into Message) error {
	if len(msg) == 0 {
		return errors.New("the object is empty or corrupt")
	}
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)
	small, ok := c.Apply((*buf)[:0], msg)
	if cap(small) <= 64<<10 { // buffers that grew for a large object are not reused
		*buf = small
	}
	if !ok {
		small = msg
	}
	return into.Unmarshal(small)
}

var ProtobufPrefix = []byte("k8s\x00")

// Numbers of the fields that are read here.
const (
	UnknownRaw      = 2    // of runtime.Unknown, the envelope of an object
	Metadata        = 1    // of every object, and every list
	Spec, Status    = 2, 3 // of most objects
	ListItems       = 2
	Annotations     = 12 // of an ObjectMeta
	ResourceVersion = 6  // of an ObjectMeta
)

// IsJSON reports whether an object is encoded as JSON. No protobuf message begins with a brace.
func IsJSON(obj []byte) bool { return len(obj) > 0 && obj[0] == '{' }

// Unwrap returns the message inside a runtime.Unknown envelope. Items of lists have no envelope.
func Unwrap(obj []byte) []byte {
	if envelope, ok := bytes.CutPrefix(obj, ProtobufPrefix); ok {
		return BytesField(envelope, UnknownRaw)
	}
	return obj
}

// BytesField returns the first value of a field.
func BytesField(src []byte, want protowire.Number) []byte {
	for len(src) > 0 {
		field, typ, n := protowire.ConsumeTag(src)
		if n < 0 {
			return nil
		}
		m := protowire.ConsumeFieldValue(field, typ, src[n:])
		if m < 0 {
			return nil
		}
		if field == want && typ == protowire.BytesType {
			v, _ := protowire.ConsumeBytes(src[n:])
			return v
		}
		src = src[n+m:]
	}
	return nil
}

// Leading splits a message after the values of a field with which it begins, if any.
func Leading(src []byte, want protowire.Number) (values, rest []byte) {
	for at := 0; ; {
		field, typ, n := protowire.ConsumeField(src[at:])
		if n < 0 || field != want || typ != protowire.BytesType {
			return src[:at], src[at:]
		}
		at += n
	}
}

// DecodeObject cuts and decodes an object in either encoding.
func (c Cut) DecodeObject(obj []byte, into Message) error {
	if IsJSON(obj) {
		return c.decodeJSON(obj, into)
	}
	return c.Decode(Unwrap(obj), into)
}
