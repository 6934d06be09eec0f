package cases

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/internal/testutil/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/kinds"
)

// printedRow is what a view says of an object in JSON.
type printedRow struct {
	UID, Kind, Namespace, Name             string
	Verdict, Why, Problem, Cause, CausedBy string
}

func (r printedRow) reason() string { return cmp.Or(r.Problem, r.Why) }

func (r printedRow) isFault() bool { return r.Verdict == "down" || r.Verdict == "degraded" }

// checkAgreement compares each fault with the object's list, its tree and its preview, and then every object of those lists
// with its tree. One view is open at a time, so each has only what it reads itself. Only :faults reads certificates.
func checkAgreement(ctx context.Context, t *testing.T, env *views.Env) {
	catalog := openCatalog(ctx, t, env)
	printed := map[string][]printedRow{}

	rowsOf := func(command string) []printedRow {
		if _, done := printed[command]; !done {
			var out strings.Builder
			var rows []printedRow

			must(t, views.Print(ctx, openPane(t, catalog, command), views.JSONFormat, &out))
			must(t, json.Unmarshal([]byte(out.String()), &rows))
			printed[command] = rows
		}
		return printed[command]
	}

	for _, fault := range rowsOf("faults -A") {
		resource, judged := resourceOfKind(env, fault.Kind)
		if !judged || fault.Cause == "certificate" {
			continue
		}

		commands := []string{resource.FullName() + " -A"}
		if resource.Namespaced { // nothing else has a tree
			commands = append(commands, "xray "+commands[0])
		}

		if fault.Kind == "PersistentVolumeClaim" {
			commands = append(commands, "volumes -A")
		}

		for _, command := range commands {
			rows := rowsOf(command)
			i := slices.IndexFunc(rows, func(r printedRow) bool {
				return r.Name == fault.Name && r.Namespace == fault.Namespace && (r.Kind == "" || r.Kind == fault.Kind)
			})

			if i < 0 || !agrees(rows[i], fault, command) {
				t.Errorf("%s disagrees with %+v: %+v", command, fault, rows[max(i, 0):i+1])
			}
		}

		preview := openPreview(t, catalog, pane.Object{GVR: resource.GVR(), Kind: fault.Kind, Namespace: fault.Namespace, Name: fault.Name})
		if v := preview.(interface{ Verdict() finding.Verdict }).Verdict(); v.Health.String() != fault.Verdict || v.Cause != fault.Cause {
			t.Errorf("the preview disagrees with %+v: %+v", fault, v)
		}

		hasRow := slices.ContainsFunc(rowsOf("faults -A"), func(r printedRow) bool { return r.Kind+" "+r.Namespace+"/"+r.Name == fault.CausedBy })
		if frame := testviews.Frame(preview, 120, 60); hasRow && !strings.Contains(frame, "Cause: "+fault.CausedBy) {
			t.Errorf("the preview of %s does not lead to %s:\n%s", fault.Name, fault.CausedBy, frame)
		}
	}

	for command, listed := range printed {
		checkTrees(t, command, listed, printed["xray "+command])
	}
}

// agrees allows a view to say less than the other, but not nothing. The list of pods reads no events, and has no reasons.
func agrees(row, other printedRow, command string) bool {
	lacksReason := row.isFault() && row.reason() == "" && command != "pods -A"
	// Naming the objects that block a namespace takes all kinds.
	saysTheSame := strings.Contains(other.reason(), row.reason()) || command == "namespaces -A"

	return row.Verdict == other.Verdict && saysTheSame && !lacksReason
}

// checkTrees also covers the objects that are fine, and those whose fault another row stands for.
func checkTrees(t *testing.T, command string, listed, trees []printedRow) {
	for _, row := range listed {
		for _, node := range trees {
			isSame := node.Name == row.Name && node.Namespace == row.Namespace && strings.HasPrefix(command, pluralOf(node.Kind))
			if isSame && !agrees(row, node, command) {
				t.Errorf("%s has %+v, but its tree %+v", command, row, node)
			}
		}
	}
}

func pluralOf(kind string) string {
	resource, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
	return resource.Resource
}

func resourceOfKind(env *views.Env, kind string) (_ cluster.Resource, judged bool) {
	for _, resource := range env.Resources().List {
		if resource.Kind == kind {
			return resource, diagnosis.Judged(kinds.Discovered(resource))
		}
	}

	return cluster.Resource{}, false
}

// openPreview returns it once it has read everything.
func openPreview(t *testing.T, catalog *views.Catalog, o pane.Object) pane.Pane {
	preview, err := catalog.Pane(pane.Ref{View: "preview", Namespace: o.Namespace, Object: o})
	must(t, err)

	further, _ := testviews.CarryOut(preview.(pane.Starter).Start()).(tea.BatchMsg)
	for _, cmd := range further {
		testviews.CarryOut(cmd)
	}

	return preview
}

// drawPreview returns the first paragraph. object is KIND NAMESPACE/NAME.
func drawPreview(ctx context.Context, t *testing.T, env *views.Env, object string) string {
	catalog := openCatalog(ctx, t, env)

	var o pane.Object
	o.Kind, object, _ = strings.Cut(object, " ")
	o.Namespace, o.Name, _ = strings.Cut(object, "/")
	resource, _ := resourceOfKind(env, o.Kind)
	o.GVR = resource.GVR()

	var out strings.Builder
	for line := range strings.Lines(testviews.Frame(openPreview(t, catalog, o), 120, 40)) {
		if line = strings.TrimRight(line, " \n"); line == "" {
			break
		}
		out.WriteString(line + "\n")
	}

	return out.String()
}
