package keys

import (
	"context"
	"sync/atomic"

	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/document"
	etcdviews "fathom/views/etcd"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// changeNote is what the decoded value of a change says.
type changeNote struct {
	by             codec.Writer
	removed, added int           // number of lines; negative if unknown
	lines          [][]draw.Span // the diff; only for the selected change
}

// changeNotes decodes and compares the values of visible changes in its own goroutine.
type changeNotes struct {
	keys   *keys.Reader
	wanted chan onScreen // holds only the newest request
	made   atomic.Uint64 // number of notes
}

// onScreen says which changes need a note.
type onScreen struct {
	rows     []feed.Row
	selected *changeRow // the change whose diff is visible, or nil
}

// want sets what is on screen.
func (n *changeNotes) want(s onScreen) {
	select {
	case <-n.wanted: // remove the previous request
	default:
	}
	n.wanted <- s
}

func (n *changeNotes) run(ctx context.Context) {
	var s onScreen
	for {
		r, compare := s.next()
		if r == nil {
			select {
			case <-ctx.Done():
				return
			case s = <-n.wanted:
			}
			continue
		}
		note := n.make(ctx, &r.Event, compare)
		if ctx.Err() != nil { // it was cancelled
			return
		}
		r.note.Store(note)
		n.made.Add(1)
		select {
		case s = <-n.wanted:
		default:
		}
	}
}

// next returns a visible change that needs a note or a diff, the selected one first.
func (s *onScreen) next() (r *changeRow, compare bool) {
	if r := s.selected; r != nil && r.Gap == "" {
		if n := r.note.Load(); n == nil || n.lines == nil {
			return r, true
		}
	}
	for _, row := range s.rows {
		if r := row.(*changeRow); r.Gap == "" && r.note.Load() == nil {
			return r, false
		}
	}
	return nil, false
}

// make creates a note. It reads values that are no longer kept again, but only for the selected change.
func (n *changeNotes) make(ctx context.Context, e *keys.Event, compare bool) *changeNote {
	note := &changeNote{removed: -1, added: -1}
	var s etcdviews.States
	switch {
	case e.Kept:
		before := e.Prev
		if !e.Created && len(e.Prev) == 0 && e.Before < 0 {
			before, s.Note = e.Value, "The previous value has been compacted."
		}
		s.Diff = codec.Diff(e.Key, before, e.Value, codec.Options{Prefix: n.keys.Prefix(), Err: ctx.Err})
		if !e.Deleted { // nothing records who deleted a key
			note.by = codec.Summarize(e.Value).By
		}
	case compare:
		ctx, cancel := context.WithTimeout(ctx, views.ReadTimeout)
		defer cancel()
		var err error
		if s, err = etcdviews.ReadStates(ctx, n.keys, e.Key, e.Revision, 0); err != nil {
			note.lines = document.PaintDiff("# " + err.Error())
			return note
		}
	default:
		return note
	}
	if s.Note == "" {
		note.removed, note.added = s.Diff.Removed, s.Diff.Added
	}
	if compare {
		if note.lines = document.PaintDiff(s.Lines()...); len(note.lines) == 0 {
			note.lines = document.PaintDiff("# No differences.")
		}
	}
	return note
}
