// Package house tests rules for the whole repository: which package may import which, and what no package may do.
package house

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// pkg is what `go list -json` tells of a package.
type pkg struct {
	ImportPath string
	Imports    []string
}

// open are the packages that every package may import.
var open = []string{
	"fathom/internal/diff/changes",
	"fathom/internal/drafts",
	"fathom/internal/editable",
	"fathom/internal/diff/edits",
	"fathom/internal/figure",
	"fathom/internal/config/k9s",
	"fathom/internal/diff/linediff",
	"fathom/internal/logline",
	"fathom/internal/mask",
	"fathom/internal/plain",
	"fathom/internal/private",
	"fathom/internal/config/remember",
	"fathom/internal/run",
	"fathom/internal/safe",
	"fathom/analysis/schedule",
	"fathom/internal/config/settings",
	"fathom/backup/snapfile",
	"fathom/internal/vt",
	"fathom/internal/yamltext",
}

// may lists what a package and those below it may import in addition to the open packages. If several entries match, the
// longest one applies. "=" allows a package without those below it.
var may = map[string][]string{
	"fathom/cluster":                       {"fathom/cluster"},
	"fathom/watchers":                      {"fathom/watchers", "fathom/cluster"},
	"fathom/actions":                       {"fathom/actions", "fathom/cluster", "fathom/keymap"},
	"fathom/views":                         {"fathom/actions", "fathom/watchers", "fathom/cluster", "fathom/keymap", "fathom/theme", "fathom/ui/draw", "fathom/ui/table", "fathom/ui/tree", "fathom/ui/text", "fathom/ui/chart", "fathom/ui/pane"},
	"fathom/views/kube":                    {"=fathom/views", "fathom/actions", "fathom/watchers", "fathom/cluster", "fathom/keymap", "fathom/theme", "fathom/ui/draw", "fathom/ui/table", "fathom/ui/tree", "fathom/ui/text", "fathom/ui/chart", "fathom/ui/pane", "fathom/internal/manifests", "fathom/internal/skeleton"},
	"fathom/views/etcd":                    {"=fathom/views", "fathom/actions", "fathom/watchers", "fathom/cluster", "fathom/keymap", "fathom/theme", "fathom/ui/draw", "fathom/ui/table", "fathom/ui/tree", "fathom/ui/text", "fathom/ui/chart", "fathom/ui/pane"},
	"fathom/ui/pane":                       {"fathom/actions", "fathom/watchers", "fathom/keymap", "fathom/theme", "fathom/ui/draw"},
	"fathom/ui":                            {"fathom/ui", "fathom/actions", "fathom/watchers", "fathom/keymap", "fathom/theme"},
	"fathom/ui/draw":                       {"fathom/theme"},
	"fathom/ui/table":                      {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/tree":                       {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/text":                       {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/chart":                      {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/term":                       {},
	"fathom/keymap":                        {},
	"fathom/theme":                         {},
	"fathom/internal":                      {},
	"fathom/internal/testutil/testcluster": {},
	"fathom/internal/testutil/testnode":    {"fathom/internal/testutil/testcluster"},
	"fathom/internal/testutil/canary":      {"fathom/internal/testutil/testcluster"},
	"fathom/internal/testutil/testviews":   {"fathom/internal/testutil/testapi", "fathom/cluster", "fathom/watchers", "fathom/theme", "fathom/ui/draw", "fathom/ui/pane"},
	"fathom/internal/testutil/testorigin":  {"fathom/internal/testutil/testobject", "fathom/watchers", "fathom/cluster"},
	"fathom/cmd":                           {"fathom"},
}

// ruleFor returns the entry of may that applies to a package, or "".
func ruleFor(path string) string {
	best := ""
	for r := range may {
		if (path == r || strings.HasPrefix(path, r+"/")) && len(r) > len(best) {
			best = r
		}
	}
	return best
}

func packages(t *testing.T) []pkg {
	t.Helper()
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports", "fathom/...")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	var all []pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// Imports point one way: cmd -> {ui, views} -> ui/pane -> {actions, watchers} -> cluster; widgets, keymap and theme are leaves.
func TestImportDirection(t *testing.T) {
	all := packages(t)
	if len(all) < 15 {
		t.Fatalf("only %d packages found: is the pattern right?", len(all))
	}
	for _, p := range all {
		r := ruleFor(p.ImportPath)
		if r == "" {
			t.Errorf("%s is not covered by the import rules: add it to them, or move it", p.ImportPath)
			continue
		}
		for _, imp := range p.Imports {
			if !strings.HasPrefix(imp, "fathom/") || slices.Contains(open, imp) {
				continue
			}
			allowed := slices.ContainsFunc(may[r], func(prefix string) bool {
				return imp == strings.TrimPrefix(prefix, "=") || strings.HasPrefix(imp, prefix+"/")
			})
			if !allowed {
				t.Errorf("%s imports %s, which %s may not", p.ImportPath, imp, r)
			}
		}
	}
}

// Only packages that draw may import Bubble Tea and its libraries. Package plain formats tables for all others.
func TestWhoKnowsTheTerminal(t *testing.T) {
	for _, p := range packages(t) {
		for _, imp := range p.Imports {
			if !strings.HasPrefix(imp, "charm.land/") || p.ImportPath == "fathom/internal/plain" && strings.HasPrefix(imp, "charm.land/lipgloss/") {
				continue
			}
			switch ruleFor(p.ImportPath) {
			case "fathom/ui", "fathom/ui/pane", "fathom/ui/term", "fathom/views", "fathom/views/kube", "fathom/views/etcd", "fathom/internal/testutil/testviews", "fathom/cmd", "fathom/theme":
			default:
				t.Errorf("%s imports %s: watchers and actions must not depend on the screen", p.ImportPath, imp)
			}
		}
	}
}
