package keys

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/internal/drafts"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// keyTarget returns a key as the target of an action, as it was read.
func keyTarget(kv keys.KV) actions.Target {
	return actions.Target{
		Kind: "Key", Resource: "keys", Name: kv.Key, UID: kv.Key, ResourceVersion: fmt.Sprint(kv.ModRevision),
		Detail: map[string]string{}, // for the initial value
	}
}

// onPrefix is the message if an action needs a key, but a prefix is selected.
const onPrefix = "a prefix is not a key: expand it and select a key"

// writeKey starts an action that changes a key. key is the selected one, base the prefix for a new one, and reveal names the revealed
// values. In read-only mode it reads nothing and opens no editor, and the dialog says why.
func writeKey(e *views.Env, a actions.Action, reader *keys.Reader, key, base, reveal string) tea.Cmd {
	switch {
	case reader.Saved():
		return views.Toast(fmt.Sprintf("%s is a saved state and cannot be changed", reader), true)
	case key == "" && a.ID != etcdactions.IDPutKey:
		return views.Toast(onPrefix, true)
	case e.Cluster.ReadOnly():
		none := ""
		t := keyTarget(keys.KV{Key: cmp.Or(key, base)})
		return views.Send(pane.ActMsg{Action: a, Targets: []actions.Target{t}, Input: &none})
	}
	switch a.ID {
	case etcdactions.IDPutKey:
		return views.Send(pane.AskMsg{Label: safe.Lit("new key:"), Value: base, Exact: true, Answer: func(key string) tea.Cmd { return putKey(e, a, reader, key) }})
	case etcdactions.IDDeleteKey:
		return e.Go(views.Job{What: "reading a key", Awaited: key}, func(ctx context.Context) tea.Msg {
			kv, err := getKey(ctx, reader.GetCurrent, key)
			if err != nil {
				return views.Failed(err)
			}
			m := askAbout(e, a, kv, nil)
			m.Targets[0] = etcdactions.AsConfirmed(m.Targets[0])
			return m
		})
	}
	return e.Go(views.Job{What: "editing a key", Awaited: key}, func(ctx context.Context) tea.Msg { return editKey(ctx, e, a, reader, key, reveal) })
}

// putKey asks for the value of a new key, and for confirmation. The request to etcd requires that the key does not exist yet.
func putKey(e *views.Env, a actions.Action, reader *keys.Reader, key string) tea.Cmd {
	if key == "" {
		return views.Toast("the key name must not be empty", true)
	}
	kept := e.Drafts.Of(key)
	return e.Go(views.Job{What: "creating a key", Awaited: key}, func(ctx context.Context) tea.Msg {
		if kept == nil {
			return askAbout(e, a, keys.KV{Key: key}, &drafts.Draft{})
		}
		if kept.Revision != 0 && kept.Base == nil {
			return views.Failed(fmt.Errorf("cannot recreate %q: drafts do not store secret values. Create the key first, then press e to resume your draft", key))
		}
		// The text may come from an object whose key was deleted since. What the text masks or leaves out is still in the original value.
		o := codec.Options{Prefix: reader.Prefix()}
		ed, err := codec.Edit(key, kept.Base, o)
		if errors.Is(err, codec.ErrMasked) { // as a whole; the user saw what was typed instead
			o.Reveal = "*"
			ed, err = codec.Edit(key, kept.Base, o)
		}
		if err != nil {
			return views.Failed(fmt.Errorf("cannot create %q: %w; draft saved", key, err))
		}
		d := &drafts.Draft{Base: kept.Base, Secret: o.Reveal != ""}
		m := askAbout(e, a, keys.KV{Key: key}, d)
		if line, err := ed.Encode(kept.Text); err == nil && ed.Ext == "txt" && oneLine(line) && !mask.Marked(kept.Text) {
			m.Targets[0].Detail["value"], m.Note = string(line), "This draft has not been written to etcd. Esc discards it."
			return m
		}
		return typing(e, key, d).InEditor(ctx, m, ed, kept, append([]string{key + " (new key)."}, remarks(kept, nil, o)...))
	})
}

// askAbout asks for confirmation of an action on a key. Text that is typed in the dialog is kept as d, unless d is nil.
func askAbout(e *views.Env, a actions.Action, kv keys.KV, d *drafts.Draft) pane.ActMsg {
	t := keyTarget(kv)
	m := pane.ActMsg{Action: a, Targets: []actions.Target{t}, Detail: func(ctx context.Context, input string) [][]draw.Span { return keyDetail(ctx, e, a, t, input) }}
	if d != nil {
		m.Dialog = func(c *pane.Question) { typing(e, kv.Key, d).Confirm(c, false) }
	}
	return m
}

// typing returns the text that the user types for a key.
func typing(e *views.Env, key string, d *drafts.Draft) *views.Typing {
	return &views.Typing{Env: e, Key: key, Draft: d, Back: "Draft saved. Press e on the key to resume. If the key was deleted, press a and enter its name."}
}

// getKey reads a key within the time limit of a pane. Before a write, get must be [keys.Reader.GetCurrent], which does not return an old
// value.
func getKey(ctx context.Context, get func(context.Context, string) (keys.KV, error), key string) (keys.KV, error) {
	ctx, cancel := context.WithTimeout(ctx, views.ReadTimeout)
	defer cancel()
	return get(ctx, key)
}

// catchUp lets a pane read a recent write. A follower may receive it later.
func catchUp(e *views.Env, p pane.Pane, wait func(context.Context), read views.Then) tea.Cmd {
	return e.Go(views.Job{What: "reloading the key", For: p}, func(ctx context.Context) tea.Msg {
		wait(ctx)
		return read
	})
}

// maxLine is the maximum length of a value that is edited in the dialog, in bytes.
const maxLine = 200

// editKey reads a key and lets the user edit its value: in the dialog if it is a short line, and otherwise in the editor. If a draft was
// kept for the key, editing continues with that.
func editKey(ctx context.Context, e *views.Env, a actions.Action, reader *keys.Reader, key, reveal string) tea.Msg {
	kept := e.Drafts.Of(key)
	still := ""
	if kept != nil {
		still = "; draft saved"
	}
	kv, err := getKey(ctx, reader.GetCurrent, key)
	switch {
	case errors.Is(err, keys.ErrNoKey) && kept != nil:
		return views.Failed(fmt.Errorf("%w; draft saved. Press a and enter the key name to recreate it", err))
	case err != nil:
		return views.Failed(err)
	}
	o := codec.Options{Prefix: reader.Prefix(), Reveal: reveal}
	ed, err := codec.Edit(key, kv.Value, o)
	switch {
	case errors.Is(err, codec.ErrMasked):
		return views.Failed(fmt.Errorf("cannot edit %q: %w (press Enter, then x to reveal)%s", key, err, still))
	case err != nil:
		return views.Failed(fmt.Errorf("editing %q: %w%s", key, err, still))
	}
	if kept != nil && kept.Text == ed.Text && !kept.Unsaved { // it has been written in the meantime
		e.Drafts.Drop(key, nil)
		kept = nil
	}
	d := &drafts.Draft{Base: kv.Value, Revision: kv.ModRevision, Secret: reveal != ""}
	m := askAbout(e, a, kv, d)
	if ed.Ext == "txt" && oneLine(kv.Value) && !mask.Marked(ed.Text) {
		line := kv.Value
		if kept != nil {
			if line, err = ed.Encode(kept.Text); err != nil {
				return views.Failed(fmt.Errorf("editing %q: %w%s", key, err, still))
			}
			m.Note = strings.TrimSpace("This draft has not been written to etcd. "+changedSince(kept, kv, o)) + "\nEsc discards the draft."
		}
		if oneLine(line) {
			m.Targets[0].Detail["value"] = string(line)
			return m
		}
	}
	notes := []string{fmt.Sprintf("%s at revision %d.", key, kv.ModRevision)}
	if kept != nil {
		notes = append(notes, remarks(kept, &kv, o)...)
	}
	return typing(e, key, d).InEditor(ctx, m, ed, kept, notes)
}

// oneLine reports whether a value can be edited in the dialog.
func oneLine(value []byte) bool {
	return len(value) <= maxLine && safe.Bytes(value).String() == string(value) && !bytes.ContainsFunc(value, unicode.IsControl)
}

// keyDetail returns the diff between the current and the new value of a key, decoded and masked. It does not ask a server.
func keyDetail(ctx context.Context, e *views.Env, a actions.Action, t actions.Target, input string) [][]draw.Span {
	keys := keys.NewReader(e.Cluster.Etcd())
	var before, after []byte
	if a.ID != etcdactions.IDPutKey {
		kv, err := keys.GetCurrent(ctx, t.Name)
		if err != nil {
			return nil
		}
		before = kv.Value
	}
	if a.ID != etcdactions.IDDeleteKey {
		after = []byte(input)
	}
	d := codec.Diff(t.Name, before, after, codec.Options{Prefix: keys.Prefix(), Err: ctx.Err})
	var out [][]draw.Span
	if before != nil && after != nil && d.Old.Format != d.New.Format {
		out = append(out, document.DiffSpans(fmt.Sprintf("# format changes from %s to %s", d.Old.Format, d.New.Format)))
	}
	return append(out, document.DialogDiff(d)...)
}

// changedSince shows the current value of a key, masked, if the draft was made from an earlier one.
func changedSince(d *drafts.Draft, kv keys.KV, o codec.Options) string {
	o.Reveal = ""
	shown := safe.Bounded(codec.Decode(kv.Key, kv.Value, o).Text, maxLine)
	switch {
	case kv.ModRevision == d.Revision:
		return ""
	case d.Revision == 0:
		return fmt.Sprintf("Another client created the key; value at revision %d: %s", kv.ModRevision, shown)
	}
	return fmt.Sprintf("The key was modified at revision %d; current value: %s", kv.ModRevision, shown)
}

// remarks returns the comment above a draft in the editor. It says that the text is a draft, and what happened to the key meanwhile. kv
// is nil if the key was deleted. Differences are masked.
func remarks(d *drafts.Draft, kv *keys.KV, o codec.Options) []string {
	notes := []string{"This draft has not been written to etcd."}
	switch {
	case kv == nil:
		return append(notes, "The key does not exist and will be created.")
	case kv.ModRevision == d.Revision:
		return append(notes, fmt.Sprintf("The key is unchanged since you started editing (revision %d).", kv.ModRevision))
	case d.Revision == 0:
		notes = append(notes, fmt.Sprintf("Another client created the key at revision %d. Content missing from your draft:", kv.ModRevision))
	case d.Base == nil: // the value contained secrets, which are not kept on disk
		return append(notes, fmt.Sprintf("The key was modified at revision %d; your draft is based on revision %d. Compare them before saving.",
			kv.ModRevision, d.Revision))
	default:
		notes = append(notes, fmt.Sprintf("The key was modified at revision %d; your draft is based on revision %d. Changes missing from your draft:",
			kv.ModRevision, d.Revision))
	}
	return append(notes, document.DiffLines(codec.Diff(kv.Key, d.Base, kv.Value, o), drafts.MaxRemarks)...)
}
