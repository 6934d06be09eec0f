package document

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/diff/linediff"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// A document can follow what it shows: it is read again when that has changed, and the changed lines have a mark for a
// while. Beside the lines there is room for remarks.

const (
	liveEvery  = 500 * time.Millisecond // the shortest time between two reads
	liveRetry  = 5 * time.Second        // and after one that failed
	markedFor  = 15 * time.Second       // how long changed lines have a mark
	maxCompare = 1 << 18                // the length of the longest text whose changes are marked, in bytes
	besideMost = 34                     // the width of remarks
)

// live is what a document needs to follow its object.
type live struct {
	open    func() *feed.Feed // opens a list that contains only the object; nil if the document is read once
	feed    *feed.Feed        // while the document is shown
	reading bool
	at      time.Time // when the newest read began
	version string    // of the object when it was read
	seen    string    // the version in the list for which it was read again

	before  lines           // the text before the first change that is marked
	changed map[int]bool    // lines of the text that have changed since
	since   time.Time       // when the first one did
	shows   map[string]bool // see Toggle
	toggled bool            // the next text differs because of that
}

// Watch makes the document follow an object. open opens a list that contains only this object.
func (d *Document) Watch(open func() *feed.Feed) { d.live.open = open }

// Open implements Pane.
func (d *Document) Open() {
	if l := &d.live; l.open != nil && l.feed == nil {
		l.feed = l.open()
	}
}

func (l *live) close() {
	if l.feed != nil {
		l.feed.Close()
		l.feed = nil
	}
	l.reading = false
}

// Follow implements pane.Follower.
func (d *Document) Follow() tea.Cmd {
	l := &d.live
	if l.feed == nil || l.reading || d.At.IsZero() && d.err == nil {
		return nil
	}
	s, now := l.feed.Snapshot(), d.Env.Now()
	version, wait := versionIn(s), liveEvery
	failed := d.err != nil && !errors.Is(d.err, ErrDeleted)
	if failed {
		wait = liveRetry
	}
	if s.State.Phase != feed.Live || now.Sub(l.at) < wait || !failed && (version == l.version || version == l.seen) {
		return nil
	}
	l.seen = version
	return d.Refresh()
}

// versionIn returns the version of the only object in a list, or "-" if it is gone.
func versionIn(s *feed.Snapshot) string {
	if s.Len() > 0 {
		if m := kinds.MetaOf(s.Row(0)); m != nil {
			return m.ResourceVersion
		}
	}
	return "-"
}

// watched returns the state of the list that contains the object. ok is false if the document does not follow it, or may not.
func (d *Document) watched() (st feed.State, ok bool) {
	if d.live.feed == nil {
		return st, false
	}
	st = d.live.feed.Snapshot().State
	return st, st.Phase == feed.Live || st.Phase == feed.Stale
}

type showsKey struct{}

// Toggle shows or hides a part of the text, and reads it again.
func (d *Document) Toggle(part string) tea.Cmd {
	shows := map[string]bool{} // a read may still use the old ones
	maps.Copy(shows, d.live.shows)
	shows[part] = !shows[part]
	d.live.shows, d.live.toggled = shows, true
	return d.Refresh()
}

// Shows reports to a function that reads whether the user wants to see a part of the text.
func Shows(ctx context.Context, part string) bool {
	shows, _ := ctx.Value(showsKey{}).(map[string]bool)
	return shows[part]
}

// compared returns the text with which the next one is compared.
func (d *Document) compared() lines {
	if d.marked() {
		return d.live.before
	}
	return d.plain
}

// changedLines returns the numbers of the lines that are new in a text. The version changes with every other line.
func changedLines(before, after lines) map[int]bool {
	if before.text == "" || before.text == after.text || len(before.text)+len(after.text) > maxCompare {
		return nil
	}
	changed := map[int]bool{}
	for _, l := range linediff.Lines(strings.Join(before.each, "\n"), strings.Join(after.each, "\n")) {
		if l.Kind == linediff.Added && !strings.HasPrefix(l.Text, "  resourceVersion:") {
			changed[l.New-1] = true
		}
	}
	return changed
}

// drawBeside draws the marks of changed lines, and the remarks.
func (d *Document) drawBeside(a draw.Area, room int) func(line, y int) {
	marked, bar := d.marked(), d.Env.Theme.Glyphs().Bar
	return func(line, y int) {
		if marked && d.live.changed[line] {
			a.Glyph(0, y, theme.Info, bar[min(2, len(bar)-1)])
		}
		if room > 0 && line < len(d.beside) {
			a.TextAligned(a.W()-room-1, y, room, draw.Right, theme.Dim, safe.Bounded(d.beside[line], room))
		}
	}
}

// marked reports whether changed lines still have a mark.
func (d *Document) marked() bool {
	return len(d.live.changed) > 0 && d.Env.Now().Sub(d.live.since) < markedFor
}

// mark marks the changed lines. They keep their marks while others change.
func (l *live) mark(changed map[int]bool, before lines, marked bool, now time.Time) {
	switch {
	case l.toggled: // the text differs because other parts of it are shown
		l.changed, l.toggled = nil, false
	case len(changed) > 0 && !marked:
		l.changed, l.before, l.since = changed, before, now
	case marked:
		l.changed = changed
	}
}
