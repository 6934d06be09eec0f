package actions

import (
	"fmt"

	"fathom/actions/journal"
	"fathom/internal/figure"
)

// IsOfEtcd reports whether it is the change of etcd keys, and not of an object.
func (u *Undo) IsOfEtcd() bool { return u.Batch != nil }

// OneKey returns the only etcd key in the record, or nil. It also returns nil if undo has to read another value from etcd.
func (u *Undo) OneKey() *BatchKey {
	if u.Batch == nil || len(u.Batch.Keys) != 1 {
		return nil
	}
	if key := u.Batch.Keys[0]; key.WasAt == nil && !key.IsMoved {
		return key
	}

	return nil
}

// KeyBatch is a change of one or more etcd keys, in the order of their writes.
type KeyBatch struct {
	Keys []*BatchKey `json:"keys"`
	// EtcdID is the cluster ID in hex. Clusters that were set up alike share it, so KubeUID has the UID of kube-system in
	// that etcd, if there is one.
	EtcdID  string `json:"etcdID"`
	KubeUID string `json:"kubeUID,omitempty"`
	// Done is how many of the Total selected keys were known to be changed when the record was written.
	Done  int `json:"done,omitempty"`
	Total int `json:"total,omitempty"`
}

// BatchKey is one key of a [KeyBatch].
type BatchKey struct {
	Name []byte    `json:"name"`          // it need not be UTF-8
	Was  *KeyValue `json:"was,omitempty"` // nil if the key was created
	Is   *KeyValue `json:"is,omitempty"`  // nil if the key was deleted
	// WasAt is the key of the batch that now has the old value, if that is masked. Without it, a masked value is lost.
	WasAt       []byte `json:"wasAt,omitempty"`
	WasLease    int64  `json:"wasLease,omitempty"`
	IsLease     int64  `json:"isLease,omitempty"`
	WasRevision int64  `json:"wasRevision,omitempty"`
	Revision    int64  `json:"revision,omitempty"` // 0 unless the write is known to be made
	WasVersion  int64  `json:"wasVersion,omitempty"`
	// Transaction counts up in the order of sending. Writes with the same number are made together or not at all.
	Transaction int `json:"transaction,omitempty"`

	// From is the key that had the new value at FromRevision. It is nil if there is none, or if its name has a secret.
	From         []byte `json:"from,omitempty"`
	FromRevision int64  `json:"fromRevision,omitempty"`
	// IsMoved means that From loses the value, so that undo may take it from this key only by giving it back.
	IsMoved bool `json:"isMoved,omitempty"`
}

// Digests are kept only in memory.
type Digests = journal.Digests

// KeyValue is a value of an etcd key without its secrets.
type KeyValue struct {
	Text   string `json:"text,omitempty"`
	Binary []byte `json:"binary,omitempty"` // in place of Text
	Masked bool   `json:"masked,omitempty"` // Text has masks in place of a part of the value, or of all of it
}

// Bytes returns the value, or nil for a nil receiver.
func (v *KeyValue) Bytes() []byte {
	if v == nil {
		return nil
	}

	return append([]byte(v.Text), v.Binary...)
}

// describeProgress says how much of a change without an outcome is known to be done, or returns "".
func (r *Runner) describeProgress(auditID string) string {
	kept, err := r.journal.Kept(auditID)
	if err != nil {
		return ""
	}

	u, err := decodeUndo(kept)
	if err != nil || !u.IsOfEtcd() || u.Batch.Total == 0 {
		return ""
	}

	return fmt.Sprintf(" Known to be done: %s of %s.", figure.Count(u.Batch.Done), figure.Plural(u.Batch.Total, "key"))
}
