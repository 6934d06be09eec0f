// Package keys has the views of what etcd stores: the tree of keys, values and their differences, live changes, searches,
// the use of space, leases and users. It also starts the actions that write a key.
package keys

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/tree"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	etcdviews "fathom/views/etcd"
	"fathom/views/filter"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// keyTree shows the keys in etcd as a tree of prefixes. It reads a level when that is opened, and then follows its changes.
type keyTree struct {
	views.Filtered
	env  *views.Env
	keys *keys.Reader
	tree *tree.Tree
	base string // the prefix whose children are at the top
	// begins is what the user typed, if that does not end in a separator. If there are no keys below it, the tree shows those that begin
	// with it.
	begins string

	levels map[string]*level     // the children that were read, by prefix
	nodes  map[string]keys.Child // by their ID in the tree
	open   map[string]bool       // the open prefixes
	shown  int                   // number of nodes that pass the filter
	source origin
	at     time.Time // when the last level was read
	err    error     // of the base level
	gen    int       // incremented when everything is read again, so that answers to earlier reads are dropped
	todo   []string  // prefixes that still have to be read
	retry  views.Retry

	live  live
	marks marks

	actedOn string // the ID under the cursor at the user's last change, which may remove it

	previewMayChange atomic.Bool             // without an event: it has a lease, or was not read
	previewedKey     atomic.Pointer[keys.KV] // what the preview has read last, without the value
	preview          detail.Text             // the value of the selected key
	linked           *linkedKey              // nil while the tree is shown
}

func View() views.View {
	return views.View{
		Name: "keys", Aliases: []string{"key"}, Help: "etcd keys as a tree", Title: "etcd keys", Arg: etcdviews.KeyArg,
		Keys: slices.Concat([]views.Key{
			views.NewKey("keys.expand", "right l", "expand", func(p *keyTree) tea.Cmd { return p.enterHere(false) }).Hinted().Overriding(),
			views.NewKey("keys.collapse", "left h", "collapse", (*keyTree).collapseHere).Hinted().Overriding(),
			views.HistoryKey().Hinted(),
			views.NewKey("keys.watch", "w", "watch key or prefix", (*keyTree).watch).Hinted(),
			views.NewKey("keys.search", "s", "search", (*keyTree).search).Hinted(),
			views.NewKey("keys.space", "u", "show space usage of prefix", func(p *keyTree) tea.Cmd { return etcdviews.OpenKey("space", p.here()) }),
			views.OtherSideKey().Hinted(), views.CrossCheckKey(),
		}, selectionKeys(), creationKeys()),
		On: []string{"keys"}, Over: []keymap.Scope{keymap.Table}, Needs: views.EtcdKeys, Open: newKeys,
	}
}

func newKeys(env *views.Env, r pane.Ref) (pane.Pane, error) {
	reader := etcdviews.KeyReader(env)
	r.Object = etcdviews.WithKeyIn(reader, r.Object)

	p := &keyTree{env: env, keys: reader, Filtered: views.Filtered{Opened: r}, tree: tree.New(env.Theme), base: r.Object.Key,
		levels: map[string]*level{}, nodes: map[string]keys.Child{}, open: map[string]bool{}}
	p.live = live{hotUntil: map[keys.Range]time.Time{}, changedAt: map[string]time.Time{}}
	p.marks.ids, p.tree.Emphasis = map[string]int64{}, p.emphasisOf
	if p.base != "" && !strings.HasSuffix(p.base, codec.Separator) {
		p.begins, p.base = p.base, p.base+codec.Separator
	}
	p.tree.SetEmpty(safe.Lit("reading…"))
	p.preview = detail.NewText(env, document.YAMLLine)
	p.preview.View.SetWrap(true)
	return p, p.SetFilter(r.Filter)
}

// Open implements Pane.
func (p *keyTree) Open() {}

// Close implements Pane.
func (p *keyTree) Close() {
	p.preview.Stop()
	p.linked.close()
	p.unwatch()
}

// Start implements Starter.
func (p *keyTree) Start() tea.Cmd { return p.Refresh() }

// Refresh implements Refresher. It reads every open level again, beginning at the top. The cursor stays where it is.
func (p *keyTree) Refresh() tea.Cmd {
	p.gen++
	p.todo = p.todo[:0]
	for prefix := range p.levels {
		if prefix != p.base && p.open[prefix] {
			p.todo = append(p.todo, prefix)
		}
	}
	slices.Sort(p.todo)
	p.preview.ID = "" // read the value again too
	return tea.Batch(p.read(p.base, ""), p.readLinked())
}

// Follow implements Follower.
func (p *keyTree) Follow() tea.Cmd {
	if p.linked.isDue(p.env.Now()) {
		return p.readLinked()
	}
	if !p.retry.Due(p.env.Now()) {
		return p.followChanges()
	}
	return p.Refresh()
}

// Update implements Updater.
func (p *keyTree) Update(msg any) tea.Cmd {
	switch m := msg.(type) {
	case views.Then:
		return m()
	case linkedRead:
		p.takeLinked(m)
		return nil
	case levelPolled:
		p.takePoll(m)
		return p.look()
	case detail.Read:
		p.preview.Take(m, p.leaf().Key)
		return p.look()
	case levelRead:
		if m.gen != p.gen {
			return nil
		}
		p.arrived(m)
		p.retry.Ended(p.treeState(), p.env.Now())
	}
	if cmd := p.next(); cmd != nil {
		return cmd
	}
	return p.look()
}

// IDs in the tree. They differ because a key and a prefix may have the same name.
func prefixID(prefix string) string { return "p" + prefix }

func childID(c keys.Child) string {
	if c.Leaf {
		return "k" + c.Key
	}
	return prefixID(c.Key)
}

func (p *keyTree) idOf(prefix string) string {
	if prefix == p.base {
		return tree.Root
	}
	return prefixID(prefix)
}

// rebuild updates the tree with everything that was read and passes the filter. It takes time proportional to that, and only runs after a
// change.
func (p *keyTree) rebuild() {
	clear(p.nodes)
	p.shown = 0
	p.deliver(p.base)
	p.dropHiddenMarks()
	if id, isGone := p.tree.Gone(); isGone { // a leader's key comes back after an election
		if _, isBack := p.nodes[id]; isBack {
			p.tree.MoveTo(id)
		}
	}
	if !p.Expr.IsEmpty() {
		p.tree.SetEmpty(safe.Sprintf("none of the %d loaded keys or prefixes matches /%s; press s to search all keys", p.loaded(), p.Expr.String()))
	} else if p.err == nil {
		p.tree.SetEmpty(safe.Sprintf("no keys with prefix %q", p.scope()))
	}
}

func (p *keyTree) deliver(prefix string) {
	l := p.levels[prefix]
	if l == nil {
		return
	}
	p.tree.SetChildren(p.idOf(prefix), p.nodesOf(l.Children), l.More)
	for _, c := range l.Children {
		if c.Leaf {
			continue
		}
		p.deliver(c.Key)
		if p.open[c.Key] {
			p.tree.Expand(prefixID(c.Key)) // its children are already being read
		}
	}
}

// nodesOf returns the children that pass the filter, as nodes of the tree.
func (p *keyTree) nodesOf(children []keys.Child) []tree.Node {
	nodes := make([]tree.Node, 0, len(children))
	for _, c := range children {
		if p.passes(c) {
			id := childID(c)
			p.nodes[id] = c
			nodes = append(nodes, keyNode(id, c))
		}
	}
	p.shown += len(nodes)
	return nodes
}

// passes reports whether the filter matches a child, or anything that was read below it.
func (p *keyTree) passes(c keys.Child) bool {
	if p.Expr.Match(c.Key, nil) {
		return true
	}
	l := p.levels[c.Key]
	return !c.Leaf && l != nil && slices.ContainsFunc(l.Children, p.passes)
}

func keyNode(id string, c keys.Child) tree.Node {
	n := tree.Node{ID: id, Leaf: c.Leaf}
	switch {
	case c.Leaf && c.Name == "":
		n.Label = []draw.Span{{Text: safe.Lit("(the prefix itself)"), Style: theme.Dim}}
	case c.Leaf:
		n.Label = []draw.Span{{Text: safe.Bounded(c.Name, list.MaxCell)}}
	default:
		n.Label = []draw.Span{{Text: safe.Bounded(c.Name, list.MaxCell), Style: theme.Key}, {Text: safe.Lit("/"), Style: theme.Dim}}
		n.Right = []draw.Span{{Text: safe.Sprintf("%d ", c.Count), Style: theme.Dim}}
	}
	return n
}

// loaded returns the number of keys and prefixes that were read.
func (p *keyTree) loaded() int {
	n := 0
	for _, l := range p.levels {
		n += len(l.Children)
	}
	return n
}

// Title implements Pane. It says if the filter has only searched a part of the keys.
func (p *keyTree) Title() pane.Title {
	if p.linked != nil {
		return pane.Title{Name: safe.Lit("keys"), Scope: safe.String(p.linked.object.Kind)}
	}
	t := pane.Title{Name: safe.Lit("keys"), Scope: safe.String(cmp.Or(p.scope(), "all")), Filter: safe.String(p.Expr.String()), Marks: len(p.marks.ids)}
	switch n := p.loaded(); {
	case p.at.IsZero():
	case p.Expr.IsEmpty():
		t.Count = fmt.Sprintf("%d loaded", n)
	default:
		t.Count = fmt.Sprintf("%d of %d loaded", p.shown, n)
		if p.levels[p.base].More {
			t.Count += "; s searches all"
		}
	}
	return t
}

// Suggests implements pane.Suggester: a filter only sees the keys that are loaded.
func (p *keyTree) Suggests() keymap.Intent {
	if p.Expr.IsEmpty() {
		return ""
	}
	return "keys.search"
}

// State implements Pane.
func (p *keyTree) State() feed.State {
	if p.linked != nil {
		return p.linked.state()
	}
	return p.treeState()
}

func (p *keyTree) treeState() feed.State {
	if errors.Is(p.err, rpctypes.ErrPermissionDenied) {
		what := "keys"
		if p.base != "" {
			what = fmt.Sprintf("keys under %q", p.base)
		}
		return feed.State{Phase: feed.Denied, Verb: "read", Resource: what, Why: p.err.Error()}
	}
	if oldest := p.oldestLevel(); p.err == nil && oldest != nil && oldest.err != nil {
		return views.ReadState(oldest.confirmed, oldest.err)
	}
	return views.ReadState(p.at, p.err)
}

// ReadAt implements Aged.
func (p *keyTree) ReadAt() time.Time {
	if oldest := p.oldestLevel(); p.linked == nil && oldest != nil {
		return oldest.confirmed
	}
	return time.Time{} // all that is shown is watched
}

// SetFilter implements Filterer. It searches whole keys, but only those that were read.
func (p *keyTree) SetFilter(expr string) error {
	f, err := filter.Parse(expr)
	if err != nil {
		return err
	}
	if !f.IsEmpty() && !f.NeedsText() {
		return fmt.Errorf("/%s: keys have no labels; filter by part of the key name", expr)
	}
	if p.Expr = f; !f.IsEmpty() {
		p.unlink()
	}
	if p.levels[p.base] != nil {
		p.rebuild()
		p.tree.Move(0) // the user expects another row under the cursor
	}
	return nil
}
