package journal

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"fathom/internal/private"
)

// What is needed to take changes back is kept in one file for each, beside the journal. Its records are too small for it.

// maxKept is the size of a record in bytes. etcd's limit for an object is 1.5 MiB.
const maxKept = 4 << 20

func (j *Journal) keptIn() string { return filepath.Join(filepath.Dir(j.path), "undo") }

func (j *Journal) keptAt(auditID string) string {
	return filepath.Join(j.keptIn(), filepath.Base(auditID)+".json")
}

// Keep stores what is needed to take back the change with this audit ID. data must not contain secrets. It removes no
// other record; see [Journal.ExcessRecords].
func (j *Journal) Keep(auditID string, data []byte) error {
	if j.none != nil {
		return j.none
	}
	if len(data) > maxKept {
		return fmt.Errorf("the undo record is too large (%d bytes)", len(data))
	}
	return private.Write(j.keptAt(auditID), data)
}

// CanKeep finds out whether [Journal.Keep] can write a small record now.
func (j *Journal) CanKeep() error {
	if j.none != nil {
		return j.none
	}

	probe := filepath.Join(j.keptIn(), "probe")
	if err := private.Write(probe, make([]byte, 1024)); err != nil {
		return err
	}

	_ = private.Remove(probe) // another fathom may have removed it
	return nil
}

// Keeps returns the audit IDs of the changes for which this is stored.
func (j *Journal) Keeps() map[string]bool {
	names, _ := private.List(j.keptIn()) // if it cannot be read, nothing can be taken back
	all := make(map[string]bool, len(names))
	for _, name := range names {
		all[strings.TrimSuffix(name, ".json")] = true
	}
	return all
}

// Kept returns what is needed to take back a change. It returns an error that is fs.ErrNotExist if nothing is kept.
func (j *Journal) Kept(auditID string) ([]byte, error) {
	if j.none != nil {
		return nil, j.none
	}
	return private.ReadFormat(j.keptAt(auditID), maxKept, UndoFormat)
}

// Digests identify the secret values that a change has written, by field. They stay in memory: on disk, a hash would let
// a reader try passwords, and so would one whose key lies beside it.
type Digests map[string][sha256.Size]byte

// KeepDigests remembers the digests of a change until fathom exits. They must not be modified afterwards.
func (j *Journal) KeepDigests(auditID string, digests Digests) {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.digests == nil {
		j.digests = map[string]Digests{}
	}
	if delete(j.digests, auditID); len(digests) > 0 {
		j.digests[auditID] = digests
	}
}

// KeptDigests returns nil for a change that another process has made.
func (j *Journal) KeptDigests(auditID string) Digests {
	j.mu.Lock()
	defer j.mu.Unlock()

	return j.digests[auditID]
}
