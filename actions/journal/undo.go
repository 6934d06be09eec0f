package journal

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fathom/internal/private"
)

// What is needed to take changes back is kept in one file for each, beside the journal. Its records are too small for it.

// mostKept is the number of changes for which this is kept, and maxKept the size of each in bytes. etcd's limit for an
// object is 1.5 MiB.
const (
	mostKept = 500
	maxKept  = 4 << 20
)

func (j *Journal) keptIn() string { return filepath.Join(filepath.Dir(j.path), "undo") }

// Keep stores what is needed to take back the change with this audit ID. data must not contain secrets. The oldest are
// removed, unless a newer fathom has written them.
func (j *Journal) Keep(auditID string, data []byte) error {
	if j.none != nil {
		return j.none
	}
	if len(data) > maxKept {
		return fmt.Errorf("the undo record is too large (%d bytes)", len(data))
	}
	dir := j.keptIn()
	if err := private.Write(filepath.Join(dir, auditID+".json"), data); err != nil {
		return err
	}
	names, err := private.List(dir)
	if err != nil || len(names) <= mostKept {
		return nil // too many do no harm
	}
	age := func(name string) int64 {
		if st, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return st.ModTime().UnixNano()
		}
		return 0
	}
	slices.SortFunc(names, func(a, b string) int { return int(min(max(age(a)-age(b), -1), 1)) })
	for _, name := range names[:len(names)-mostKept] {
		if path := filepath.Join(dir, name); private.Newer(path, maxKept, UndoFormat) == nil {
			_ = private.Remove(path)
		}
	}
	return nil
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
	return private.ReadFormat(filepath.Join(j.keptIn(), filepath.Base(auditID)+".json"), maxKept, UndoFormat)
}
