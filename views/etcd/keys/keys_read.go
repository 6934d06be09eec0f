package keys

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/internal/safe"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// This file reads the levels of a [keyTree] from etcd, page by page.

// keyPage is the number of children of a prefix that are read at once.
const keyPage = 200

// levelRead is the message with a level.
type levelRead struct {
	gen           int
	prefix, after string
	level         keys.Level
	err           error
}

// read reads the next page of children after a key or, if after is empty, everything that was read before.
func (p *keyTree) read(prefix, after string) tea.Cmd {
	gen, wanted := p.gen, keyPage
	if l := p.levels[prefix]; l != nil {
		wanted = max(wanted, len(l.Children))
	}

	return p.env.Go(views.Job{What: "reading keys", For: p}, func(ctx context.Context) tea.Msg {
		m := levelRead{gen: gen, prefix: prefix, after: after}
		if after == "" {
			m.level, m.err = p.readChildren(ctx, p.keys, prefix, wanted)
		} else {
			m.level, m.err = p.readPage(ctx, p.keys, prefix, after, keyPage)
		}
		return m
	})
}

// readChildren reads the beginning of a level.
func (p *keyTree) readChildren(ctx context.Context, reader *keys.Reader, prefix string, wanted int) (all keys.Level, err error) {
	for after := ""; ; after = all.Children[len(all.Children)-1].Key {
		page, err := p.readPage(ctx, reader, prefix, after, min(wanted-len(all.Children), keys.MaxPage))
		if err != nil {
			return all, err
		}

		all = keys.Level{Source: page.Source, Children: append(all.Children, page.Children...), More: page.More}
		if !all.More || len(all.Children) >= wanted {
			return all, nil
		}
	}
}

func (p *keyTree) readPage(ctx context.Context, reader *keys.Reader, prefix, after string, limit int) (keys.Level, error) {
	if prefix != p.base || p.begins == "" {
		return reader.Children(ctx, prefix, after, limit)
	}
	if after == "" || strings.HasPrefix(after, p.base) {
		if level, err := reader.Children(ctx, prefix, after, limit); err != nil || after != "" || len(level.Children) > 0 {
			return level, err
		}
	}
	return reader.Beginning(ctx, p.begins, after, limit)
}

// scope returns the common prefix of all keys shown.
func (p *keyTree) scope() string {
	l := p.levels[p.base]
	if p.begins == "" || l == nil {
		return p.base
	}

	hasKeysBelowBase := len(l.Children) > 0 && strings.HasPrefix(l.Children[0].Key, p.base)
	if !hasKeysBelowBase {
		return p.begins
	}
	return p.base
}

// ReadAll implements views.allReader.
func (p *keyTree) ReadAll() tea.Cmd {
	p.gen++
	gen := p.gen
	return p.env.Go(views.Job{What: "reading keys", For: p}, func(ctx context.Context) tea.Msg {
		m := levelRead{gen: gen, prefix: p.base}

		var reader *keys.Reader
		if reader, _, m.err = p.keys.Pinned(ctx, p.base); m.err == nil {
			m.level, m.err = p.readChildren(ctx, reader, p.base, math.MaxInt)
		}
		return m
	})
}

// next reads the next prefix from todo.
func (p *keyTree) next() tea.Cmd {
	for len(p.todo) > 0 {
		prefix := p.todo[0]
		p.todo = p.todo[1:]
		if _, there := p.nodes[prefixID(prefix)]; there || prefix == p.base {
			return p.read(prefix, "")
		}
	}
	return nil
}

// arrived handles a levelRead.
func (p *keyTree) arrived(m levelRead) {
	if m.prefix == p.base {
		if p.err = m.err; m.err != nil {
			p.tree.SetEmpty(safe.String(m.err.Error()))
		}
	}
	if m.err != nil {
		if p.levels[m.prefix] == nil {
			delete(p.open, m.prefix) // opening it again repeats the read
		}
		short := m.err
		if inner := errors.Unwrap(m.err); inner != nil { // the row already says which level it is
			short = inner
		}
		if errors.Is(short, rpctypes.ErrPermissionDenied) {
			short = fmt.Errorf("permission denied: %s, with :keys PREFIX", beginElsewhere) // every member gives the same reason, so show only what to do
		}
		p.tree.SetFailed(p.idOf(m.prefix), safe.Bounded(short.Error(), list.MaxCell))
		return
	}
	p.source, p.at = origin{read: m.level.Source}, p.env.Now()
	page, was := m.level.Children, p.levels[m.prefix]
	if was != nil && m.after != "" {
		// Events may have changed the end of the level since this page was asked for.
		was.Children = slices.DeleteFunc(was.Children, func(c keys.Child) bool { return c.Key > m.after })
		m.level.Children = append(was.Children, page...)
	}

	now := &level{Level: m.level, readAt: m.level.Revision, confirmed: p.at, polled: p.at}
	if was != nil && m.after != "" {
		now.readAt = was.revision()
	}
	if was != nil && m.after != "" && !was.isWatched {
		now.confirmed = was.confirmed
	}
	if p.levels[m.prefix] = now; m.prefix == p.base && was == nil {
		p.begin()
	}
	p.dropVanished(m.prefix)
	p.live.chosenAt = time.Time{}

	if m.after != "" && p.Expr.IsEmpty() { // keep what was read before, only the new page is missing
		p.tree.Append(p.idOf(m.prefix), p.nodesOf(page), m.level.More)
		return
	}
	p.rebuild()
}

// begin opens the API server's prefix if the tree starts at the root.
func (p *keyTree) begin() {
	if p.base != "" {
		return
	}
	reg := strings.TrimSuffix(p.keys.Prefix(), codec.Separator) + codec.Separator
	if slices.ContainsFunc(p.levels[""].Children, func(c keys.Child) bool { return c.Key == reg }) {
		p.open[reg] = true
		p.todo = append(p.todo, reg)
	}
}

// dropVanished removes the levels below those children of a level that no longer exist.
func (p *keyTree) dropVanished(parent string) {
	children := p.levels[parent].Children

	for prefix := range p.levels {
		isWithin := parent == p.base || strings.HasPrefix(prefix, parent)
		isBelow := isWithin && prefix != parent && prefix != p.base
		leadsThere := func(c keys.Child) bool { return !c.Leaf && strings.HasPrefix(prefix, c.Key) }

		if isBelow && !slices.ContainsFunc(children, leadsThere) {
			delete(p.levels, prefix)
			delete(p.open, prefix)
		}
	}
}
