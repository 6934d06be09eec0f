package kube

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
)

// Describer is Object of package cluster/describe, which is too heavy for the many packages that import this one.
type Describer func(ctx context.Context, answers http.RoundTripper, resource schema.GroupVersionResource, kind, namespace, name string) (text string, ok bool, err error)

func DescribeView(describe Describer) views.View {
	return views.View{Name: "describe", Object: true, OfObject: views.ShowObject("describe"),
		Keys: []views.Key{editKey(), includeSecretsKey(), nextContainerKey()}, Over: []keymap.Scope{keymap.Text, keymap.Scroll}, Needs: views.Objects, Open: describe.open}
}

func (describe Describer) open(env *views.Env, r pane.Ref) (pane.Pane, error) {
	if r.Mode == environmentMode {
		return newEnvironment(env, r), nil
	}

	return document.New(env, r, describeLine, func(ctx context.Context, _ string) (document.Page, error) {
		ctx, ledger := coverage.Track(ctx)
		text, err := fetchDescription(ctx, describe, env, r.Object)
		if err != nil {
			return document.Page{}, err
		}

		gaps := ledger.Gaps()
		return document.Page{Text: markUnknownSections(text, gaps), Gaps: gaps}, nil
	}), nil
}

// describeLine colours the field names in the output of kubectl describe.
func describeLine(s string) []draw.Span {
	body := strings.TrimLeft(s, " ")
	i := strings.Index(body, ":")
	if i <= 0 || i > 40 || i+1 < len(body) && body[i+1] != ' ' || strings.Contains(body[:i], "  ") {
		return []draw.Span{{Text: safe.Bounded(s, document.MaxLineCells)}}
	}
	i += len(s) - len(body)
	return []draw.Span{{Text: safe.Bounded(s[:i+1], document.MaxLineCells), Style: theme.Key}, {Text: safe.Bounded(s[i+1:], document.MaxLineCells)}}
}

// fetchDescription returns the output of kubectl describe. Its code only receives masked objects. Secrets are described by fathom,
// because kubectl prints the tokens of service accounts.
func fetchDescription(ctx context.Context, describe Describer, e *views.Env, o pane.Object) (string, error) {
	if o.GVR.GroupResource() == (schema.GroupResource{Resource: "secrets"}) {
		u, err := FetchObject(ctx, e.Hub, o)
		if err != nil {
			return "", err
		}
		return describeSecret(u.Object, e.Dump() != nil), nil
	}
	var masker mask.Masker // events and statuses may repeat the object's passwords
	transport := &describeTransport{ctx: mask.Learning(ctx, &masker), reader: e.Hub, saved: e.Hub.Saved()}
	s, ok, err := describe(ctx, transport, o.GVR, o.Kind, o.Namespace, o.Name)
	if !ok {
		return "", fmt.Errorf("describe is not supported for kind %s; press y to view the YAML", o.Kind)
	}
	if err != nil {
		return "", fmt.Errorf("describing %s %s: %s", o.Kind, document.NameOf(o), cluster.Explain(cmp.Or(transport.firstErr, err)))
	}
	views.Formatting(ctx)
	return masker.Text(s), nil
}

// describeSecret describes a Secret like kubectl, but shows only the size of every value.
func describeSecret(o map[string]any, mayBeRedacted bool) string {
	sizes := map[string]int{}
	redacted := map[string]bool{}
	for _, field := range []string{"data", "stringData"} {
		values, _, _ := unstructured.NestedMap(o, field)
		for k, v := range values {
			s, _ := v.(string)
			sizes[k] = len(s)
			redacted[k] = mayBeRedacted && mask.Redacted(s)
			if b, err := base64.StdEncoding.DecodeString(s); err == nil && field == "data" {
				sizes[k] = len(b)
			}
		}
	}
	tree, _ := mask.Object(o, mask.Options{})
	u := unstructured.Unstructured{Object: tree.(map[string]any)}
	kind, _, _ := unstructured.NestedString(u.Object, "type")

	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 8, 2, ' ', 0)
	fmt.Fprintf(w, "Name:\t%s\nNamespace:\t%s\n", u.GetName(), u.GetNamespace())
	pairs := func(title, sep string, m map[string]string) {
		if len(m) == 0 {
			fmt.Fprintf(w, "%s:\t<none>\n", title)
		}
		title += ":"
		for _, k := range slices.Sorted(maps.Keys(m)) {
			fmt.Fprintf(w, "%s\t%s%s%s\n", title, k, sep, strings.ReplaceAll(strings.TrimSpace(m[k]), "\n", "\n\t  "))
			title = ""
		}
	}
	pairs("Labels", "=", u.GetLabels())
	notes := u.GetAnnotations()
	delete(notes, corev1.LastAppliedConfigAnnotation) // as kubectl does
	pairs("Annotations", ": ", notes)
	if t := u.GetCreationTimestamp(); !t.IsZero() {
		fmt.Fprintf(w, "Created:\t%s\n", t.UTC().Format("2006-01-02 15:04:05Z"))
	}
	if fixed, _, _ := unstructured.NestedBool(u.Object, "immutable"); fixed {
		fmt.Fprint(w, "Immutable:\ttrue\n")
	}
	fmt.Fprintf(w, "\nType:\t%s\n\nData\n====\n", kind)
	for _, k := range slices.Sorted(maps.Keys(sizes)) {
		if redacted[k] { // the size would be the marker's
			fmt.Fprintf(w, "%s:\t<redacted>\n", k)
			continue
		}
		fmt.Fprintf(w, "%s:\t%s\n", k, figure.Plural(sizes[k], "byte"))
	}
	w.Flush()
	return b.String()
}
