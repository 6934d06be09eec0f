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
	Name       string
	Imports    []string
	Dir, Doc   string
	GoFiles    []string
}

// isOpen tells whether every package may import this one: the small libraries, and Kubernetes' semantics.
func isOpen(path string) bool {
	return strings.HasPrefix(path, "fathom/internal/")
}

// forViews is what every package of views may import, besides other views.
var forViews = []string{"fathom/actions", "fathom/analysis", "fathom/backup", "fathom/watchers", "fathom/cluster", "fathom/keymap", "fathom/theme",
	"fathom/ui/draw", "fathom/ui/table", "fathom/ui/tree", "fathom/ui/text", "fathom/ui/chart", "fathom/ui/pane"}

// may lists what a package and those below it may import in addition to the open packages. If several entries match, the
// longest one applies. "=" allows a package without those below it.
var may = map[string][]string{
	"fathom/cluster":           {"fathom/cluster"},
	"fathom/watchers":          {"fathom/watchers", "fathom/cluster"},
	"fathom/watchers/stored":   {"fathom/watchers", "fathom/cluster", "fathom/backup/snapfile"},
	"fathom/watchers/snapdate": {"fathom/watchers", "fathom/backup/snapfile"},
	"fathom/analysis":          {"fathom/analysis", "fathom/watchers", "fathom/cluster"},
	"fathom/analysis/history":  {"fathom/analysis", "fathom/watchers", "fathom/cluster", "fathom/actions/journal"},
	"fathom/backup":            {"fathom/backup", "fathom/watchers", "fathom/cluster"},
	"fathom/backup/recovery":   {"fathom/backup", "fathom/analysis/outage", "fathom/analysis/raft", "fathom/watchers", "fathom/cluster"},
	"fathom/actions":           {"fathom/actions/journal", "fathom/analysis/change", "=fathom/watchers", "fathom/watchers/kinds", "fathom/cluster", "fathom/keymap"}, // the runner knows no action
	"fathom/actions/loss":      {"=fathom/actions", "fathom/analysis/change", "fathom/cluster"},
	"fathom/actions/kube":      {"=fathom/actions", "fathom/actions/loss", "fathom/analysis/change", "fathom/analysis/needs", "fathom/analysis/schedule", "=fathom/watchers", "fathom/cluster", "fathom/keymap"},
	"fathom/actions/etcd":      {"=fathom/actions", "fathom/actions/loss", "fathom/actions/journal", "fathom/backup/snapfile", "fathom/analysis/raft", "fathom/watchers/etcd", "fathom/cluster", "fathom/keymap"},
	"fathom/actions/exec":      {"=fathom/actions", "fathom/actions/kube", "fathom/actions/filecopy", "fathom/actions/forward", "=fathom/watchers", "fathom/cluster"},
	"fathom/actions/addons":    {"=fathom/actions", "fathom/actions/kube", "fathom/actions/loss", "fathom/analysis/change", "=fathom/watchers", "fathom/cluster", "fathom/keymap"},
	"fathom/actions/restore":   {"=fathom/actions", "fathom/actions/kube", "fathom/actions/loss", "fathom/analysis/change", "fathom/analysis/refs", "=fathom/watchers", "fathom/cluster"},
	"fathom/actions/registry":  {"fathom/actions"},
	"fathom/views":             append([]string{"fathom/views"}, forViews...),
	"fathom/ui/pane":           {"fathom/actions", "fathom/watchers", "fathom/keymap", "fathom/theme", "fathom/ui/draw"},
	"fathom/ui":                {"fathom/ui", "fathom/actions", "fathom/watchers", "fathom/keymap", "fathom/theme"},
	"fathom/ui/draw":           {"fathom/theme"},
	"fathom/ui/table":          {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/tree":           {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/text":           {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/chart":          {"fathom/ui/draw", "fathom/theme"},
	"fathom/ui/term":           {},
	"fathom/keymap":            {},
	"fathom/theme":             {},
	"fathom/internal":          {},
	"fathom/cmd":               {"fathom"},
	"fathom/test":              {"fathom"},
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
	cmd := exec.Command("go", "list", "-json=ImportPath,Name,Imports,Dir,Doc,GoFiles", "fathom/...")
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

// Imports point one way: cmd -> {ui, views} -> ui/pane -> {actions, analysis, backup} -> watchers -> cluster; widgets, keymap and theme are leaves.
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
			if !strings.HasPrefix(imp, "fathom/") || isOpen(imp) {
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
			if p.ImportPath == "fathom/internal/vt" && imp == "charm.land/cvt" { // it emulates a terminal in memory, and draws nothing
				continue
			}
			switch ruleFor(p.ImportPath) {
			case "fathom/ui", "fathom/ui/pane", "fathom/ui/term", "fathom/views", "fathom/cmd", "fathom/test", "fathom/theme":
			default:
				t.Errorf("%s imports %s: watchers and actions must not depend on the screen", p.ImportPath, imp)
			}
		}
	}
}
