package kube

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/internal/mask"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
)

// Helm keeps each revision of a release in a Secret. Its labels say everything except the chart.

// releaseName splits the name of such a Secret: sh.helm.release.v1.NAME.v12.
func releaseName(secret string) (release string, revision int, ok bool) {
	rest, ok := strings.CutPrefix(secret, "sh.helm.release.v1.")
	i := strings.LastIndex(rest, ".v")
	if !ok || i < 0 {
		return "", 0, false
	}
	revision, err := strconv.Atoi(rest[i+2:])
	return rest[:i], revision, err == nil
}

// releaseRow is a revision of a release.
type releaseRow struct {
	watchers.Meta // of the Secret
	release       string
	revision      int
	releasedBy
}

func (r *releaseRow) status() string { return r.Labels.Get("status") }

func (r *releaseRow) updated() time.Time {
	if s, err := strconv.ParseInt(r.Labels.Get("modifiedAt"), 10, 64); err == nil {
		return time.Unix(s, 0)
	}
	return r.Created
}

var secretResource = watchers.Resource{GVR: gvr("", "v1", "secrets"), Kind: "Secret", Namespaced: true}

func helmView() views.View {
	return views.View{
		Name: "helm", Aliases: []string{"hm", "chart", "charts", "releases"}, Help: "Helm releases and their history", On: []string{"helm"},
		Over: []keymap.Scope{keymap.Table}, Open: newHelm,
		Keys: []views.Key{views.NewKey("helm.values", "v", "values", (*helm).values).Hinted()},
	}
}

// helm is a list of releases, or of the revisions of one.
type helm struct{ found }

// values shows the values that were given for a release.
func (p *helm) values() tea.Cmd {
	if h, ok := p.Row().(*releaseRow); ok {
		return views.Open(pane.Ref{View: "values", Namespace: h.Namespace, Object: h.object()})
	}
	return views.Toast(p.NoRow(), true)
}

// object returns the Secret of a revision.
func (r *releaseRow) object() pane.Object {
	return pane.Object{GVR: secretResource.GVR, Kind: secretResource.Kind, Namespace: r.Namespace, Name: r.Name, UID: r.UID}
}

// mostGaps is how many revisions of a release may be missing. Helm keeps ten by default, and the last one that worked.
const mostGaps = 50

// newHelm lists the newest revision of each release or, if it is opened from one, all of its revisions.
func newHelm(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type R = *releaseRow
	of, _, _ := releaseName(r.Object.Name)
	key := watchers.Key{GVR: secretResource.GVR, Namespace: r.Namespace}
	row := func(s watchers.Row, newer [][]watchers.Row) watchers.Row {
		release, revision, ok := releaseName(s.GetName())
		if !ok || of == "" && len(newer[0]) > 0 || of != "" && release != of {
			return nil
		}
		return &releaseRow{Meta: *watchers.MetaOf(s), release: release, revision: revision}
	}
	// A revision belongs to those before it, which are thereby superseded. Helm may have deleted some in between.
	next := watchers.Relation{Key: key, Owners: func(s watchers.Row) []string {
		if release, revision, ok := releaseName(s.GetName()); ok {
			var before []string
			for n := revision - 1; n > 0 && n >= revision-mostGaps; n-- {
				before = append(before, fmt.Sprintf("%s/sh.helm.release.v1.%s.v%d", s.GetNamespace(), release, n))
			}
			return before
		}
		return nil
	}}
	p := &helm{}
	p.begin = newReleases(env.Hub, env.Group, func(q watchers.Query) *watchers.Feed {
		return env.Hub.Join(watchers.Join{Of: key, With: []watchers.Relation{next}, Row: row}, q)
	}).begin
	l := views.List{
		One: "release", Sort: "name", Labels: true,
		Columns: []views.Column{
			namespaceColumn(),
			views.Styled("NAME", "name", func(h R) (string, theme.Style) { return h.release, theme.Strong }).WithWidth(24).WithMax(48).WithPriority(0),
			views.Number("REVISION", "revision", func(h R) int64 { return int64(h.revision) }).WithPriority(2).WithMin(8),
			views.Styled("STATUS", "status", func(h R) (string, theme.Style) { return h.status(), releaseStyle(h.status()) }).WithWidth(16).WithPriority(0).Rules(),
			views.Word("CHART", "chart", func(h R) string { return h.chart }).WithWidth(24).WithMax(48).WithPriority(1),
			views.Word("APP VERSION", "appVersion", func(h R) string { return h.app }).WithWidth(11).WithMax(24).WithPriority(2),
			views.When("UPDATED", "updatedAt", R.updated).WithPriority(2),
		},
		None: "no Helm releases here",
	}
	if of != "" {
		l.Scope, l.Sort, l.Desc = of, "revision", true
	}
	l.Enter = func(row watchers.Row) tea.Cmd {
		to := pane.Ref{View: "helm", Namespace: row.GetNamespace(), Object: row.(R).object()}
		if of != "" {
			to.View = "release"
		}
		return views.Open(to)
	}
	return p, p.list(env, r, l)
}

func releaseStyle(status string) theme.Style {
	switch {
	case status == "deployed":
		return theme.Good
	case status == "failed":
		return theme.Bad
	case strings.HasPrefix(status, "pending"):
		return theme.Warn
	}
	return theme.Dim
}

func releaseView() views.View {
	return views.View{Name: "release", Object: true, Title: "Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Open: newRelease((*release).text)}
}

func valuesView() views.View {
	return views.View{Name: "values", Object: true, Title: "Values of a Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Open: newRelease((*release).values)}
}

// release is the part of Helm's record that is shown.
type release struct {
	Info struct {
		Description string `json:"description"`
	} `json:"info"`
	Chart    helmChart      `json:"chart"`
	Config   map[string]any `json:"config"`
	Manifest string         `json:"manifest"`
	Hooks    []struct {
		Manifest string `json:"manifest"`
	} `json:"hooks"`
}

// helmChart is the part of a chart that is shown.
type helmChart struct {
	Metadata struct {
		Name       string `json:"name"`
		Version    string `json:"version"`
		AppVersion string `json:"appVersion"`
	} `json:"metadata"`
}

// newRelease returns how to open a revision, of which text returns what is shown.
func newRelease(text func(*release, context.Context) string) func(*views.Env, pane.Ref) (pane.Pane, error) {
	return func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		return views.NewDocument(env, r, views.YAMLLine, func(ctx context.Context, _ string) (views.Page, error) {
			u, err := fetchObject(ctx, env.Hub, r.Object)
			if err != nil {
				return views.Page{}, err
			}
			data, _, _ := unstructured.NestedString(u.Object, "data", "release")
			rel := &release{}
			if err := decodeRelease(data, rel); err != nil {
				return views.Page{}, fmt.Errorf("reading release %s: %w", r.Object.Name, err)
			}
			return views.Page{Text: text(rel, ctx)}, nil
		}), nil
	}
}

// maxRelease limits the size of a release, in bytes. Kubernetes limits a Secret to 1 MiB, but this one is compressed.
const maxRelease = 32 << 20

// decodeRelease decodes what Helm stores: JSON, compressed, and in base64 twice, once by Helm and once by Kubernetes.
func decodeRelease(data string, into any) error {
	outer, err := base64.StdEncoding.DecodeString(data)
	if err != nil {
		return fmt.Errorf("decode it: %w", err)
	}
	raw, err := base64.StdEncoding.DecodeString(string(outer))
	if err != nil {
		return fmt.Errorf("decode it: %w", err)
	}
	if zipped, err := gzip.NewReader(bytes.NewReader(raw)); err == nil { // old releases are not compressed
		if raw, err = io.ReadAll(io.LimitReader(zipped, maxRelease)); err != nil {
			return fmt.Errorf("decompress it: %w", err)
		}
	}
	if err := json.Unmarshal(raw, into); err != nil {
		return fmt.Errorf("decode it: %w", err)
	}
	return nil
}

// masked masks the secrets in the values and manifests of a release. A manifest that cannot be parsed becomes a text.
func (r *release) masked(ctx context.Context) (values any, manifests []any) {
	all, text := []any{r.Config, r.Info.Description}, "\n"+r.Manifest
	for i := range r.Hooks {
		text += "\n---\n" + r.Hooks[i].Manifest
	}
	for part := range strings.SplitSeq(text, "\n---") {
		var o map[string]any
		if yaml.Unmarshal([]byte(part), &o) != nil {
			all = append(all, part)
		} else if len(o) > 0 {
			all = append(all, o)
		}
	}
	mask.Related(all, mask.Options{Err: ctx.Err})
	r.Info.Description, _ = all[1].(string)
	return all[0], all[2:]
}

// values returns the values that were given, with secrets masked.
func (r *release) values(ctx context.Context) string {
	values, _ := r.masked(ctx)
	return r.valuesText(values)
}

func (r *release) valuesText(masked any) string {
	if len(r.Config) == 0 {
		return "# No values were given, so those of the chart apply.\n"
	}
	text, err := yaml.Marshal(masked)
	if err != nil {
		return "# The values cannot be shown: " + strings.ReplaceAll(err.Error(), "\n", " ") + "\n"
	}
	return string(text)
}

// text returns the chart of a release, its values, and the manifests that came out of it, with secrets masked.
func (r *release) text(ctx context.Context) string {
	var b strings.Builder
	values, manifests := r.masked(ctx)
	m := &r.Chart.Metadata
	fmt.Fprintf(&b, "# Chart %s %s (app version %s)\n# %s\n\n# Values that were given\n", m.Name, m.Version, m.AppVersion, strings.ReplaceAll(r.Info.Description, "\n", " "))
	b.WriteString(r.valuesText(values) + "\n# Manifests\n")
	for _, o := range manifests {
		b.WriteString("---\n")
		if broken, ok := o.(string); ok {
			b.WriteString("# This manifest is not valid YAML, so it is not shown" + templateOf(broken) + ".\n")
		} else if text, err := yaml.Marshal(o); err == nil {
			b.Write(text)
		}
	}
	return b.String()
}

// templateOf says from which template of the chart a manifest comes, according to the comment that Helm puts above it.
func templateOf(manifest string) string {
	_, path, ok := strings.Cut(manifest, "\n# Source: ")
	if path, _, _ = strings.Cut(path, "\n"); !ok {
		return ""
	}
	return ": it comes from " + path
}
