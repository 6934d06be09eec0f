package keys

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/tree"
	"fathom/views"
	"fathom/views/detail"
	etcdviews "fathom/views/etcd"
	"fathom/views/filter"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// Do implements Pane.
func (p *keyTree) Do(in keymap.Intent) tea.Cmd {
	if p.linked != nil && views.Move(p.linked.value, in) {
		return nil
	}
	if views.Move(p.tree, in) || p.mark(in) {
		return p.rowChosen()
	}
	if in == keymap.Enter {
		return p.enterHere(true)
	}
	return nil
}

// enterHere opens the selected node. If through is false, it does not open values and does not close prefixes.
func (p *keyTree) enterHere(through bool) tea.Cmd {
	if p.linked != nil {
		return etcdviews.OpenKey("value", p.linked.object.Key)
	}
	id, kind, _ := p.tree.Cursor()
	return p.enter(id, kind, through)
}

func (p *keyTree) collapseHere() tea.Cmd {
	if p.linked != nil {
		p.unlink()
		return nil
	}
	id, kind, _ := p.tree.Cursor()
	p.collapse(id, kind)
	if now, _, _ := p.tree.Cursor(); now != id {
		return p.rowChosen()
	}
	return p.look()
}

// search looks for the filter in all keys, also those that were not loaded. Without one, it asks what to look for.
func (p *keyTree) search() tea.Cmd {
	query := p.Expr.String()
	if query == "" || p.Expr.Not || filter.HasOption(query) {
		return prompt("search " + quoteKey(p.here()) + " ")
	}

	if p.Expr.Substr == "" || strings.HasPrefix(query, codec.Separator) { // a search takes that for a prefix
		query = "~ (?i)" + query
	}
	return views.Open(pane.Ref{View: "search", Filter: strings.TrimSpace(quoteKey(p.scope()) + " " + query)})
}

// Write starts an action on the key; see act in package views.
func (p *keyTree) Write(a actions.Action) tea.Cmd {
	isOnUnmarkedKey := len(p.marks.ids) == 0 && p.leaf().Key != ""
	isOneKey := p.linked != nil || isOnUnmarkedKey
	if a.ID == etcdactions.IDDeleteKey && !isOneKey {
		return p.batches().ifWritable(batches.deleteSelection)
	}
	if gone := p.Gone(); gone != "" && a.ID != etcdactions.IDPutKey {
		return views.Toast(gone, true)
	}

	return writeKey(p.env, a, p.keys, p.leaf().Key, p.here(), "")
}

// OtherSide implements sided.
func (p *keyTree) OtherSide() tea.Cmd { return objectUnder(p.env, p.keys, p.leaf().Key) }

// CrossCheck implements sided.
func (p *keyTree) CrossCheck() tea.Cmd {
	if p.leaf().Key == "" {
		return views.Toast(onPrefix, true)
	}
	return p.env.CrossCheck(pane.Object{Key: p.leaf().Key})
}

// here returns the selected prefix, or the one that contains the selected key. A new key begins with it.
func (p *keyTree) here() string {
	if c, ok := p.node(); ok {
		return c.Key[:strings.LastIndex(c.Key, codec.Separator)+1]
	}
	id, _, _ := p.tree.Cursor()
	return p.prefixOf(id)
}

// prefixOf returns the prefix of a node.
func (p *keyTree) prefixOf(id string) string {
	if id == tree.Root {
		return p.base
	}
	return strings.TrimPrefix(id, "p")
}

// quoteKey quotes a key for use in a command.
func quoteKey(key string) string {
	if q := strconv.Quote(key); q != `"`+key+`"` || strings.ContainsAny(key, " ") || strings.Contains(key, "..") {
		return q
	}
	return key
}

// Acted implements Acted. It reads again what was written.
func (p *keyTree) Acted(outs []actions.Outcome) tea.Cmd {
	if !touched(outs, "") {
		return nil
	}

	p.tree.Move(0) // the watch may have removed the row already
	p.actedOn, _, _ = p.tree.Cursor()
	return catchUp(p.env, p, p.keys.CatchUp, p.Refresh)
}

// touched reports whether a key has or may have been changed. The empty key means any.
func touched(outs []actions.Outcome, key string) bool {
	return slices.ContainsFunc(outs, func(o actions.Outcome) bool {
		return o.AuditID != "" && (o.Target.Kind == "Key" && (key == "" || o.Target.Name == key) || o.Target.Kind == "Lease")
	})
}

// enter opens the selected node: a prefix, a value, the next page, or a retry after an error.
func (p *keyTree) enter(id string, kind tree.Kind, through bool) tea.Cmd {
	c, isNode := p.nodes[id]
	if kind != tree.IsNode { // the row belongs to the children of id
		return p.fetchOn(id, kind)
	}
	switch {
	case c.Leaf && through:
		return etcdviews.OpenKey("value", c.Key)
	case c.Leaf || !isNode:
		return nil
	case p.tree.Open(id) && through:
		p.collapse(id, kind)
		return p.look()
	case p.tree.Open(id):
		p.tree.Move(1)
		return p.rowChosen()
	}
	p.open[c.Key] = true
	p.live.applied = nil // a level that was open before has events to catch up on
	if p.tree.Expand(id) {
		return p.read(c.Key, "")
	}
	return nil
}

// node returns the selected key or prefix.
func (p *keyTree) node() (keys.Child, bool) {
	if p.linked != nil {
		return keys.Child{Key: p.linked.object.Key, Leaf: true}, true
	}
	id, kind, _ := p.tree.Cursor()
	c, ok := p.nodes[id]
	return c, ok && kind == tree.IsNode
}

func (p *keyTree) watch() tea.Cmd {
	if c, ok := p.node(); ok {
		return etcdviews.OpenWatch(p.keys, c.Key)
	}
	return nil
}

// History opens the history of the selected key.
func (p *keyTree) History() tea.Cmd {
	switch c, ok := p.node(); {
	case !ok:
		return nil
	case c.Leaf:
		return etcdviews.OpenKey("history", c.Key)
	}
	return views.Toast("a prefix has no history: select a key, or press w to watch the prefix", true)
}

// fetchOn reads the next children of a node.
func (p *keyTree) fetchOn(id string, kind tree.Kind) tea.Cmd {
	prefix, after := p.prefixOf(id), ""
	if l := p.levels[prefix]; l != nil && len(l.Children) > 0 && l.More {
		after = l.Children[len(l.Children)-1].Key
	}
	if kind == tree.IsMore && p.tree.More(id) || kind == tree.IsFailed && p.tree.Expand(id) {
		return p.read(prefix, after)
	}
	return nil
}

// collapse closes the selected node or, if it is not open, goes to its parent.
func (p *keyTree) collapse(id string, kind tree.Kind) {
	if kind == tree.IsNode && p.tree.Collapse(id) {
		delete(p.open, p.nodes[id].Key)
		p.leaveLevels(p.nodes[id].Key)
		return
	}
	if kind != tree.IsNode && id != tree.Root {
		p.tree.MoveTo(id)
		return
	}
	if parent, ok := p.tree.Parent(id); ok && parent != tree.Root {
		p.tree.MoveTo(parent)
	}
}

// Click implements Clicker. It selects a row, or opens it if it is already selected.
func (p *keyTree) Click(_, y int) tea.Cmd {
	id, kind, ok := p.tree.RowAt(y)
	cur, on, _ := p.tree.Cursor()
	switch {
	case !ok || p.linked != nil:
		return nil
	case kind == tree.IsNode && (cur != id || on != kind):
		p.tree.MoveTo(id)
		return p.rowChosen()
	}
	return p.enter(id, kind, true)
}

// Wheel implements pane.Wheeler.
func (p *keyTree) Wheel(lines int) tea.Cmd {
	if p.linked != nil {
		p.linked.value.Move(lines)
		return nil
	}
	p.tree.Move(lines)
	return p.rowChosen()
}

// rowChosen follows a move of the cursor, or a change of the marks, that the user has asked for.
func (p *keyTree) rowChosen() tea.Cmd {
	p.marks.isLost = false
	return p.look()
}

// look reads the selected value, if there is space for it.
func (p *keyTree) look() tea.Cmd {
	key := p.leaf().Key
	read := p.preview.Look(p.env, p, key, func(ctx context.Context) ([]string, error) {
		page, kv, err := readValue(ctx, p.env, p.keys, key, 0, "", "press Enter, then x to reveal")
		p.previewedKey.Store(&kv)
		p.previewMayChange.Store(kv.Lease != 0 || err != nil)
		if errors.Is(err, keys.ErrNoKey) {
			err = errors.New("the key no longer exists")
		}
		return strings.Split(strings.TrimRight(page.Text, "\n"), "\n"), err
	})

	if read != nil {
		p.live.previewed = p.env.Now()
	}
	return read
}

// leaf returns the selected key. Its name is empty if no key is selected.
func (p *keyTree) leaf() keys.Child {
	if c, ok := p.node(); ok && c.Leaf {
		return c
	}
	return keys.Child{}
}

// Draw implements Pane.
func (p *keyTree) Draw(a draw.Area, focused bool) {
	if p.linked != nil {
		p.drawLinked(a, focused)
		return
	}
	p.preview.Wanted = a.W() >= detail.Wide && p.levels[p.base] != nil // an error gets the whole width
	if !p.preview.Wanted {
		p.tree.Draw(a, focused)
		return
	}
	w := a.W() * 2 / 5
	p.tree.Draw(a.Sub(draw.Rect{W: w, H: a.H()}), focused)
	for y := range a.H() {
		a.Glyph(w, y, theme.Border, p.env.Theme.Glyphs().Vertical)
	}
	right := a.Sub(draw.Rect{X: w + 2, W: a.W() - w - 3, H: a.H()})
	if key := p.leaf().Key; key != "" && key == p.preview.ID {
		p.preview.View.Draw(right, false)
		return
	}
	p.drawAbout(right)
}

// drawAbout describes the selected node if there is no value to show.
func (p *keyTree) drawAbout(a draw.Area) {
	c, ok := p.node()
	if !ok {
		return
	}
	a.Text(0, 0, theme.Key, safe.Bounded(c.Key, max(a.W(), 1)))
	if c.Leaf {
		what := safe.Lit("Enter shows the value")
		if p.preview.Reading {
			what = safe.Lit("reading…")
		}
		a.Text(0, 1, theme.Dim, what)
		return
	}
	a.Text(0, 1, theme.Default, safe.String(figure.Plural(int(c.Count), "key")))
	a.Text(0, 2, theme.Dim, p.source.describe())
}

// Print implements Printer. It prints the children of the prefix.
func (p *keyTree) Print(bool) (views.Printed, bool, error) {
	if p.err != nil {
		return views.Printed{}, false, p.err
	}
	l := p.levels[p.base]
	if l == nil {
		return views.Printed{}, false, nil
	}
	out := views.Printed{Titles: []string{"NAME", "KEYS", "KEY"}, Keys: []string{"name", "key", "count", "leaf", "keyBase64"}}
	for _, c := range l.Children {
		if !p.passes(c) {
			continue
		}
		count, name := "-", c.Name
		if !c.Leaf {
			count, name = fmt.Sprint(c.Count), name+codec.Separator
		}
		out.Rows = append(out.Rows, []string{name, count, c.Key})
		out.Values = append(out.Values, []any{c.Name, c.Key, c.Count, c.Leaf, []byte(c.Key)})
	}
	return out, true, nil
}
