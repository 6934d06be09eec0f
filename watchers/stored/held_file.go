package stored

import (
	"context"
	"sync"

	"fathom/internal/run"
)

// heldFile is an open file that several saved states share, so that a step in time need not read it again.
type heldFile struct {
	origin *Origin
	typed  string // its path, as the user wrote it

	mu      sync.Mutex
	holders int
	closed  bool
}

// holdFor keeps the file open until owner ends. The last holder closes it. A nil file needs no holding.
func (f *heldFile) holdFor(owner *run.Group) error {
	if f == nil {
		return nil
	}

	f.mu.Lock()
	closed := f.closed
	f.holders++
	f.mu.Unlock()

	releaseAtEnd := func(ctx context.Context) {
		<-ctx.Done()
		f.release()
	}
	if closed || !owner.Go("an open snapshot", releaseAtEnd) {
		f.release()
		return context.Canceled
	}

	return nil
}

func (f *heldFile) release() {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.holders--
	if f.holders == 0 && !f.closed {
		f.closed = true
		f.origin.Close()
	}
}
