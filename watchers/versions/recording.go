package versions

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"fathom/watchers/versions/segments"
)

const (
	// manifestName marks a directory as a recording. The writer holds a lock on that file.
	manifestName = "fathom-recording.json"
	format       = 1
)

type manifest struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
}

var (
	// ErrLocked means that another process writes the recording.
	ErrLocked = errors.New("another fathom is recording there")
	// ErrTooSmall means that not even the names of all objects fit a store's size.
	ErrTooSmall = errors.New("the size limit is too small for this many objects")

	errReadOnly = errors.New("the recording is open for reading")
)

// IsRecording reports whether a path is a recording's directory.
func IsRecording(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, manifestName))
	return err == nil
}

// OpenRecording opens a recording for reading, also while it is written. Unless cluster is empty, it must be that cluster's.
func OpenRecording(dir, cluster string) (*Store, error) {
	file, err := os.Open(filepath.Join(dir, manifestName))
	if err != nil {
		return nil, err
	}
	defer file.Close()

	store, err := openLogs(dir, file, cluster, Limits{})
	if err == nil {
		store.fail(errReadOnly)
	}
	return store, err
}

// Record opens a cluster's recording for writing, and creates it if necessary.
func Record(dir, cluster string, limits Limits) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	file, err := os.OpenFile(filepath.Join(dir, manifestName), os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}

	var store *Store
	if err = lockAndCreate(file, cluster); err == nil {
		store, err = openLogs(dir, file, cluster, limits)
	}
	if err != nil {
		_ = file.Close() // that releases the lock
		return nil, err
	}

	store.lock = file
	store.writer.masker = newMasker()
	return store, nil
}

func lockAndCreate(file *os.File, cluster string) error {
	err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	if err != nil {
		return fmt.Errorf("locking %s: %w", file.Name(), err)
	}

	if info, err := file.Stat(); err != nil || info.Size() > 0 {
		return err
	}

	content, _ := json.Marshal(manifest{Format: format, Cluster: cluster}) // a number and a text
	_, err = file.WriteAt(append(content, '\n'), 0)

	return cmp.Or(err, file.Sync())
}

func openLogs(dir string, manifestFile *os.File, cluster string, limits Limits) (*Store, error) {
	var m manifest

	switch err := json.NewDecoder(io.LimitReader(manifestFile, 1<<20)).Decode(&m); {
	case m.Format > format:
		return nil, fmt.Errorf("the recording has format %d, from a newer fathom: upgrade fathom", m.Format)
	case err != nil || m.Format < 1 || m.Cluster == "":
		return nil, fmt.Errorf("%s is corrupt: restore it from a copy, or use another directory", manifestName)
	case cluster != "" && m.Cluster != cluster:
		return nil, fmt.Errorf("the recording is of another cluster (UID %s, not %s): use another directory", m.Cluster, cluster)
	}

	var logs [3]*segments.Log
	var failed error
	for i, suffix := range []string{"changes", "churn", "states"} {
		log, err := segments.OpenLog(dir, suffix, m.Cluster)
		logs[i], failed = log, cmp.Or(failed, err)
	}

	absolute, _ := filepath.Abs(dir) // only so that "." has a name
	store := newStore("recording "+filepath.Base(absolute), limits, logs)
	store.Cluster = m.Cluster

	if failed != nil {
		store.Close()
		return nil, failed
	}
	return store, nil
}

// checkLock notices a directory that was deleted, in which writes to open files would still succeed.
func (s *Store) checkLock() error {
	if s.lock == nil {
		return nil
	}

	if _, err := os.Stat(s.lock.Name()); errors.Is(err, fs.ErrNotExist) {
		return errors.New("the recording was deleted or moved")
	}
	return nil
}

// Refresh finds what the writer of a recording that was opened for reading has added.
func (s *Store) Refresh() error {
	return cmp.Or(s.changes.Refresh(), s.churn.Refresh(), s.states.Refresh())
}

// Release lets another process write the recording. This one can still read it. Call [Store.Flush] first.
func (s *Store) Release() {
	s.writing.Lock()
	defer s.writing.Unlock()

	s.fail(errReadOnly)
	if s.lock != nil {
		_ = s.lock.Close() // it was synced when it was written
	}
}

// Close releases the recording, and closes its files.
func (s *Store) Close() {
	s.Release()

	for _, l := range s.lanes() {
		l.Close()
	}
}
