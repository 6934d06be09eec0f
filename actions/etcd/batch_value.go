package etcd

import (
	"path"
	"strings"
	"unicode/utf8"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/mask"
	"fathom/watchers/etcd/codec"
)

// An undo record has no secrets. This file decides what it has of a key's values.

// valueField is the name of a key's value, where an object has the names of fields.
const valueField = "value"

// maxKeptValue is the largest value in an undo record, in bytes. It is the limit of a ConfigMap too.
const maxKeptValue = 1 << 20

// keepValue returns a value as an undo record has it. whyNot is set if the user cannot complete that by typing.
func keepValue(c *cluster.Cluster, key string, value []byte) (kept *actions.KeyValue, whyNot string) {
	options := codec.Options{Prefix: c.Etcd().Prefix(), ManagedFields: true}
	if len(value) > maxKeptValue {
		return onlySize(value), "the value is larger than " + bytes(maxKeptValue)
	}

	decoded := codec.Decode(key, value, options)
	isText := utf8.Valid(value) && decoded.Format != codec.Binary && decoded.Format != codec.Protobuf
	// The decoded form may leave out a part of the bytes.
	hasSecrets := decoded.Masked || decoded.Format == codec.Encrypted || mask.Holds(string(value))

	switch {
	case !hasSecrets && isText:
		return &actions.KeyValue{Text: string(value)}, ""
	case !hasSecrets:
		return &actions.KeyValue{Binary: value}, ""
	case !isText || decoded.Format == codec.Encrypted:
		return onlySize(value), "it has secrets, which fathom does not store"
	}

	editable, err := codec.Edit(key, value, options)
	if err != nil || editable.Ext == "yaml" || !mask.Marked(editable.Text) { // YAML is not the stored form
		return onlySize(value), ""
	}

	text := mask.Unnumber(editable.Text)
	if value[len(value)-1] != '\n' {
		text = strings.TrimSuffix(text, "\n") // added for editors
	}

	return &actions.KeyValue{Text: text, Masked: true}, ""
}

func onlySize(value []byte) *actions.KeyValue {
	return &actions.KeyValue{Text: new(mask.Options).Mark(string(value)), Masked: true}
}

// learn is for a value that repeats a secret which only another value names.
func (r *batchRecord) learn(writes []batchWrite) {
	learn := func(key string, value []byte) { r.secrets.Learn(map[string]any{path.Base(key): string(value)}) }

	for _, w := range writes {
		learn(w.key, w.was.GetValue())
		if w.is != nil {
			learn(w.key, w.is.value)
		}
	}
}

// maskRepeated masks what [batchRecord.learn] has found in a kept value.
func maskRepeated(kept *actions.KeyValue, secrets *mask.Masker) *actions.KeyValue {
	text := string(kept.Bytes())

	switch masked := secrets.Learned(text); {
	case masked == text:
		return kept
	case kept.Binary != nil:
		return onlySize(kept.Binary)
	default:
		return &actions.KeyValue{Text: masked, Masked: true}
	}
}
