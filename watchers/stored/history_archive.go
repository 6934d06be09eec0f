package stored

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"fathom/internal/private"
	"fathom/watchers/etcd/wal"
	"fathom/watchers/host"
)

// archive extends the history of a database, running or in a file, with the WAL beside it. It reads nothing until it is asked.
//
// database is the origin that owns the archive. withWAL is a copy of it whose store, a [pastStore], turns to the archive's
// current index for compacted revisions. An index that has been replaced is not closed, because reads may be under way:
// the garbage collector closes its files.
type archive struct {
	database *Origin
	withWAL  *Origin
	options  FileOptions
	// findDir returns the member's data directory, or "" if none is known.
	findDir func() (string, error)

	index  atomic.Pointer[walIndex]
	loaded atomic.Pointer[History]

	loading chan struct{} // a semaphore
}

// keepHistory gives an origin its archive.
func (o *Origin) keepHistory(options FileOptions, findDir func() (string, error)) {
	a := &archive{database: o, options: options, findDir: findDir, loading: make(chan struct{}, 1)}
	o.archive = a

	withWAL := *o
	withWAL.store = &pastStore{store: o.store, archive: a}
	withWAL.can = withWAL.store.capabilities()
	a.withWAL = &withWAL
}

func (a *archive) loadedHistory() *History {
	if a == nil {
		return nil
	}

	return a.loaded.Load()
}

func (a *archive) history(ctx context.Context) (*History, error) {
	index, err := a.refresh(ctx)
	if err != nil {
		return nil, err
	}

	compacted, newest, err := a.database.can.bounds(ctx)
	if err != nil {
		return nil, err
	}

	history := a.describe(ctx, index, compacted, newest)
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	a.loaded.Store(history)
	return history, nil
}

// refresh reads the WAL, unless the database has not been compacted since the last time.
func (a *archive) refresh(ctx context.Context) (*walIndex, error) {
	release, err := acquire(ctx, a.loading)
	if err != nil {
		return nil, err
	}
	defer release()

	was := a.index.Load()
	index, err := a.readIndex(ctx, was)
	if errors.Is(err, errCompacted) { // meanwhile
		index, err = a.readIndex(ctx, was)
	}
	if err != nil || index == was {
		return index, err
	}

	if index.history == nil && was != nil && was.history != nil {
		index.close()
		index = was.outlasting(index)
	}

	a.index.Store(index)
	return index, nil
}

// outlasting returns what is left of an index when the WAL cannot be read again, as when it is a copy that has fallen behind.
func (x *walIndex) outlasting(failed *walIndex) *walIndex {
	kept := *x
	kept.compacted, kept.notes, kept.retry = failed.compacted, failed.notes, failed.retry

	if x.base != nil && x.snapshot == nil { // etcd has compacted the values that the WAL lacks
		kept.history = &wal.History{From: kept.compacted, To: kept.compacted, ExactFrom: kept.compacted}
	}
	return &kept
}

func (a *archive) readIndex(ctx context.Context, was *walIndex) (*walIndex, error) {
	compacted, _, err := a.database.can.bounds(ctx)
	if err != nil || was != nil && was.compacted == compacted && !was.retry {
		return was, err
	}

	index := &walIndex{compacted: compacted}
	dir, err := a.findDir()
	if err == nil && dir != "" && compacted > 0 { // otherwise the database has everything
		err = index.read(ctx, a, walDirOf(dir))
	}

	switch {
	case err == nil:
		return index, nil
	case ctx.Err() != nil || errors.Is(err, errCompacted):
		index.close()
		return nil, errors.Join(ctx.Err(), err)
	case errors.Is(err, fs.ErrPermission):
		index.note("The WAL was not read: %v. Run fathom with sudo.", err)
	default:
		index.note("The WAL was not read: %v.", err)
		index.retry = errors.Is(err, errNoCheckpoint)
	}

	return index, nil
}

func (a *archive) close() {
	if a == nil {
		return
	}

	a.loading <- struct{}{}
	defer func() { <-a.loading }()

	a.index.Load().close()
}

// walDirOf returns where the WAL of a data directory, or of its member directory, is.
func walDirOf(dataDir string) string {
	for _, within := range []string{"member/wal", "wal"} {
		if _, err := os.Stat(filepath.Join(dataDir, within)); !errors.Is(err, fs.ErrNotExist) {
			return filepath.Join(dataDir, within)
		}
	}

	return dataDir // etcd's --wal-dir
}

// findDataDir returns the data directory of the cluster's etcd: the one that the user has named, or that of this node.
func (ch *Chooser) findDataDir() (string, error) {
	if named := ch.files.DataDir; named != "" {
		dir, err := private.Path(named)
		if err != nil {
			return "", fmt.Errorf("--etcd-data-dir: %w", err)
		}
		return dir, nil
	}

	if ch.cluster.Options().Etcd.Disabled {
		return "", nil
	}

	if node := host.Find(ch.cluster); node != nil && node.Serves() {
		return node.EtcdDataDir(), nil
	}
	return "", nil
}

// reportWAL shows how far the WAL has been read through [Chooser.Opening].
func (ch *Chooser) reportWAL(doing string) {
	if doing == "" {
		ch.opening.Store(nil)
		return
	}

	ch.opening.Store(&doing)
}
