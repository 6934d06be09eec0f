package etcd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/impact"
	"fathom/internal/mask"
	"fathom/watchers/etcd/codec"
)

// An undo record has no secrets. This file decides what it has of a key's values, and says what undo therefore cannot restore.

// valueField is the name of a key's value, where an object has the names of fields.
const valueField = "value"

// maxKeptValue is the largest value in an undo record, in bytes. It is the limit of a ConfigMap too.
const maxKeptValue = 1 << 20

// keepValue returns a value as an undo record has it. whyNot is set if the user cannot complete that by typing.
func keepValue(c *cluster.Cluster, key string, value []byte) (kept *actions.KeyValue, whyNot string) {
	options := codec.Options{Prefix: c.Etcd().Prefix(), ManagedFields: true}
	onlySize := &actions.KeyValue{Text: new(mask.Options).Mark(string(value)), Masked: true}
	if len(value) > maxKeptValue {
		return onlySize, "the value is larger than " + bytes(maxKeptValue)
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
		return onlySize, "it has secrets, which fathom does not store"
	}

	editable, err := codec.Edit(key, value, options)
	if err != nil || editable.Ext == "yaml" || !mask.Marked(editable.Text) { // YAML is not the stored form
		return onlySize, ""
	}

	text := mask.Unnumber(editable.Text)
	if value[len(value)-1] != '\n' {
		text = strings.TrimSuffix(text, "\n") // added for editors
	}

	return &actions.KeyValue{Text: text, Masked: true}, ""
}

// kept returns both values of a write as its record has them, or why there can be no record.
func (w keyWrite) kept(c *cluster.Cluster, key string) (was, is *actions.KeyValue, whyNot string) {
	if mask.Holds(key) {
		return nil, nil, "the key's name has a secret, which fathom does not store"
	}

	if w.was != nil {
		was, whyNot = keepValue(c, key, w.was.Value)
	}
	if w.value != nil {
		is, _ = keepValue(c, key, []byte(*w.value))
	}
	if whyNot != "" || was == nil || is == nil {
		return was, is, whyNot
	}

	// Either value may repeat a secret that only the other names.
	known := &mask.Masker{}
	known.Learn(map[string]any{"was": string(w.was.Value), "is": *w.value})

	for _, value := range []*actions.KeyValue{was, is} {
		switch text := string(value.Bytes()); {
		case known.Learned(text) == text:
		case value.Binary == nil:
			*value = actions.KeyValue{Text: known.Learned(text), Masked: true}
		default:
			*value = actions.KeyValue{Text: new(mask.Options).Mark(text), Masked: true}
		}
	}

	return was, is, ""
}

// undo returns the record for a write, or nil if there can be none.
func (w keyWrite) undo(c *cluster.Cluster, key string) *actions.Undo {
	was, is, whyNot := w.kept(c, key)
	if whyNot != "" {
		return nil
	}

	here := c.Recognition()
	u := &actions.Undo{
		Target: actions.Target{Kind: "Key", Resource: "keys", Name: key},
		Key: &actions.KeyChange{
			Name: []byte(key), Was: was, Is: is, Lease: cmp.Or(w.was.GetLease(), w.lease),
			EtcdID: strconv.FormatUint(here.EtcdID, 16), KubeUID: here.Etcd.UID,
		},
	}

	if was != nil && was.Masked {
		u.Lost = []string{valueField}
	}
	if is != nil && is.Masked {
		u.Digests = actions.Digests{valueField: sha256.Sum256([]byte(*w.value))}
	}

	return u
}

// loss says what undo cannot restore after a write.
func (w keyWrite) loss(c *cluster.Cluster, key string) (loss actions.Loss) {
	if w.was == nil {
		return loss
	}

	options := codec.Options{Prefix: c.Etcd().Prefix()}
	secrets := codec.Secrets(key, w.was.Value, options)

	var remaining []string
	if w.value != nil {
		remaining = codec.Secrets(key, []byte(*w.value), options)
	}
	allRemain := len(remaining) > 0 && !slices.ContainsFunc(secrets, func(secret string) bool { return !slices.Contains(remaining, secret) })

	switch kept, _, whyNot := w.kept(c, key); {
	case whyNot != "":
		loss.Lines = []string{"The current value will be lost at the next compaction. Undo cannot restore it, because " + whyNot + "."}
	case !kept.Masked:
	case !allRemain || mask.AllMasked(kept.Text):
		loss.Lines = []string{"A masked value will be lost at the next compaction: fathom does not store it, so undo cannot restore it."}
	default:
		loss.Notes = impact.Notes{impact.Warning.Says("Undo cannot restore the value unless you enter its masked parts again.")}
	}

	if w.value == nil && w.was.Lease != 0 {
		loss.Lines = append(loss.Lines, fmt.Sprintf("Undo cannot restore the key once lease %x has expired.", w.was.Lease))
	}

	return loss
}

func lossOfEdit(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (actions.Loss, error) {
	_, kv, _, err := planKey(ctx, c, t)
	return keyWrite{was: kv, value: &input}.loss(c, t.Name), err
}

func lossOfDeletion(ctx context.Context, c *cluster.Cluster, t actions.Target, _ string) (actions.Loss, error) {
	_, kv, _, err := planKey(ctx, c, t)
	return keyWrite{was: kv}.loss(c, t.Name), err
}

// lossOfEach returns the safety check for keys or leases, whose losses are independent of each other.
func lossOfEach(lose func(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (actions.Loss, error)) actions.LossCheck {
	return func(ctx context.Context, c *cluster.Cluster, query actions.LossQuery) []actions.Loss {
		losses := make([]actions.Loss, len(query.Targets))

		actions.AtOnce(query.Targets, func(i int, t actions.Target) {
			loss, err := lose(ctx, c, t, query.Input)
			if err == nil {
				losses[i] = loss
				return
			}

			// After a conflict, nothing is sent for this target.
			if _, isConflict := errors.AsType[*actions.ConflictError](err); !isConflict {
				losses[i].Unread = err
			}
		})

		return losses
	}
}
