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
	"slices"
	"strings"
	"syscall"
	"time"

	"fathom/watchers/versions/segments"
)

const (
	// manifestName marks a directory as a recording. The writer holds a lock on that file.
	manifestName = "fathom-recording.json"
	format       = 1
)

var suffixes = []string{"changes", "churn", "states"}

type manifest struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	// The limits are stored, so that a writer without them deletes nothing that the last one would have kept.
	MaxSize       int64 `json:"maxSize"`
	MaxAgeSeconds int64 `json:"maxAgeSeconds"`
}

// The limits of a new recording.
const (
	defaultSize = 1e9
	defaultAge  = 7 * 24 * time.Hour
)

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

// IsPart reports whether a file belongs to the recording in its directory.
func IsPart(path string) bool {
	isOwn := filepath.Base(path) == manifestName || slices.Contains(suffixes, strings.TrimPrefix(filepath.Ext(path), "."))
	return isOwn && IsRecording(filepath.Dir(path))
}

// ClusterOf returns the cluster that a directory's recording belongs to, or "".
func ClusterOf(dir string) string {
	m, _ := readManifest(dir, "")
	return m.Cluster
}

// readManifest checks the cluster, unless that is empty.
func readManifest(dir, cluster string) (m manifest, _ error) {
	file, err := os.Open(filepath.Join(dir, manifestName))
	if err != nil {
		return m, err
	}
	defer file.Close()

	switch err := json.NewDecoder(io.LimitReader(file, 1<<20)).Decode(&m); {
	case m.Format > format:
		return m, fmt.Errorf("the recording has format %d, from a newer fathom: upgrade fathom", m.Format)
	case err != nil || m.Format < 1 || m.Cluster == "":
		return m, fmt.Errorf("%s is corrupt: restore it from a copy, or use another directory", manifestName)
	case cluster != "" && m.Cluster != cluster:
		return m, fmt.Errorf("the recording is of another cluster; use another directory (its UID is %s, not %s)", m.Cluster, cluster)
	default:
		return m, nil
	}
}

// OpenRecording opens a recording for reading, also while it is written. Unless cluster is empty, it must be that cluster's.
func OpenRecording(dir, cluster string) (*Store, error) {
	m, err := readManifest(dir, cluster)
	if err != nil {
		return nil, err
	}

	store, err := openLogs(dir, m)
	if err == nil {
		store.fail(errReadOnly)
	}
	return store, err
}

// Record opens a cluster's recording for writing, and creates it if necessary. A size or an age of 0 keeps the recording's own.
func Record(dir, cluster string, limits Limits) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	file, err := os.OpenFile(filepath.Join(dir, manifestName), os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}

	var store *Store
	m, err := claim(file, cluster, limits)
	if err == nil {
		store, err = openLogs(dir, m)
	}
	if err != nil {
		_ = file.Close() // that releases the lock
		return nil, err
	}

	store.lock = file
	store.writer.masker = newMasker()
	return store, nil
}

// claim locks a manifest, which may be empty, and brings it up to date.
func claim(file *os.File, cluster string, limits Limits) (m manifest, _ error) {
	err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return m, ErrLocked
	}
	if err != nil {
		return m, fmt.Errorf("locking %s: %w", file.Name(), err)
	}

	info, err := file.Stat()
	if err == nil && info.Size() > 0 {
		m, err = readManifest(filepath.Dir(file.Name()), cluster)
	}
	if err != nil {
		return m, err
	}

	m.Format, m.Cluster = format, cluster
	m.MaxSize = cmp.Or(limits.Size, m.MaxSize, defaultSize)
	m.MaxAgeSeconds = cmp.Or(int64(limits.Age.Seconds()), m.MaxAgeSeconds, int64(defaultAge.Seconds()))

	// It is overwritten in one write of the same length or more, because replacing the file would lose the lock.
	content, _ := json.Marshal(m) // numbers and a text
	_, err = file.WriteAt(fmt.Appendf(nil, "%-*s\n", max(info.Size()-1, 0), content), 0)

	return m, cmp.Or(err, file.Sync())
}

func openLogs(dir string, m manifest) (*Store, error) {
	var logs [3]*segments.Log
	var failed error
	for i, suffix := range suffixes {
		log, err := segments.OpenLog(dir, suffix, m.Cluster)
		logs[i], failed = log, cmp.Or(failed, err)
	}

	absolute, _ := filepath.Abs(dir) // only so that "." has a name
	store := newStore("recording "+filepath.Base(absolute), Limits{Size: m.MaxSize, Age: time.Duration(m.MaxAgeSeconds) * time.Second}, logs)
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

// IsWriter reports whether a recording was opened for writing.
func (s *Store) IsWriter() bool { return s.lock != nil }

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
