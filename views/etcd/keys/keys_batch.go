package keys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/backup/snapfile"
	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	etcdviews "fathom/views/etcd"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/export"
	"fathom/watchers/etcd/keys"
)

// batches starts the changes to the keys that a pane has selected.
type batches struct {
	env  *views.Env
	keys *keys.Reader
	// selection returns the keys in order, or why there are none.
	selection func() (spans []etcdactions.Span, whyNone string)
	unmark    func()
	prefix    string // with which a new key begins
}

// selector is a pane in which keys are selected.
type selector interface{ batches() batches }

func batchKey(id keymap.Intent, keys, help string, do func(batches) tea.Cmd) views.Key {
	key := views.NewKey(id, keys, help, func(p selector) tea.Cmd { return p.batches().ifWritable(do) })
	key.Writes = true
	return key
}

// exportKey also works in a saved state, because it changes no key.
func exportKey() views.Key {
	key := views.NewKey(etcdactions.IDExportKeys, "E", "export to a file", func(p selector) tea.Cmd { return p.batches().export() })
	key.Writes = true // read-only mode refuses it
	return key
}

// selectionKeys change the selected keys. Deleting shares its key with that of one.
func selectionKeys() []views.Key {
	return []views.Key{
		batchKey(etcdactions.IDCopyKeys, "C", "copy keys or a prefix", func(p batches) tea.Cmd { return p.askDestination("copy to", etcdactions.CopyKeys) }),
		batchKey(etcdactions.IDMoveKeys, "m", "move or rename", func(p batches) tea.Cmd { return p.askDestination("move to", etcdactions.MoveKeys) }),
		batchKey(etcdactions.IDLeaseKeys, "t", "set a TTL or a lease", batches.askLease),
		exportKey(),
	}
}

func creationKeys() []views.Key {
	return []views.Key{
		batchKey(etcdactions.IDPutLeased, "T", "create a key with a TTL", batches.askLeasedKey),
		batchKey(etcdactions.IDImportKeys, "i", "import a file", batches.askImport),
	}
}

func (p batches) ifWritable(do func(batches) tea.Cmd) tea.Cmd {
	switch {
	case p.keys.Saved():
		return views.Toast(fmt.Sprintf("%s is a saved state and cannot be changed", p.keys), true)
	case p.env.Cluster.ReadOnly():
		return views.Toast(actions.ReadOnlyReason, true)
	default:
		return do(p)
	}
}

func (p batches) withSelection(do func([]etcdactions.Span) tea.Cmd) tea.Cmd {
	spans, whyNone := p.selection()
	if len(spans) == 0 {
		return views.Toast(cmp.Or(whyNone, "no key is selected"), true)
	}

	return do(spans)
}

func (p batches) confirmation(batch *etcdactions.Batch) pane.ActMsg {
	return pane.ActMsg{Action: batch.Action(), Targets: []actions.Target{batch.Target()}, Then: func(string, actions.Outcome) tea.Cmd {
		p.unmark()
		return nil
	}}
}

func (p batches) deleteSelection() tea.Cmd {
	return p.withSelection(func(spans []etcdactions.Span) tea.Cmd {
		return views.Send(p.confirmation(etcdactions.DeleteKeys(spans)))
	})
}

func (p batches) askDestination(label string, transfer func([]etcdactions.Span, string) *etcdactions.Batch) tea.Cmd {
	return p.withSelection(func(spans []etcdactions.Span) tea.Cmd {
		ask := pane.AskMsg{Label: safe.String(label), Value: etcdactions.Stem(spans), Exact: true}
		if ask.Value == "" {
			ask.Hint = safe.Lit("a prefix for each name, such as old/ or old:")
		}

		ask.Answer = func(typed string) tea.Cmd {
			return views.Send(p.confirmation(transfer(spans, destination(spans, typed))))
		}
		return views.Send(ask)
	})
}

// destination returns what replaces the [etcdactions.Stem] of some keys.
func destination(spans []etcdactions.Span, typed string) string {
	stem := etcdactions.Stem(spans)
	isOneKey := len(spans) == 1 && !spans[0].IsPrefix
	replacesLevel := !isOneKey && stem != ""
	endsLevel := strings.HasSuffix(typed, codec.Separator)

	switch {
	case isOneKey && endsLevel: // into a directory, as with cp
		return typed + stem[strings.LastIndex(stem, codec.Separator)+1:]
	case replacesLevel && !endsLevel && typed != "": // the names keep the separator that they have
		return typed + codec.Separator
	default:
		return typed
	}
}

// parseLease takes a bare number for seconds, as etcdctl lease grant does. An ID has 16 digits, as in etcdctl lease list.
func parseLease(typed string) (etcdactions.Lease, error) {
	const idDigits = 16

	typed = strings.TrimSpace(typed)
	if typed == "none" {
		return etcdactions.Lease{}, nil
	}
	if id, err := strconv.ParseUint(typed, 16, 64); err == nil && len(typed) >= idDigits-1 && id != 0 {
		return etcdactions.Lease{ID: int64(id)}, nil
	}

	if _, err := strconv.Atoi(typed); err == nil {
		typed += "s"
	}
	if ttl, err := time.ParseDuration(typed); err == nil && ttl >= time.Second {
		return etcdactions.Lease{TTL: ttl.Truncate(time.Second)}, nil
	}

	return etcdactions.Lease{}, errors.New("enter a TTL such as 90s or 2h, the 16 digits of a lease ID, or none")
}

func askLease(then func(etcdactions.Lease) tea.Cmd) tea.Cmd {
	return views.Send(pane.AskMsg{Label: safe.Lit("lease"), Hint: safe.Lit("a TTL such as 90s, a lease ID, or none"), Answer: func(typed string) tea.Cmd {
		lease, err := parseLease(typed)
		if err != nil {
			return views.Toast(err.Error(), true)
		}
		return then(lease)
	}})
}

func (p batches) askLease() tea.Cmd {
	return p.withSelection(func(spans []etcdactions.Span) tea.Cmd {
		return askLease(func(lease etcdactions.Lease) tea.Cmd {
			return views.Send(p.confirmation(etcdactions.LeaseKeys(spans, lease)))
		})
	})
}

func (p batches) askLeasedKey() tea.Cmd {
	return views.Send(pane.AskMsg{Label: safe.Lit("new key:"), Value: p.prefix, Exact: true, Answer: func(key string) tea.Cmd {
		if key == "" {
			return views.Toast("the key name must not be empty", true)
		}

		return askLease(func(lease etcdactions.Lease) tea.Cmd {
			return views.Send(pane.AskMsg{Label: safe.Lit("value"), Exact: true, Answer: func(value string) tea.Cmd {
				return views.Send(p.confirmWithDiff(etcdactions.CreateKey(key, value, lease), &mvccpb.KeyValue{Key: []byte(key), Value: []byte(value)}))
			}})
		})
	}})
}

func (p batches) export() tea.Cmd {
	if p.env.Cluster.ReadOnly() {
		return views.Toast(actions.ReadOnlyReason, true)
	}

	return p.withSelection(func(spans []etcdactions.Span) tea.Cmd {
		file := p.env.Now().Format("etcd-keys-20060102-150405.json")

		action, target := etcdactions.ExportKeys(spans, file)
		if p.keys.Saved() {
			action, target = etcdactions.ExportSavedKeys(p.keys, spans, file)
		}
		return views.Send(pane.ActMsg{Action: action, Targets: []actions.Target{target}, Across: p.keys.Saved()})
	})
}

func (p batches) askImport() tea.Cmd {
	ask := pane.AskMsg{Label: safe.Lit("import"), Hint: safe.Lit("a file from E, or from etcdctl get -w json"), Complete: views.CompletePath}

	ask.Answer = func(typed string) tea.Cmd {
		return p.env.Go(views.Job{What: "reading an export", Awaited: typed}, func(context.Context) tea.Msg {
			kvs, err := readExport(typed)
			if err != nil {
				return views.Failed(fmt.Errorf("cannot import %s: %w", typed, err))
			}
			return p.confirmWithDiff(etcdactions.ImportKeys(kvs), kvs...)
		})
	}

	return views.Send(ask)
}

func readExport(typed string) ([]*mvccpb.KeyValue, error) {
	path, err := private.Path(typed)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
		return nil, errors.New("not a regular file")
	}

	file, err := os.Open(path)
	if err != nil {
		return nil, errors.Unwrap(err) // without the path
	}
	defer file.Close()

	_, kvs, err := export.Read(file)
	if errors.Is(err, export.ErrFormat) {
		return nil, cmp.Or(adviseOnSnapshot(file, typed), err)
	}
	if err == nil && len(kvs) == 0 {
		err = errors.New("the file has no keys")
	}
	return kvs, err
}

// adviseOnSnapshot says how to get at the keys of a snapshot or an archive. It returns nil for any other file.
func adviseOnSnapshot(file *os.File, typed string) error {
	head := make([]byte, 64<<10)
	n, _ := file.ReadAt(head, 0) // the file may be shorter

	var what string
	switch {
	case snapfile.BeginsDatabase(head[:n]):
		what = "an etcd snapshot"
	case snapfile.Compression(file.Name()) != "":
		what = "an archive"
	default:
		return nil
	}

	return fmt.Errorf("this is %s, not an export. Open it with fathom --source %s, then export keys with E and import that file, "+
		"or restore one key with H and Ctrl-P", what, typed)
}

func (p batches) confirmWithDiff(batch *etcdactions.Batch, wanted ...*mvccpb.KeyValue) pane.ActMsg {
	m := p.confirmation(batch)
	m.Detail = func(ctx context.Context, _ string) [][]draw.Span { return etcdviews.DiffToValues(ctx, p.env, wanted) }

	return m
}
