package keys

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/diff/linediff"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// crossCheck compares an object in etcd with the API server's answer. It is read on request.
type crossCheck struct{ *document.Document }

func CrossCheckView() views.View {
	return views.View{Name: "crosscheck", FollowsSource: true, Object: true, Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Etcd | views.APIServer, Open: newCrossCheck}
}

func newCrossCheck(env *views.Env, r pane.Ref) (pane.Pane, error) {
	reader, k := keys.NewReader(env.Cluster.Etcd()), env.Cluster.APIServer()
	if r.Object.Key == "" {
		return nil, errors.New("no object to compare: select one in its list or in :keys and press V")
	}
	p := &crossCheck{}
	p.Document = document.NewDiff(env, r, crossLine, func(ctx context.Context, _ string) (document.Page, error) {
		c, err := reader.CrossCheck(ctx, k, r.Object.Key)
		if errors.Is(err, keys.ErrNoKey) && r.Object.OtherKey != "" {
			c, err = reader.CrossCheck(ctx, k, r.Object.OtherKey)
		}
		if err != nil {
			return document.Page{}, err
		}
		return document.Page{Text: crossText(c)}, nil
	})
	return p, nil
}

// crossText formats a comparison: the verdict, the fields that differ, and a diff of both sides.
func crossText(c keys.CrossCheck) string {
	var b strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&b, "%-11s %s\n", name+":", safe.String(fmt.Sprintf(format, args...)))
	}
	line("Object", "%s %s in %s", c.Format.Kind, c.GVR.Resource, c.Format.APIVersion)
	line("Key", "%s", c.Key)
	line("Stored", "%s, revision %d, read from %s", c.Format.Format, c.Stored.ModRevision, c.Stored.Member)
	if c.Served == "" {
		line("Served", "resourceVersion %s, same API version as stored", c.ResourceVersion)
	} else {
		line("Served", "resourceVersion %s, API version %s", c.ResourceVersion, c.Served)
	}
	if c.Note != "" {
		line("Note", "%s", c.Note)
	}
	line("Verdict", "%s", c.Verdict)
	const most = 100
	for i, d := range c.Differences {
		if i == most {
			line("Differs", "and %d more fields", len(c.Differences)-most)
			break
		}
		line("Differs", "%s: stored %s, served %s", d.Path, fieldValue(d.Stored), fieldValue(d.Served))
	}
	b.WriteByte('\n')
	if c.StoredYAML == c.ServedYAML {
		same := strings.ReplaceAll(strings.TrimRight(c.StoredYAML, "\n"), "\n", "\n ") // unchanged lines begin with a space, as in a diff
		return b.String() + "Identical in etcd and the API server:\n " + same + "\n"
	}
	b.WriteString("Diff (- stored in etcd, + served by the API server):\n")
	for _, l := range linediff.Lines(c.StoredYAML, c.ServedYAML) {
		b.WriteString(" -+"[l.Kind:l.Kind+1] + l.Text + "\n")
	}
	return b.String()
}

// maxFieldValue limits the length of a value in the list of differences, in bytes.
const maxFieldValue = 120

func fieldValue(v any) string {
	if v == nil {
		return "nothing"
	}
	data, err := json.Marshal(v)
	if err != nil {
		return "?"
	}
	s := string(data)
	if len(s) > maxFieldValue {
		s = strings.ToValidUTF8(s[:maxFieldValue], "") + "…"
	}
	return s
}

// crossLine colours a line of the list, or an unchanged one of the diff.
func crossLine(s string) []draw.Span {
	switch {
	case strings.HasPrefix(s, "Differs:"):
		return []draw.Span{{Text: safe.Bounded(s, document.MaxLineCells), Style: theme.Warn}}
	case s == "":
		return nil
	case s[0] == ' ':
		return append([]draw.Span{{Text: safe.Lit(" ")}}, document.YAMLLine(s[1:])...)
	}
	return document.YAMLLine(s)
}

// OtherSide implements sided. It opens the value in etcd.
func (p *crossCheck) OtherSide() tea.Cmd {
	return views.Open(pane.Ref{View: "value", Namespace: p.Opened.Namespace, Object: p.Opened.Object})
}

// CrossCheck implements sided.
func (p *crossCheck) CrossCheck() tea.Cmd { return p.Refresh() }

// objectAt returns the object with a key, in the version in which it is stored.
func objectAt(prefix, key, apiVersion, kind string) (pane.Object, error) {
	id, err := codec.ObjectOf(prefix, key)
	if err != nil {
		return pane.Object{}, err
	}
	gvr, err := id.Stored(apiVersion)
	if err != nil {
		return pane.Object{}, err
	}
	return pane.Object{GVR: gvr, Kind: kind, Namespace: id.Namespace, Name: id.Name}, nil
}

// objectUnder opens the object with a key as the API server returns it. It reads the key to find out the object's version.
func objectUnder(e *views.Env, keys *keys.Reader, key string) tea.Cmd {
	if key == "" {
		return views.Toast(onPrefix, true)
	}
	if _, err := codec.ObjectOf(keys.Prefix(), key); err != nil {
		return views.Toast(err.Error(), true)
	}
	return e.Go(views.Job{What: "reading a key"}, func(ctx context.Context) tea.Msg {
		kv, err := getKey(ctx, keys.Get, key)
		if err != nil {
			return views.Failed(err)
		}
		d := codec.Decode(key, kv.Value, codec.Options{Prefix: keys.Prefix(), Err: ctx.Err})
		if d.Format == codec.Encrypted {
			return views.Failed(fmt.Errorf("%q is encrypted, so its API version is unknown; open the object from its list", key))
		}
		o, err := objectAt(keys.Prefix(), key, d.APIVersion, d.Kind)
		if err != nil {
			return views.Failed(err)
		}
		return pane.OpenMsg{Ref: pane.Ref{View: "yaml", Namespace: o.Namespace, Object: o}}
	})
}
