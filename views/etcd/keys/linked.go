package keys

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	etcdviews "fathom/views/etcd"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// The shortest times between two reads of a linked key: after a change, and after a failure.
const (
	linkedEvery = time.Second
	linkedRetry = 5 * time.Second
)

// linkedKey is the key of a layout's selection. It is shown instead of the tree, and is what the pane's keys apply to.
type linkedKey struct {
	object pane.Object
	reads  views.Reads
	watch  *keys.Watch
	value  *text.View

	asked   time.Time
	reading bool
	last    linkedRead
	readAt  time.Time
	err     error
}

// linkedRead is the message with a linked key.
type linkedRead struct {
	of    *linkedKey
	kv    keys.KV // without the value
	lines [][]draw.Span
	err   error
}

func (k *linkedKey) isSecret() bool {
	return k.object.GVR.Group == "" && k.object.GVR.Resource == "secrets"
}
func (k *linkedKey) isAbsent() bool { return errors.Is(k.err, keys.ErrNoKey) }

func (k *linkedKey) close() {
	if k == nil {
		return
	}

	k.reads.Stop()
	if k.watch != nil {
		k.watch.Close()
	}
	k.watch, k.reading = nil, false
}

// Link implements pane.Linked.
func (p *keyTree) Link(selected pane.Selection) tea.Cmd {
	p.unlink()
	if selected.Row == nil {
		return nil
	}

	p.linked = &linkedKey{object: etcdviews.WithKeyIn(p.keys, selected.Object), value: text.NewView(p.env.Theme)}
	p.preview.Wanted = false // that would read the value, too

	return p.readLinked()
}

// unlink shows the tree until the next selection.
func (p *keyTree) unlink() {
	p.linked.close()
	p.linked = nil
}

func (p *keyTree) readLinked() tea.Cmd {
	k := p.linked
	if k == nil || k.isSecret() {
		return nil
	}

	k.asked, k.reading = p.env.Now(), true
	object, failed := k.object, func(err error) tea.Msg { return linkedRead{of: k, err: err} }

	return p.env.Go(views.Job{What: "reading the selected key", For: p, Reads: &k.reads, Late: failed}, func(ctx context.Context) tea.Msg {
		kv, err := p.keys.Get(ctx, object.Key)
		if errors.Is(err, keys.ErrNoKey) && object.OtherKey != "" {
			kv, err = p.keys.Get(ctx, object.OtherKey)
		}
		if err != nil {
			return failed(err)
		}

		decoded := codec.Decode(kv.Key, kv.Value, codec.Options{Prefix: p.keys.Prefix(), Err: ctx.Err})
		stored := fmt.Sprintf("%s, %s", figure.Bytes(int64(len(kv.Value))), decoded.Format)
		read := linkedRead{of: k, lines: linkedLines(readLastChange(ctx, p.keys, kv), decoded, stored)}

		kv.Value = nil
		read.kv = kv

		return read
	})
}

// readLastChange returns nothing for a key that was never changed, or whose previous version cannot be read.
func readLastChange(ctx context.Context, reader *keys.Reader, kv keys.KV) [][]draw.Span {
	if kv.ModRevision == kv.CreateRevision {
		return nil
	}

	previous, err := reader.GetAt(ctx, kv.Key, kv.ModRevision-1)
	if err != nil {
		return nil
	}

	return changedLines(codec.Diff(kv.Key, previous.Value, kv.Value, codec.Options{Prefix: reader.Prefix(), Err: ctx.Err}))
}

func (p *keyTree) takeLinked(read linkedRead) {
	k := p.linked
	if read.of != k || !k.reading { // the pane has moved on, or was closed
		return
	}

	if k.reading, k.err = false, read.err; k.err != nil {
		return
	}

	k.last, k.readAt, k.object.Key = read, p.env.Now(), read.kv.Key
	k.value.SetLines(read.lines)

	if k.watch == nil && !p.keys.Saved() {
		k.watch = keys.NewWatch(p.env.Group, p.env.Cluster.Etcd(), keys.WatchOptions{Key: read.kv.Key, Revision: read.kv.Revision, Ring: 1})
	}
}

func (k *linkedKey) isDue(now time.Time) bool {
	switch {
	case k == nil || k.reading:
		return false
	case k.err != nil:
		return now.Sub(k.asked) >= linkedRetry
	default:
		return k.watch != nil && now.Sub(k.asked) >= linkedEvery && newsOf(k.watch.Snapshot(), k.last.kv.Revision) != ""
	}
}

func (k *linkedKey) state() feed.State {
	switch {
	case k.isSecret():
		return feed.State{Phase: feed.Live, Doing: "not read"}
	case k.isAbsent():
		return feed.State{Phase: feed.Live}
	case k.err == nil && k.watch != nil && k.watch.Snapshot().State.Phase > feed.Live:
		return feed.State{Phase: feed.Stale, Since: k.readAt, Why: k.watch.Snapshot().State.Why}
	default:
		return views.ReadState(k.readAt, k.err)
	}
}

// whyEmpty returns "" if there is a value to show.
func (k *linkedKey) whyEmpty() string {
	switch {
	case k.isSecret():
		return "Secrets are not read automatically. Enter opens it, masked."
	case k.isAbsent() && !k.readAt.IsZero():
		return fmt.Sprintf("Deleted after revision %d.", k.last.kv.ModRevision)
	case k.isAbsent():
		return "Key not found."
	case !k.readAt.IsZero():
		return ""
	case k.err != nil:
		return k.err.Error()
	default:
		return "reading…"
	}
}

func (p *keyTree) drawLinked(a draw.Area, focused bool) {
	k, body := p.linked, document.Padded(a)

	y := 1
	if key := safe.String(k.object.Key); key.Width() <= body.W() {
		body.Text(0, 0, theme.Key, key)
	} else {
		cut := strings.LastIndex(k.object.Key, codec.Separator) + 1
		body.Text(0, 0, theme.Key, draw.Apart(safe.String(k.object.Key[:cut]), nil, body.W()))
		body.Text(0, 1, theme.Strong, draw.Apart(safe.String(k.object.Key[cut:]), nil, body.W()))
		y++
	}

	if why := k.whyEmpty(); why != "" {
		list.Sentence(body, y, body.H(), theme.Dim, why)
		return
	}

	body.Spans(0, y, body.W(), describeWrite(k.last.kv))
	k.value.Draw(body.Sub(draw.Rect{Y: y + 1, W: body.W(), H: body.H() - y - 1}), focused)
}

func describeWrite(kv keys.KV) []draw.Span {
	verb := "changed"
	if kv.ModRevision == kv.CreateRevision {
		verb = "created"
	}

	spans := []draw.Span{detail.Span(theme.Dim, "%s at revision ", verb), detail.Span(theme.Info, "%d", kv.ModRevision)}
	if kv.Version > 0 { // kine does not report it
		spans = append(spans, detail.Span(theme.Dim, ", version %d", kv.Version))
	}

	return spans
}

// Summary implements pane.Summarizer.
func (p *keyTree) Summary() []draw.Span {
	switch k := p.linked; {
	case k == nil && p.at.IsZero():
		return nil
	case k == nil && p.ReadAt().IsZero():
		return []draw.Span{detail.Span(theme.Default, "revision %d", p.source.revision())}
	case k == nil:
		return []draw.Span{detail.Span(theme.Default, "revision %d, read %s ago", p.source.revision(), figure.Age(p.env.Now().Sub(p.ReadAt())))}
	case k.whyEmpty() != "":
		return []draw.Span{detail.Span(theme.Dim, "%s ", k.whyEmpty()), detail.Span(theme.Default, "%s", k.object.Key)}
	default:
		return []draw.Span{detail.Span(theme.Info, "rev %d ", k.last.kv.ModRevision), detail.Span(theme.Default, "%s", k.object.Key)}
	}
}
