// Package testsnapshot writes etcd snapshots without starting an etcd.
package testsnapshot

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// Write is one revision. An empty value deletes the key.
type Write struct{ Key, Value string }

// ConfigMap creates one in kube-system.
func ConfigMap(name string, created time.Time) Write {
	const object = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":%q,"namespace":"kube-system","creationTimestamp":%q}}`
	return Write{"/registry/configmaps/kube-system/" + name, fmt.Sprintf(object, name, created.Format(time.RFC3339))}
}

// Snapshot describes a file.
type Snapshot struct {
	Writes   []Write
	Revision int       // of the last write; by default, the first has revision 2
	PeerURL  string    // of the only member; may be empty
	Modified time.Time // of the file; by default, now
}

// Save writes the snapshot, with gzip if the path ends in .gz, and returns the path.
func (s Snapshot) Save(t testing.TB, path string) string {
	t.Helper()

	scratch := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(scratch, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	must(t, err)
	defer db.Close()
	must(t, db.Update(s.fill))

	var file bytes.Buffer
	must(t, db.View(func(tx *bolt.Tx) error {
		_, err := tx.WriteTo(&file)
		return err
	}))
	sum := sha256.Sum256(file.Bytes())
	data := append(file.Bytes(), sum[:]...)

	if filepath.Ext(path) == ".gz" {
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		_, err := z.Write(data)
		must(t, errors.Join(err, z.Close()))
		data = packed.Bytes()
	}

	must(t, os.WriteFile(path, data, 0o600))
	must(t, os.Chtimes(path, time.Time{}, s.Modified))
	return path
}

func (s Snapshot) fill(tx *bolt.Tx) error {
	keys, keysErr := tx.CreateBucket([]byte("key"))
	members, membersErr := tx.CreateBucket([]byte("members"))
	_, metaErr := tx.CreateBucket([]byte("meta"))
	if err := errors.Join(keysErr, membersErr, metaErr); err != nil {
		return err
	}

	first := max(2, s.Revision-len(s.Writes)+1)
	for i, write := range s.Writes {
		revision := first + i
		key := binary.BigEndian.AppendUint64(nil, uint64(revision))
		key = binary.BigEndian.AppendUint64(append(key, '_'), 0)
		if write.Value == "" {
			key = append(key, 't')
		}

		value, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(write.Key), Value: []byte(write.Value), ModRevision: int64(revision)})
		if err := errors.Join(err, keys.Put(key, value)); err != nil {
			return err
		}
	}

	if s.PeerURL == "" {
		return nil
	}
	return members.Put([]byte("1"), fmt.Appendf(nil, `{"id":1,"name":"a","peerURLs":[%q]}`, s.PeerURL))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
