package keys

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	etcdactions "fathom/actions/etcd"
	"fathom/keymap"
	"fathom/ui/tree"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// marks are the marked rows of a tree. A marked prefix stands for all keys under it.
type marks struct {
	ids  map[string]int64 // the revision that each row had when it was marked; see [keyTree.shownAt]
	last string           // where a range begins
	// isLost is set from when the last marked row leaves the tree until the user selects a row. The cursor is then on a row that the
	// user did not choose for a change.
	isLost bool
}

func (m *marks) clear() {
	clear(m.ids)
	m.isLost = false
}

// mark reports whether the intent is about marks.
func (p *keyTree) mark(in keymap.Intent) bool {
	if p.linked != nil || !slices.Contains([]keymap.Intent{keymap.Mark, keymap.MarkDown, keymap.MarkRange, keymap.MarkClear}, in) {
		return false
	}

	child, isNode := p.node()
	id := childID(child)
	_, isMarked := p.marks.ids[id]

	switch {
	case in == keymap.MarkClear:
		clear(p.marks.ids)
	case !isNode:
	case in == keymap.MarkRange:
		for _, between := range append(p.tree.Between(p.marks.last, id), id) {
			p.marks.ids[between] = p.shownAt(p.nodes[between])
		}
	case isMarked:
		delete(p.marks.ids, id)
	default:
		p.marks.ids[id] = p.shownAt(child)
		p.marks.last = id
	}

	if in == keymap.MarkDown {
		p.tree.Move(1)
	}
	return true
}

// shownAt returns the revision as of which a key is on screen: that of its value if that is shown, and otherwise that of its level.
// It is 0 for a prefix, whose keys only the confirmation shows.
func (p *keyTree) shownAt(child keys.Child) int64 {
	if p.linked != nil {
		return p.linked.last.kv.ModRevision
	}
	if !child.Leaf {
		return 0
	}

	isPreviewed := p.preview.Wanted && p.preview.ID == child.Key
	if kv := p.previewedKey.Load(); isPreviewed && kv != nil && kv.Key == child.Key {
		return kv.ModRevision
	}

	parent := child.Key[:strings.LastIndex(child.Key, codec.Separator)+1]
	return cmp.Or(p.levels[parent], p.levels[p.base]).revision()
}

// dropHiddenMarks keeps a change from reaching keys that have vanished or that the filter excludes.
func (p *keyTree) dropHiddenMarks() {
	if len(p.marks.ids) == 0 {
		return
	}

	maps.DeleteFunc(p.marks.ids, func(id string, _ int64) bool {
		_, isShown := p.nodes[id]
		return !isShown
	})
	p.marks.isLost = len(p.marks.ids) == 0
}

func (p *keyTree) emphasisOf(id string) tree.Emphasis {
	_, hasChanged := p.live.changedAt[id]
	_, isMarked := p.marks.ids[id]
	return tree.Emphasis{IsMarked: isMarked, HasChanged: hasChanged}
}

// Gone keeps a change from reaching the row that has taken the place of the selected one, or of the marked ones.
func (p *keyTree) Gone() string {
	if p.marks.isLost && p.linked == nil {
		return "the marked rows are no longer listed, so their marks were cleared; select a row"
	}
	if id, isGone := p.tree.Gone(); isGone && id != p.actedOn && p.linked == nil {
		return "the selected key is no longer listed; select another row"
	}

	return ""
}

func (p *keyTree) batches() batches {
	return batches{env: p.env, keys: p.keys, selection: p.changeable, unmark: p.marks.clear, prefix: p.here()}
}

// changeable refuses a prefix while a filter hides some of its keys, because the change would reach those too.
func (p *keyTree) changeable() (spans []etcdactions.Span, whyNone string) {
	if gone := p.Gone(); gone != "" && len(p.marks.ids) == 0 {
		return nil, gone
	}

	spans = p.selection()
	for _, span := range spans {
		showsAll := !p.Expr.Not && p.Expr.Match(span.Key, nil)
		if span.IsPrefix && !p.Expr.IsEmpty() && !showsAll {
			return nil, "the filter hides keys under " + span.Key + ": mark the keys, or clear the filter"
		}
	}

	return spans, ""
}

// selection returns the marked rows, or else the selected one: in order, and without what a marked prefix includes.
func (p *keyTree) selection() (spans []etcdactions.Span) {
	if len(p.marks.ids) == 0 || p.linked != nil {
		if child, ok := p.node(); ok {
			spans = append(spans, etcdactions.Span{Key: child.Key, IsPrefix: !child.Leaf, ShownAt: p.shownAt(child)})
		}
		return spans
	}

	var all []etcdactions.Span
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(p.marks.ids))) { // a prefix before the key with its name
		all = append(all, etcdactions.Span{Key: p.nodes[id].Key, IsPrefix: !p.nodes[id].Leaf, ShownAt: p.marks.ids[id]})
	}
	slices.SortStableFunc(all, func(a, b etcdactions.Span) int { return strings.Compare(a.Key, b.Key) })

	for _, span := range all {
		last := len(spans) - 1
		if isIncluded := last >= 0 && spans[last].IsPrefix && strings.HasPrefix(span.Key, spans[last].Key); !isIncluded {
			spans = append(spans, span)
		}
	}
	return spans
}
