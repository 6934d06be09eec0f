package forecast

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
)

// TestCases plays the files in testdata on shop.yaml. A case has the sections "present" (merged into the cluster), "deny"
// (kinds), "pending" (a pod), "apply" or "delete", and ends with "want: NAME". FATHOM_UPDATE=1 writes that; then read the difference.
func TestCases(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txtar")
	if len(files) == 0 {
		t.Fatal("no cases")
	}

	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		must(t, err)

		sections := map[string]string{}
		for i, section := range archive.Files {
			name, isLast := strings.CutPrefix(section.Name, "want: ")
			if sections[name] = string(section.Data); !isLast {
				continue
			}

			t.Run(name, func(t *testing.T) {
				if got := play(t, sections); os.Getenv("FATHOM_UPDATE") != "" {
					archive.Files[i].Data = []byte(got)
					must(t, os.WriteFile(file, txtar.Format(archive), 0o644))
				} else if got != sections[name] {
					t.Errorf("got\n%swant\n%s", got, sections[name])
				}
			})
			clear(sections)
		}
	}
}

func play(t *testing.T, sections map[string]string) string {
	hub := newShop(t, sections["present"], strings.Fields(sections["deny"]), sections["pending"])

	var wanted []Change
	for _, o := range parse(t, sections["apply"]+sections["delete"]) {
		wanted = append(wanted, Change{Of: resourceOf(o.GroupVersionKind()), After: o})
	}

	proposer := &Proposer{Hub: hub, Deletes: sections["delete"] != "", ReadsSecrets: true}
	changes, err := proposer.Propose(t.Context(), wanted)
	must(t, err)

	result, err := Run(t.Context(), hub, changes, Options{ReadsSecrets: true})
	must(t, err)

	var out strings.Builder
	fmt.Fprintln(&out, result.Changed, "changed")

	for _, f := range append(result.Findings, proposer.resets...) {
		fmt.Fprintf(&out, "%s %s, %s: %s <- %s\n  %s\n", f.Severity, f.Category, f.When, diagnosis.Describe(f.Object), f.Blame, f.Sentences())
	}
	for _, f := range result.Resolved {
		fmt.Fprintf(&out, "resolved: %s: %s\n", diagnosis.Describe(f.Object), f.Why)
	}
	if sections["deny"] != "" {
		fmt.Fprintln(&out, "not checked: "+strings.Join(append(result.Unchecked, result.Limits...), "\nnot checked: "))
	}

	return out.String() + "\n"
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// brokenServer fails every dry run of a new object.
type brokenServer struct {
	DryRunner
	err error
}

func (s brokenServer) Create(context.Context, schema.GroupVersionResource, *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	return nil, s.err
}

func TestDryRunErrors(t *testing.T) {
	byProxy := &apierrors.StatusError{ErrStatus: metav1.Status{Code: 403, Reason: metav1.StatusReasonForbidden, Message: "access denied"}}

	for err, want := range map[error]string{
		byProxy:                                 "0 rejected, incomplete: false",
		apierrors.NewServiceUnavailable("down"): "0 rejected, incomplete: true",
		apierrors.NewForbidden(schema.GroupResource{Resource: "configmaps"}, "new", errors.New("exceeded quota")): "1 rejected, incomplete: false",
	} {
		o := parse(t, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: new}")[0]
		p := &Proposer{Hub: newShop(t, "", nil, ""), DryRuns: brokenServer{err: err}}

		_, failed := p.Propose(t.Context(), []Change{{Of: resourceOf(o.GroupVersionKind()), After: o}})
		must(t, failed)

		var result Result
		p.AddTo(&result)

		if got := fmt.Sprintf("%d rejected, incomplete: %t", len(result.Findings), result.IsIncomplete); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}
