package actions

import (
	"bytes"
	"path"
)

// format2Key is the change of an etcd key in an undo record of format 2.
type format2Key struct {
	Name     []byte    `json:"name"`
	Was      *KeyValue `json:"was"`
	Is       *KeyValue `json:"is"`
	Lease    int64     `json:"lease"` // no change gave an existing key another
	Revision int64     `json:"revision"`
	EtcdID   string    `json:"etcdID"`
	KubeUID  string    `json:"kubeUID"`
}

func (k *format2Key) batch() *KeyBatch {
	key := &BatchKey{Name: k.Name, Was: k.Was, Is: k.Is, Revision: k.Revision}
	if k.Was != nil {
		key.WasLease = k.Lease
	}
	if k.Is != nil {
		key.IsLease = k.Lease
	}

	return &KeyBatch{Keys: []*BatchKey{key}, EtcdID: k.EtcdID, KubeUID: k.KubeUID}
}

// completeFormat3 adds what records up to format 3 lack. They do not say which writes belong together, and WasAt is any one
// of the keys that got an equal value.
func (u *Undo) completeFormat3() {
	keys := u.Batch.Keys

	for i, key := range keys {
		key.Transaction = i

		switch isFollowed := i+1 < len(keys); {
		case u.Action == "keys.lease" && key.WasAt != nil:
			key.WasAt = key.Name
		case isFollowed && u.isFormat3Move(key, keys[i+1]):
			pairMove(key, keys[i+1])
		case u.Action == "keys.move" && key.Is != nil:
			key.IsMoved = true // its original is not known
		}
	}
}

// isFormat3Move reports whether two neighbours are a copy and its original. Writes that undo cannot revert are missing from
// a record, so their order alone does not show that.
func (u *Undo) isFormat3Move(copied, original *BatchKey) bool {
	if copied.Is == nil || original.Is != nil {
		return false
	}

	switch u.Action {
	case "keys.move": // it has replaced the target's name in each key
		return bytes.HasSuffix(copied.Name, bytes.TrimPrefix(original.Name, []byte(u.Target.Name)))
	case "undo.keys":
		hasSameBase := path.Base(string(copied.Name)) == path.Base(string(original.Name))
		hasSameValue := !copied.Is.Masked && bytes.Equal(copied.Is.Bytes(), original.Was.Bytes())
		isHolder := bytes.Equal(original.WasAt, copied.Name)
		return copied.Was == nil && (hasSameBase || hasSameValue || isHolder)
	default:
		return false
	}
}

func pairMove(copied, original *BatchKey) {
	copied.IsMoved = true
	copied.From = original.Name
	copied.FromRevision = original.WasRevision

	if original.WasAt != nil {
		original.WasAt = copied.Name
	}
}
