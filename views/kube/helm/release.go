package helm

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"fathom/internal/mask"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
)

func ReleaseView() views.View {
	return views.View{Name: "release", Object: true, Title: "Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Open: newRelease((*release).text)}
}

func ValuesView() views.View {
	return views.View{Name: "values", Object: true, Title: "Values of a Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Open: newRelease((*release).valuesText)}
}

func ReleaseDiffView() views.View {
	return views.View{Name: "release-diff", Object: true, Title: "Changes of a Helm release", Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Open: newReleaseDiff}
}

// newRelease returns how to open a revision, of which text returns what is shown.
func newRelease(text func(*release) string) func(*views.Env, pane.Ref) (pane.Pane, error) {
	return func(env *views.Env, r pane.Ref) (pane.Pane, error) {
		d := document.New(env, r, document.YAMLLine, func(ctx context.Context, _ string) (document.Page, error) {
			rel, err := readRelease(ctx, env.Hub, r.Object)
			if err != nil {
				return document.Page{}, err
			}
			maskReleases(mask.Options{Err: ctx.Err}, rel)
			return document.Page{Text: text(rel)}, nil
		})
		name, revision, _ := releaseName(r.Object.Name)
		d.Scope = fmt.Sprintf("%s/%s, revision %d", r.Object.Namespace, name, revision)
		return d, nil
	}
}

// newReleaseDiff shows what has changed in the chart, the values and the manifests since the revision in the object's Base.
func newReleaseDiff(env *views.Env, r pane.Ref) (pane.Pane, error) {
	name, revision, _ := releaseName(r.Object.Name)
	base := pane.Object{GVR: secretResource.GVR, Kind: secretResource.Kind, Namespace: r.Object.Namespace, Name: ReleaseSecret(name, int(r.Object.Base))}
	d := document.New(env, r, document.DiffSpans, func(ctx context.Context, _ string) (document.Page, error) {
		after, err := readRelease(ctx, env.Hub, r.Object)
		if err != nil {
			return document.Page{}, err
		}
		before, err := readRelease(ctx, env.Hub, base)
		if err != nil {
			return document.Page{}, err
		}
		tag := codec.NewTag()
		maskReleases(mask.Options{Err: ctx.Err, Tag: tag}, before, after)
		diff := codec.DiffTagged(before.text(), after.text())
		if diff.Added+diff.Removed == 0 {
			return document.Page{Text: "# Both revisions have the same chart, values and manifests.\n"}, nil
		}
		return document.Page{Text: strings.Join(withObjects(diff), "\n") + "\n"}, nil
	})
	d.Scope = fmt.Sprintf("%s/%s, revision %d to %d", r.Object.Namespace, name, r.Object.Base, revision)
	return d, nil
}

// withObjects formats a difference. Where lines are left out, it says to which object those after them belong.
func withObjects(d codec.Difference) []string {
	lines, object, at := document.DiffLines(d, 0), "", 0
	for i, line := range lines {
		n := 1 // of d.Lines that this one stands for
		_, err := fmt.Sscanf(strings.ReplaceAll(line, ",", ""), "@@ %d", &n)
		for end := min(at+n, len(d.Lines)); at < end; at++ {
			if name, ok := strings.CutPrefix(d.Lines[at].Text, manifestStart); ok {
				object = name
			}
		}
		if err == nil && object != "" && i < len(lines)-1 {
			lines[i] += " " + object
		}
	}
	return lines
}

// manifestStart begins a manifest, and is followed by its kind and name.
const manifestStart = "--- # "

// record is the part of Helm's record of a revision that is shown.
type record struct {
	Info struct {
		Description string `json:"description"`
	} `json:"info"`
	Chart struct {
		Metadata struct {
			Name       string `json:"name"`
			Version    string `json:"version"`
			AppVersion string `json:"appVersion"`
		} `json:"metadata"`
	} `json:"chart"`
	Config   json.RawMessage `json:"config"`
	Manifest string          `json:"manifest"`
	Hooks    []struct {
		Manifest string   `json:"manifest"`
		Events   []string `json:"events"`
	} `json:"hooks"`
	ApplyMethod string `json:"apply_method"` // "ssa" if Helm 4 has applied it on the server
}

// release is a revision with its values and manifests parsed. Its secrets are in clear text until maskReleases is called.
type release struct {
	record
	values    any
	manifests []any // one that cannot be parsed is a string
}

func readRelease(ctx context.Context, h *watchers.Hub, secret pane.Object) (*release, error) {
	u, err := kube.FetchObject(ctx, h, secret)
	if err != nil {
		return nil, err
	}
	r, err := decodeRelease(watchers.TextAt(u.Object, "data", "release"))
	if err == nil {
		err = r.parse(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("reading release %s: %w", secret.Name, err)
	}
	return r, nil
}

// Limits of a release. Kubernetes limits a Secret to 1 MiB, but this one is compressed, and an item takes up to 1 KB while it is parsed.
const (
	maxRelease      = 32 << 20  // bytes
	maxReleaseItems = 1_000_000 // in all of its manifests; see items
	maxPartItems    = 200_000   // in its values, or in one manifest
)

var errReleaseTooLarge = errors.New("it is too large to be shown here; helm get shows it")

// items estimates how many values a text in YAML or JSON has.
func items(text string) int { return strings.Count(text, "\n") + strings.Count(text, ",") + 1 }

// decodeRelease decodes what Helm stores: JSON, compressed, and in base64 twice, once by Helm and once by Kubernetes.
func decodeRelease(data string) (*release, error) {
	outer, err := base64.StdEncoding.DecodeString(data)
	if err != nil {
		return nil, fmt.Errorf("decode it: %w", err)
	}
	raw, err := base64.StdEncoding.DecodeString(string(outer))
	if err != nil {
		return nil, fmt.Errorf("decode it: %w", err)
	}
	if zipped, err := gzip.NewReader(bytes.NewReader(raw)); err == nil { // old releases are not compressed
		if raw, err = io.ReadAll(io.LimitReader(zipped, maxRelease)); err != nil {
			return nil, fmt.Errorf("decompress it: %w", err)
		}
	}
	if len(raw) == maxRelease || bytes.Count(raw, []byte(",")) > maxReleaseItems {
		return nil, errReleaseTooLarge
	}
	r := &release{}
	if err := json.Unmarshal(raw, &r.record); err != nil {
		return nil, fmt.Errorf("decode it: %w", err)
	}
	return r, nil
}

// parse parses the values and the manifests.
func (r *release) parse(ctx context.Context) error {
	texts := []string{"", r.Manifest}
	for _, h := range r.Hooks {
		texts = append(texts, h.Manifest)
	}
	text := strings.Join(texts, "\n---\n")
	if items(string(r.Config)) > maxPartItems || items(text) > maxReleaseItems {
		return errReleaseTooLarge
	}
	var values map[string]any
	if len(r.Config) > 0 {
		if err := json.Unmarshal(r.Config, &values); err != nil {
			return fmt.Errorf("decode its values: %w", err)
		}
	}
	r.values = values
	for part := range strings.SplitSeq(text, "\n---") {
		var o map[string]any
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case items(part) > maxPartItems: // the secrets in it would not be known, so nothing else can be shown either
			return errReleaseTooLarge
		case yaml.Unmarshal([]byte(part), &o) != nil:
			r.manifests = append(r.manifests, part)
		case len(o) > 0:
			r.manifests = append(r.manifests, o)
		}
	}
	return nil
}

// quotedValue matches a value that the API server quotes when it refuses an object: a string, or a whole structure.
var quotedValue = regexp.MustCompile(`(?i)\b(value: )(?:"(?:[^"\\]|\\.)*"|\S*[{\[].*[}\]])`)

// withoutValues returns the first line of what Helm says, without the values in it. They may be secrets of another revision, and further
// lines are a comparison of whole objects.
func withoutValues(said string) string {
	first, _, _ := strings.Cut(strings.TrimSpace(said), "\n")
	return quotedValue.ReplaceAllString(first, "${1}…")
}

// maskReleases masks the secrets of some revisions. What is secret in one place is masked in all.
func maskReleases(o mask.Options, releases ...*release) {
	var all []any
	for _, r := range releases {
		all = append(append(all, r.values, withoutValues(r.Info.Description)), r.manifests...)
	}
	mask.Related(all, o)
	for _, r := range releases {
		r.Info.Description, _ = all[1].(string)
		r.values, r.manifests, all = all[0], all[2:2+len(r.manifests)], all[2+len(r.manifests):]
	}
}

// valuesText returns the values that were given.
func (r *release) valuesText() string {
	if m, ok := r.values.(map[string]any); r.values == nil || ok && len(m) == 0 {
		return "# No values were given, so those of the chart apply.\n"
	}
	text, err := yaml.Marshal(r.values)
	if err != nil {
		return "# The values cannot be shown: " + strings.ReplaceAll(err.Error(), "\n", " ") + "\n"
	}
	return string(text)
}

// text returns the chart of a release, its values, and the manifests that came out of it.
func (r *release) text() string {
	var b strings.Builder
	m := &r.Chart.Metadata
	fmt.Fprintf(&b, "# Chart %s %s (app version %s)\n# %s\n\n# Values that were given\n", m.Name, m.Version, m.AppVersion, r.Info.Description)
	b.WriteString(r.valuesText() + "\n# Manifests\n")
	for _, o := range r.manifests {
		if broken, ok := o.(string); ok {
			b.WriteString("---\n# This manifest is not valid YAML, so it is not shown" + templateOf(broken) + ".\n")
		} else if text, err := yaml.Marshal(o); err == nil {
			m, _ := o.(map[string]any)
			b.WriteString(manifestStart + strings.Join(strings.Fields(watchers.TextAt(m, "kind")+" "+watchers.TextAt(m, "metadata", "name")), " ") + "\n")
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
