package states

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views/detail"
	"fathom/views/document"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// beside is a list with a text about the selected row next to it, and a sentence below both.
type beside[R feed.Row] struct {
	*list.Pane
	text  detail.Text
	title string
	read  func(context.Context, R) ([]string, error)
	note  func() (string, theme.Style)
	whole bool // only the text is shown, and the keys move in it
}

func newBeside[R feed.Row](title string, text detail.Text) *beside[R] {
	p := &beside[R]{text: text, title: title}
	p.text.From = 160 // the rows need about 90 cells
	return p
}

// Close implements Pane.
func (p *beside[R]) Close() {
	p.text.Stop()
	p.Pane.Close()
}

// Follow implements Follower. It reads the text about the selected row.
func (p *beside[R]) Follow() tea.Cmd {
	r, ok := p.Row().(R)
	if again := p.Pane.Follow(); again != nil || !ok {
		return again
	}
	return p.text.Look(p.Env, p, r.ID(), func(ctx context.Context) ([]string, error) { return p.read(ctx, r) })
}

// Update implements Updater.
func (p *beside[R]) Update(msg any) tea.Cmd {
	if m, ok := msg.(detail.Read); ok {
		id, _ := p.Table.Cursor()
		p.text.Take(m, id)
		return nil
	}
	return p.Pane.Update(msg)
}

// Do implements Pane.
func (p *beside[R]) Do(in keymap.Intent) tea.Cmd {
	switch {
	case in == keymap.Enter && p.Row() != nil:
		p.whole = !p.whole
	case !p.whole || !document.Scroll(p.text.View, in):
		return p.Pane.Do(in)
	}
	return nil
}

// Stop implements Stopper.
func (p *beside[R]) Stop() (was bool) {
	was, p.whole = p.whole, false
	return was
}

// Draw implements Pane.
func (p *beside[R]) Draw(a draw.Area, focused bool) {
	id, _ := p.Table.Cursor()
	if p.whole && p.text.ID == id {
		p.text.View.Draw(document.Padded(a), focused)
		return
	}
	if note, style := p.note(); note != "" && p.Shown.Total > 0 {
		most := max(1, a.H()/5)
		n := min(len(draw.Wrap(note, a.W()-2)), most)
		list.Sentence(document.Padded(a), a.H()-n, most, style, note)
		a = a.Sub(draw.Rect{W: a.W(), H: a.H() - n})
	}
	rows, text, ok := p.text.Place(a, p.Shown.Len(), p.LinesNeeded(a.H()), 55)
	p.text.Wanted = p.text.Wanted || p.whole
	if p.DrawTable(a, rows, focused); ok {
		p.text.Draw(a, p.Env.Theme, rows, text, safe.String(p.title), id)
	}
}

// picked returns the marked rows, or else the selected one.
func (p *beside[R]) picked() []R {
	rows := list.Marked[R](p.Pane)
	if r, ok := p.Row().(R); ok && len(rows) == 0 {
		return []R{r}
	}
	return rows
}
