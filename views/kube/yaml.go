package kube

import (
	"context"
	"fmt"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"
	corev1 "k8s.io/api/core/v1"

	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/yamltext"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers"
	"fathom/watchers/feed"
)

func YAMLView() views.View {
	return views.View{Name: "yaml", Object: true, OfObject: views.ShowObject("yaml"), Title: "Object YAML", Keys: []views.Key{
		document.RevealKey(), editKey(), explainKey(),
		views.NewKey("yaml.owners", "o", "field managers", func(d *document.Document) tea.Cmd { return d.Toggle(owners) }).Hinted(),
		views.NewKey("yaml.managed", "m", "show managedFields and last-applied", func(d *document.Document) tea.Cmd { return d.Toggle(managed) }),
	}, Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Objects, Open: newYAML}
}

func newYAML(env *views.Env, r pane.Ref) (pane.Pane, error) {
	d := document.New(env, r, document.YAMLLine, func(ctx context.Context, reveal string) (document.Page, error) {
		return fetchYAML(ctx, env, r.Object, reveal)
	})
	d.Watch(func() *feed.Feed {
		return env.Hub.Open(watchers.Key{GVR: r.Object.GVR, Namespace: r.Object.Namespace, Name: r.Object.Name}, feed.Query{})
	})
	d.Reveal(r.Reveal)
	d.Whole = fmt.Sprintf("kubectl get %s %s", r.Object.GVR.GroupResource(), r.Object.Name)
	if r.Object.Namespace != "" {
		d.Whole += " -n " + r.Object.Namespace
	}
	d.Whole += " -o yaml"
	d.Instead = "instead: " + d.Whole
	return d, nil
}

// revealSecretKey shows a Secret with its values decoded, as the same key does in its YAML.
func revealSecretKey() views.Key {
	return views.ObjectKey("secrets.reveal", "x", "reveal values for 30 s", func(env *views.Env, o pane.Object) tea.Cmd {
		return views.Open(pane.Ref{View: "yaml", Namespace: o.Namespace, Object: o, Reveal: true})
	}).Hinted().Unmasking()
}

// Parts of the YAML that keys show and hide.
const (
	owners  = "owners"
	managed = "managedFields"
)

// fetchYAML reads an object and returns it as YAML, without managedFields and the copy that kubectl apply keeps, unless they are asked
// for. It masks all secrets except for the revealed one.
func fetchYAML(ctx context.Context, env *views.Env, o pane.Object, reveal string) (document.Page, error) {
	u, err := FetchObject(ctx, env.Hub, o)
	if err != nil {
		return document.Page{}, err
	}
	views.Formatting(ctx)
	entries := changes.Entries(u.Object)
	var known *mask.Masker
	if !document.Shows(ctx, managed) {
		u.SetManagedFields(nil)
		if notes := u.GetAnnotations(); notes[corev1.LastAppliedConfigAnnotation] != "" {
			known = mask.Knowing(u.Object) // the copy may have an earlier password
			delete(notes, corev1.LastAppliedConfigAnnotation)
			u.SetAnnotations(notes)
		}
	}
	tree, r := mask.Object(u.Object, mask.Options{Reveal: reveal, Err: ctx.Err, Known: known})
	if ctx.Err() != nil {
		return document.Page{}, nil
	}
	data, err := yamltext.Marshal(tree)
	if err != nil {
		return document.Page{}, fmt.Errorf("writing %s %s as YAML: %w", o.Kind, document.NameOf(o), err)
	}
	note := maskedNote(r, reveal, env.Cluster.ReadOnly())
	page := document.Page{Text: note + r.Decoded(string(data)), Names: r.Names, All: r.All, Version: u.GetResourceVersion(), Value: r.Value()}
	if document.Shows(ctx, owners) && reveal == "" {
		page.Beside, err = ownersBeside(note+string(data), entries, env.AsOf())
	}
	return page, err
}

// ownersBeside returns who wrote the field in each line of a YAML text, and how long ago.
func ownersBeside(text string, entries []changes.Entry, now time.Time) ([]string, error) {
	lines, err := changes.Owners([]byte(text), entries)
	out := make([]string, len(lines))
	for i, of := range lines {
		if len(of) == 0 {
			continue
		}
		out[i] = of[0].Manager
		if n := len(of) - 1; n > 0 {
			out[i] += fmt.Sprintf(" +%d", n)
		}
		if of[0].Operation == "Apply" {
			out[i] += ", applied"
		}
		if at := of[0].At; !at.IsZero() {
			out[i] += " " + figure.Age(now.Sub(at)) + " ago"
		}
	}
	return out, err
}

// maskedNote returns a comment above the YAML that says what is masked.
func maskedNote(r mask.Result, reveal string, readOnly bool) string {
	n := len(r.Names)
	switch {
	case reveal == mask.AllData && r.All:
		return "# Revealed: all values. Press x to step through them, then c to copy one.\n"
	case reveal != "" && slices.Contains(r.Names, reveal):
		return fmt.Sprintf("# Revealed: %s\n", reveal)
	case !r.Masked:
		return ""
	case readOnly:
		return fmt.Sprintf("# Masked: %s.\n", figure.Plural(n, "value"))
	case r.All:
		return fmt.Sprintf("# Masked: %d values; x reveals them.\n", n)
	case n == 1:
		return "# Masked: 1 value; x reveals it.\n"
	}
	return fmt.Sprintf("# Masked: %d values; x reveals them one at a time.\n", n)
}
