package stored

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fathom/backup/snapfile"
	"fathom/cluster/discover"
	"fathom/internal/figure"
	"fathom/internal/private"
	"fathom/watchers/encoded"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/snapdate"
)

// FileOptions say how a file is opened.
type FileOptions struct {
	Prefix   string // the API server's --etcd-prefix; found if empty
	WorkDir  string // for a copy; the folder for temporary files if empty
	InPlace  bool   // read a running member's database without a copy; reads fail if it is written meanwhile
	Keys     *Keys
	Stdin    io.Reader               // for the path "-"; nil if that cannot be read
	Progress func(done, total int64) // may be nil

	DataDir   string            // of the running etcd, for its WAL; if empty, this node's is looked for
	BackupDir string            // has snapshots from which the WAL can be replayed; may be empty
	Doing     func(step string) // told how far the WAL has been read, and "" at the end; may be nil
}

func (o FileOptions) report(step string) {
	if o.Doing != nil {
		o.Doing(step)
	}
}

// fileStore reads a database file through an index of its keys. It neither maps nor locks the file.
type fileStore struct {
	name              string
	file              *os.File    // nil for an export
	records           io.ReaderAt // what [record.at] refers to
	keys              []history   // sorted
	root              string      // see [store.prefix]; a guess if noObjects is set
	noObjects         error       // see [capabilities]
	newest, compacted int64
	size              int64 // in bytes
}

// history is the revisions of a key, the newest first.
type history struct {
	key      string
	versions []record
}

// at returns the key's record at a revision, if the key existed then.
func (h history) at(revision int64) (record, bool) {
	for _, rec := range h.versions {
		if rec.revision <= revision {
			return rec, !rec.deleted
		}
	}

	return record{}, false
}

// Fields of an mvccpb.KeyValue.
const (
	keyField   = 1
	valueField = 5
)

// record is where an mvccpb.KeyValue is in the file.
type record struct {
	revision, at int64
	size, sum    uint32
	deleted      bool
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	scratchPrefix = "fathom-source-"
	copyAttempts  = 5
)

// OfFile returns the objects in a snapshot, compressed or not, in a member's database, or in its data folder. Close it afterwards.
// For one without objects, the error wraps [ErrNoCluster].
func OfFile(ctx context.Context, path string, o FileOptions) (*Origin, error) {
	origin, err := ofDatabase(ctx, path, o)
	if err != nil {
		return nil, err
	}
	if origin.LacksObjects() != nil {
		origin.Close()
		return nil, fmt.Errorf("%s: %w", path, ErrNoCluster)
	}

	return origin, nil
}

// ofDatabase is like [OfFile], but accepts the database of any etcd.
func ofDatabase(ctx context.Context, path string, o FileOptions) (*Origin, error) {
	s, err := openFileStore(ctx, path, o)
	if err != nil {
		return nil, err
	}

	origin := newOrigin(s.name, s, o.Keys)
	if info, err := os.Stat(DatabaseAt(path)); err == nil {
		origin.Date = snapdate.Of(ctx, s.file, info.ModTime(), o.Keys.Decrypt)
	}
	origin.Saved = cmp.Or(origin.Date.Data, origin.Date.File) // the objects' ages count from their own clock
	origin.keepHistory(o, func() (string, error) {
		if DatabaseAt(path) == path {
			return "", nil
		}
		return path, nil
	})

	return origin, nil
}

func openFileStore(ctx context.Context, path string, o FileOptions) (*fileStore, error) {
	s := &fileStore{name: filepath.Base(path)}
	if err := s.open(ctx, DatabaseAt(path), o); err != nil {
		s.close()
		if !strings.Contains(err.Error(), path) {
			err = fmt.Errorf("%s: %w", path, err)
		}
		return nil, err
	}

	s.records = s.file
	if hasCluster := s.findPrefix(o.Prefix); !hasCluster {
		s.noObjects = fmt.Errorf("%s: %w", s.name, ErrNoCluster)
	}

	return s, nil
}

func (s *fileStore) capabilities() capabilities {
	return capabilities{
		parallelDecode: true, freedSecrets: s.freedSecrets, bounds: s.bounds, changes: s.changes,
		keys: keys.NewFileReader(s), database: s.file, noObjects: s.noObjects,
	}
}

func (s *fileStore) close() {
	if s.file != nil {
		_ = s.file.Close() // it was only read
	}
}

// DatabaseAt returns the database in a member's data folder, or else the path itself.
func DatabaseAt(path string) string {
	for _, within := range []string{"member/snap/db", "snap/db", "db"} {
		if info, err := os.Stat(filepath.Join(path, within)); err == nil && !info.IsDir() {
			return filepath.Join(path, within)
		}
	}
	return path
}

func (s *fileStore) open(ctx context.Context, path string, o FileOptions) (err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return errors.New("not an etcd data directory (no member/snap/db); specify a snapshot file")
	}
	if s.file, err = snapfile.Open(path); err != nil {
		return err
	}
	linked, _ := filepath.EvalSymlinks(path)
	packed, running := snapfile.Compression(path) != "", !o.InPlace && snapfile.InProgress(linked)
	if !packed && !running {
		var g errgroup.Group
		g.Go(func() error { return unlessNoSum(snapfile.Verify(ctx, path, o.Progress)) })
		err = s.index(ctx, s.file)
		return cmp.Or(g.Wait(), err)
	}
	dir := cmp.Or(o.WorkDir, os.TempDir())
	private.Sweep(dir, scratchPrefix)
	scratch, err := private.NewScratch(dir, scratchPrefix)
	if err != nil {
		return fmt.Errorf("creating a temporary directory: %w; choose another location with --work-dir", err)
	}
	original, to := s.file, filepath.Join(scratch.Dir, "db")
	defer original.Close()
	defer scratch.Remove() // an open file needs no name, and then nothing is left if fathom is killed
	if running {
		return s.copy(ctx, original, to)
	}
	if err = unlessNoSum(snapfile.Unpack(ctx, path, to, o.Progress)); err == nil {
		s.file, err = os.Open(to)
	}
	if err != nil {
		return err
	}
	return s.index(ctx, s.file)
}

// unlessNoSum accepts a member's own database, which has no checksum. Indexing it checks its pages.
func unlessNoSum(_ snapfile.Whole, err error) error {
	if errors.Is(err, snapfile.ErrNoSum) {
		return nil
	}
	return err
}

// copy indexes the database of a running member, and keeps the pages as they were read. The member reuses a page two commits after it has
// replaced it. It mostly replaces those with the newest revisions, which are read first. If it was faster, the pages do not fit together.
func (s *fileStore) copy(ctx context.Context, original *os.File, to string) (err error) {
	h, err := snapfile.ReadHeader(original)
	if err != nil {
		return err
	}
	if room, err := snapfile.Free(filepath.Dir(to)); err == nil && room < h.Size {
		return fmt.Errorf("not enough space to copy the running member's database (%s needed, %s free). Choose a directory on another disk with --work-dir", figure.Bytes(h.Size), figure.Bytes(room))
	}
	if s.file, err = os.OpenFile(to, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return err
	}
	for range copyAttempts {
		if err = s.index(ctx, copier{original, s.file}); !errors.Is(err, snapfile.ErrDamaged) {
			return err
		}
	}
	return fmt.Errorf("cannot get a consistent copy (%w). The database may be changing too fast; save a snapshot instead", err)
}

// copier writes what is read from one file to the same place in another.
type copier struct{ from, to *os.File }

func (c copier) ReadAt(p []byte, at int64) (int, error) {
	n, err := c.from.ReadAt(p, at)
	if _, failed := c.to.WriteAt(p[:n], at); failed != nil {
		return 0, failed
	}
	return n, err
}

// index finds all revisions of all keys (etcd, server/storage/mvcc: the bucket "key" has a KeyValue for each
// revision, under 8 bytes of it, "_", 8 bytes of its place in the transaction, and "t" for a deletion).
func (s *fileStore) index(ctx context.Context, r io.ReaderAt) (err error) {
	const revisionSize = 17
	h, err := snapfile.ReadHeader(r)
	if err != nil {
		return err
	}
	s.keys, s.newest, s.compacted = nil, 0, 0
	s.size = h.Size
	err = snapfile.Bucket(ctx, r, h, "meta", func(x snapfile.Record) error {
		if strings.HasSuffix(string(x.Key), "CompactRev") && len(x.Value) >= revisionSize { // finished, or scheduled
			s.compacted = max(s.compacted, int64(binary.BigEndian.Uint64(x.Value)))
		}
		return nil
	})
	if err != nil {
		return err
	}
	places := map[string]int{}
	err = snapfile.Bucket(ctx, r, h, "key", func(x snapfile.Record) error {
		if len(x.Key) < revisionSize || x.Key[8] != '_' {
			return fmt.Errorf("%w: key %x is not a valid revision", snapfile.ErrDamaged, x.Key[:min(len(x.Key), revisionSize)])
		}
		key := encoded.BytesField(x.Value, keyField)
		rec := record{
			revision: int64(binary.BigEndian.Uint64(x.Key)),
			deleted:  len(x.Key) > revisionSize,
			at:       x.At,
			size:     uint32(len(x.Value)),
			sum:      crc32.Checksum(x.Value, castagnoli),
		}
		s.newest = max(s.newest, rec.revision)
		if len(key) == 0 { // etcdutl writes such a record to bump the revision
			return nil
		}
		i, ok := places[string(key)]
		if !ok {
			i, s.keys = len(s.keys), append(s.keys, history{key: string(key)})
			places[s.keys[i].key] = i
		}
		s.keys[i].versions = append(s.keys[i].versions, rec)
		return nil
	})
	slices.SortFunc(s.keys, func(a, b history) int { return strings.Compare(a.key, b.key) })
	s.newest = max(s.newest, s.compacted)
	return err
}

// findPrefix sets the root to a prefix with a kube-system namespace: the given one, or else the shortest. Without any,
// the root is the given or the default prefix, by which the key views still recognise objects.
func (s *fileStore) findPrefix(given string) (found bool) {
	wanted := strings.TrimSuffix(given, "/")
	s.root = cmp.Or(wanted, discover.DefaultPrefix)

	for _, h := range s.keys {
		prefix, ok := strings.CutSuffix(h.key, systemKey)
		switch {
		case !ok:
		case given != "" && prefix == wanted:
			s.root = prefix
			return true
		case !found || len(prefix) < len(s.root):
			s.root = prefix
			found = true
		}
	}

	return found
}

func (s *fileStore) prefix(context.Context) (string, error) { return s.root, s.noObjects }

// position returns the index of the first key that is not before key.
func (s *fileStore) position(key string) int {
	i, _ := slices.BinarySearchFunc(s.keys, key, func(h history, key string) int { return strings.Compare(h.key, key) })
	return i
}

func (s *fileStore) within(sp span) []history {
	from := s.position(sp.from)
	if sp.end == "\x00" { // etcd's open end
		return s.keys[from:]
	}

	return s.keys[from:max(from, s.position(sp.end))]
}

func (s *fileStore) each(ctx context.Context, sp span, do func(keyValue) error) (read, error) {
	got := read{revision: cmp.Or(sp.revision, s.newest)}
	if got.revision < s.compacted || got.revision > s.newest {
		return got, fmt.Errorf("%s does not have revision %d: available revisions are %d to %d", s.name, got.revision, max(s.compacted, 1), s.newest)
	}
	var buffer []byte
	n := int64(0)
	for _, h := range s.within(sp) {
		rec, exists := h.at(got.revision)
		if !exists {
			continue
		}
		if n++; sp.limit > 0 && n > sp.limit {
			got.remaining++
			continue
		}
		if !sp.keysOnly {
			if err := s.read(rec, &buffer); err != nil {
				return got, err
			}
		}
		if err := cmp.Or(ctx.Err(), do(keyValue{h.key, encoded.BytesField(buffer, valueField), rec.revision})); err != nil {
			return got, err
		}
	}
	return got, nil
}

// read reads a record into a buffer.
func (s *fileStore) read(rec record, buffer *[]byte) error {
	*buffer = slices.Grow((*buffer)[:0], int(rec.size))[:rec.size]
	if _, err := s.records.ReadAt(*buffer, rec.at); err != nil || crc32.Checksum(*buffer, castagnoli) != rec.sum {
		return fmt.Errorf("%s has changed since it was opened, or is no longer readable: open it again", s.name)
	}
	return nil
}

func (s *fileStore) versions(ctx context.Context, prefix string, do func(keyValue)) error {
	var buffer []byte
	for _, h := range s.within(below(prefix)) {
		for _, rec := range h.versions {
			if rec.deleted {
				continue
			}
			if err := cmp.Or(ctx.Err(), s.read(rec, &buffer)); err != nil {
				return err
			}
			do(keyValue{h.key, encoded.BytesField(buffer, valueField), rec.revision})
		}
	}
	return nil
}

func (s *fileStore) deletions(_ context.Context, prefix string) (all []keyValue, since int64, _ error) {
	for _, h := range s.within(below(prefix)) {
		for _, r := range h.versions {
			if r.deleted && r.revision > s.compacted {
				all = append(all, keyValue{key: h.key, revision: r.revision})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b keyValue) int { return cmp.Compare(a.revision, b.revision) })
	return all, s.compacted, nil
}
