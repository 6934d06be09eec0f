package stored

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// reopenAfter limits how often the database of a running member is copied.
const reopenAfter = time.Minute

// dataDirSource is a member's data directory as the history of a cluster whose etcd cannot be read. An origin that has been
// replaced is not closed, because panes may still show it: the garbage collector closes its files.
type dataDirSource struct {
	current atomic.Pointer[Origin]
	loaded  atomic.Pointer[History]

	mu     sync.Mutex
	opened time.Time
}

func (d *dataDirSource) close() {
	if current := d.current.Load(); current != nil {
		current.Close()
	}
}

// dataDirHistory returns nil and no error if no data directory is known.
func (ch *Chooser) dataDirHistory(ctx context.Context) (*History, error) {
	dir, err := ch.findDataDir()
	switch {
	case dir == "" || err != nil:
		return nil, err
	case ch.impersonates():
		return nil, errors.New("it would bypass impersonation")
	}

	origin, err := ch.openDataDir(ctx, dir)
	if err != nil {
		return nil, err
	}

	history, err := origin.History(ctx)
	if err != nil {
		return nil, err
	}

	ending := *history
	ending.Ends = origin.Saved
	ending.Notes = append([]string{"The data directory was read up to about " + figure.Clock(origin.Saved) + "."}, history.Notes...)

	ch.dataDir.loaded.Store(&ending)
	return &ending, nil
}

func (ch *Chooser) openDataDir(ctx context.Context, dir string) (*Origin, error) {
	d := &ch.dataDir
	d.mu.Lock()
	defer d.mu.Unlock()

	info, err := os.Stat(DatabaseAt(dir))
	if err != nil {
		return nil, err
	}

	current := d.current.Load()
	if current != nil && (time.Since(d.opened) < reopenAfter || info.ModTime().Before(d.opened)) {
		return current, nil
	}

	opened := time.Now()
	origin, err := ch.readFile(ctx, dir, "the data directory")
	if err != nil {
		return nil, err
	}
	if err := ch.checkSameCluster(ctx, origin, dir); err != nil {
		origin.Close()
		return nil, err
	}

	d.opened = opened
	d.current.Store(origin)

	return origin, nil
}

// checkSameCluster accepts the node's own directory while the API server cannot say which cluster it is.
func (ch *Chooser) checkSameCluster(ctx context.Context, origin *Origin, dir string) error {
	known := ch.cluster.Recognize(ctx).Namespace()
	if known.UID == "" {
		if ch.files.DataDir == "" || ch.hub.API() == nil {
			return nil
		}
		return fmt.Errorf("cannot tell whether %s belongs to this cluster; open it with --source", dir)
	}

	uid, err := origin.namespaceUID(ctx, known.Name)
	if err != nil || uid != known.UID {
		return fmt.Errorf("%s belongs to another cluster; open it with --source", dir)
	}
	return nil
}

func (o *Origin) namespaceUID(ctx context.Context, name string) (string, error) {
	encoded, err := o.Get(ctx, kinds.Namespaces(), "", name)
	if err != nil {
		return "", err
	}

	namespace, err := watchers.Unstructured(encoded)
	if err != nil {
		return "", err
	}
	return string(namespace.GetUID()), nil
}
