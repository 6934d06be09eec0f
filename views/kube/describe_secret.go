package kube

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/figure"
	"fathom/internal/mask"
)

// describeSecret describes a Secret like kubectl, but shows only the size of every value.
func describeSecret(o map[string]any) string {
	sizes := map[string]int{}
	for _, field := range []string{"data", "stringData"} {
		values, _, _ := unstructured.NestedMap(o, field)
		for k, v := range values {
			s, _ := v.(string)
			sizes[k] = len(s)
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
		fmt.Fprintf(w, "%s:\t%s\n", k, figure.Plural(sizes[k], "byte"))
	}
	w.Flush()
	return b.String()
}
