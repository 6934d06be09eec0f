// Package helm reads what Helm records of its releases: their revisions, and the chart, values and objects of each. It
// masks the secrets in them, and knows which objects Helm keeps. Changes are left to helm itself.
package helm

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/internal/yamltext"
	"fathom/watchers"
)

// ManifestStart begins a manifest, and is followed by its kind and name.
const ManifestStart = "--- # "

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
	Config      json.RawMessage `json:"config"`
	Manifest    string          `json:"manifest"`
	Hooks       []Hook          `json:"hooks"`
	ApplyMethod string          `json:"apply_method"` // "ssa" if Helm 4 has applied it on the server
}

// Release is a revision with its values and manifests parsed. Its secrets are in clear text until [Mask] is called.
type Release struct {
	record
	values    any
	manifests []any // one that cannot be parsed is a string
}

// Limits of a release. Kubernetes limits a Secret to 1 MiB, but this one is compressed, and an item takes up to 1 KB while it is parsed.
const (
	maxRelease      = 32 << 20  // bytes
	maxReleaseItems = 1_000_000 // in all of its manifests; see items
	maxPartItems    = 200_000   // in its values, or in one manifest
)

var errTooLarge = errors.New("the release is too large to display; use helm get")

var errRedacted = coverage.AsNotCollected(errors.New("the release is redacted in the dump"))

// items estimates how many values a text in YAML or JSON has.
func items(text string) int { return strings.Count(text, "\n") + strings.Count(text, ",") + 1 }

// Decode decodes what Helm stores in an object: JSON, compressed, in base64. In a Secret, Kubernetes adds base64 again.
func Decode(o *unstructured.Unstructured) (*Release, error) {
	var release *Release

	payload, err := payloadOf(o)
	if err == nil {
		release, err = payload.decode()
	}
	if err != nil && !errors.Is(err, errTooLarge) && isRedacted(o) {
		return nil, errRedacted
	}

	return release, err
}

func isRedacted(o *unstructured.Unstructured) bool {
	return mask.Redacted(watchers.TextAt(o.Object, "data", payloadKey))
}

// Payload is the record of a revision as Helm has encoded it.
type Payload []byte

const payloadKey = "release"

func payloadOf(o *unstructured.Unstructured) (Payload, error) {
	text := watchers.TextAt(o.Object, "data", payloadKey)
	if o.GetKind() == ConfigMaps.Kind {
		return Payload(text), nil
	}

	payload, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("cannot decode: %w", err)
	}

	return payload, nil
}

// open returns the JSON, which is only decompressed as far as it is read.
func (p Payload) open() (io.Reader, error) {
	raw, err := base64.StdEncoding.AppendDecode(nil, p)
	if err != nil {
		return nil, fmt.Errorf("cannot decode: %w", err)
	}

	zipped, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil { // old releases are not compressed
		return bytes.NewReader(raw), nil
	}

	return io.LimitReader(zipped, maxRelease), nil
}

func (p Payload) decode() (*Release, error) {
	text, err := p.open()
	if err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(text)
	if err != nil {
		return nil, fmt.Errorf("cannot decompress: %w", err)
	}
	if len(raw) == maxRelease || bytes.Count(raw, []byte(",")) > maxReleaseItems {
		return nil, errTooLarge
	}
	r := &Release{}
	if err := json.Unmarshal(raw, &r.record); err != nil {
		return nil, fmt.Errorf("cannot decode: %w", err)
	}
	return r, nil
}

// Parse parses the values and the manifests.
func (r *Release) Parse(ctx context.Context) error {
	texts := []string{"", r.Manifest}
	for _, h := range r.Hooks {
		texts = append(texts, h.Manifest)
	}
	text := strings.Join(texts, "\n---\n")
	if items(string(r.Config)) > maxPartItems || items(text) > maxReleaseItems {
		return errTooLarge
	}
	var values map[string]any
	if len(r.Config) > 0 {
		if err := json.Unmarshal(r.Config, &values); err != nil {
			return fmt.Errorf("cannot decode values: %w", err)
		}
	}
	r.values = values
	for part := range strings.SplitSeq(text, "\n---") {
		var o map[string]any
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case items(part) > maxPartItems: // the secrets in it would not be known, so nothing else can be shown either
			return errTooLarge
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

// Mask masks the secrets of some revisions. What is secret in one place is masked in all.
func Mask(o mask.Options, releases ...*Release) { maskWith(o, nil, releases...) }

// MaskBeside masks objects or texts that are shown for some revisions, which it leaves as they are.
func MaskBeside(ctx context.Context, o mask.Options, shown []any, releases ...*Release) error {
	copies := make([]*Release, len(releases))
	for i, r := range releases {
		copies[i] = &Release{record: r.record}
		if err := copies[i].Parse(ctx); err != nil {
			return err
		}
	}

	maskWith(o, shown, copies...)
	return ctx.Err()
}

func maskWith(o mask.Options, shown []any, releases ...*Release) {
	all := slices.Clone(shown)
	for _, r := range releases {
		all = append(append(all, r.values, withoutValues(r.Info.Description)), r.manifests...)
	}
	mask.Related(all, o)
	all = all[copy(shown, all):]
	for _, r := range releases {
		r.Info.Description, _ = all[1].(string)
		r.values, r.manifests, all = all[0], all[2:2+len(r.manifests)], all[2+len(r.manifests):]
	}
}

// ValuesText returns the values that were given.
func (r *Release) ValuesText() string { return r.formatValues(yaml.Marshal) }

func (r *Release) formatValues(marshal func(any) ([]byte, error)) string {
	if m, ok := r.values.(map[string]any); r.values == nil || ok && len(m) == 0 {
		return "# No user-supplied values; the chart defaults apply.\n"
	}
	text, err := marshal(r.values)
	if err != nil {
		return "# The values cannot be shown: " + strings.ReplaceAll(err.Error(), "\n", " ") + "\n"
	}
	return string(text)
}

// Text returns the chart of a release, its values, and the manifests that came out of it.
func (r *Release) Text() string { return r.format(yaml.Marshal) }

// TextForDiff is [Release.Text] in the form of [yamltext.ForDiff].
func (r *Release) TextForDiff() string { return r.format(yamltext.ForDiff) }

func (r *Release) format(marshal func(any) ([]byte, error)) string {
	var b strings.Builder
	m := &r.Chart.Metadata
	fmt.Fprintf(&b, "# Chart %s %s (app version %s)\n# %s\n\n# User-supplied values\n", m.Name, m.Version, m.AppVersion, r.Info.Description)
	b.WriteString(r.formatValues(marshal) + "\n# Manifests\n")
	for _, o := range r.manifests {
		if broken, ok := o.(string); ok {
			b.WriteString("---\n# This manifest is not valid YAML, so it is not shown" + templateOf(broken) + ".\n")
		} else if text, err := marshal(o); err == nil {
			m, _ := o.(map[string]any)
			b.WriteString(ManifestStart + strings.Join(strings.Fields(watchers.TextAt(m, "kind")+" "+watchers.TextAt(m, "metadata", "name")), " ") + "\n")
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
	return "; source: " + path
}

// Failure says why helm has failed, without the secrets that it may quote. out is what it has written, and read are the
// revisions that it has worked on.
func Failure(ctx context.Context, out string, err error, read ...*Release) error {
	if err == nil || strings.TrimSpace(out) == "" {
		return err
	}
	_, said, ok := strings.Cut("\n"+out, "\nError: ")
	if !ok {
		return errors.New("helm failed; check the release history for the reason")
	}
	read[0].Info.Description = said
	Mask(mask.Options{Err: ctx.Err}, read...)
	return errors.New("helm: " + read[0].Info.Description)
}
