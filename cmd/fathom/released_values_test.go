package main

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/internal/finding"
)

const (
	releasedFiles    = "testdata/files/76c3c820/"
	releasedSnapshot = releasedFiles + "cluster.db.gz"
)

// A snapshot is evaluated as of its last write, so these values do not depend on today's date.
func TestReleasedValues(t *testing.T) {
	fieldsByView := map[string]string{
		"apps":         "namespace name verdict",
		"dags":         "dag task cause",
		"daemonsets":   "namespace name verdict",
		"deployments":  "namespace name verdict",
		"faults":       "kind namespace name cause severity verdict",
		"gc":           "kind namespace name finding",
		"jobs":         "namespace name status verdict",
		"mesh":         "kind namespace name state verdict",
		"nodes":        "name status verdict",
		"operators":    "name cause verdict",
		"pods":         "namespace name status verdict",
		"routes":       "host path cause verdict",
		"services":     "namespace name verdict",
		"statefulsets": "namespace name verdict",
		"virt":         "namespace name state verdict",
		"volumes":      "namespace name cause verdict",
	}
	for view, fields := range fieldsByView {
		t.Run(view, func(t *testing.T) {
			t.Parallel()
			out := runOffline(t, t.TempDir(), 0, "print", view, "-A", "-o=json", "--timeout=1m", "--source", releasedSnapshot)

			now := offered{}
			for _, row := range decodeJSON[[]map[string]json.RawMessage](t, out) {
				now.addValues(row, fields)
			}

			now.checkReleased(t, "testdata/values/"+view+".txt")
		})
	}
}

func TestReleasedExitCodes(t *testing.T) {
	for line, want := range map[string]int{
		"audit --print-role":                   0,
		"audit --source no-such-file":          1,
		"audit --fail-on no-such-severity":     2,
		"diff SNAPSHOT SNAPSHOT -n stored":     0,
		"diff SNAPSHOT no-such-file -n stored": 2,
		"recover --plan":                       1,
		"recover one two":                      2,
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			runOffline(t, t.TempDir(), want, strings.Fields(strings.ReplaceAll(line, "SNAPSHOT", releasedSnapshot))...)
		})
	}
}

// addEnumerations adds the lists of JSON values, including those that the snapshot does not produce.
func (o offered) addEnumerations(t *testing.T) {
	for health := finding.Unknown; health <= finding.Down; health++ {
		o.add("value verdict %q", health)
	}
	for _, severity := range severities {
		o.add("value severity %q", severity)
	}

	for _, list := range []struct{ label, path, identifiers string }{
		{"host cause or part", "analysis/outage", `^[A-Z]`},
		{"findings kind", "analysis/raft/causes.go", `^[A-Z]`},
		{"faults cause", "analysis/diagnosis/internal/rules/*", `^\w*Cause$`},
		{"faults cause", "analysis/diagnosis/internal/engine", `^Cause$`},
		{"faults cause", "analysis/diagnosis/internal/rules", `^(\w*Cause|CrashLoop|DoesNotStart|NodeLost|StuckDeletion|NoNodeFits|MissingPods|Volume)$`},
		{"faults cause", "analysis/status", `^Cause$`},
		{"timeline type", "analysis/history", `^(Creation|Update|Deletion|Rollout|Scaling|Restart|PodChurn|NodeStatus|Helm|Election|Action|Gap)$`},
		{"timeline source", "analysis/history", `^From[A-Z]`},
		{"fleet state", "views/fleet", `^(Connecting|Login|Live|Stale|Forbidden|Unreachable|NotServed)$`},
		{"capacity status", "analysis/capacity", `^(Schedulable|NotReady|Cordoned|MaxPods|Tainted)$`},
		{"lose outcome", "analysis/schedule", `^(Pending|Lost|Waits|Unknown|Moves)$`},
		{"rightsize advice", "analysis/rightsize", `^(Lower|Raise|Adjust|Keep|Skip)$`},
		{"follow outcome", "analysis/rollout", `^(Complete|Failed|Paused|Superseded|Deleted|TimedOut|Unknown)$`},
		{"follow type", "analysis/rollout", `^(Progress|Waiting|Cause|Warning|End|Result)$`},
		{"follow bearing", "analysis/rollout", `^(Caused|Older|Uncertain)$`},
		{"forecast category", "analysis/forecast", `^(Rejected|Loss|Fault|Reset|Unread|Reference|Stale|Audit)$`},
		{"forecast when", "analysis/forecast", `^(Now|DuringRollout|AtRestart)$`},
		{"doctor failure", "cluster", `^(LoginNeeded|Forbidden|Throttled|NotServed|Unreachable|Down)$`},
		{"snapshot verdict", "backup", `^(Passed|Failed|Unknown|Refused|Whole|Unverified|Damaged)$`},
	} {
		for _, literal := range findStringLiterals(t, list.path, regexp.MustCompile(list.identifiers)) {
			o.add("value %s %s", list.label, literal)
		}
	}
}

// findStringLiterals returns the quoted strings that a package or a file gives to matching constants and Cause fields.
func findStringLiterals(t *testing.T, path string, identifiers *regexp.Regexp) []string {
	if filepath.Ext(path) != ".go" {
		path = filepath.Join(path, "*.go")
	}

	files, err := filepath.Glob(filepath.Join("../..", path))
	if err != nil {
		t.Fatal(err)
	}

	var literals []string
	collect := func(name *ast.Ident, value ast.Expr) {
		literal, ok := value.(*ast.BasicLit)
		if ok && literal.Kind == token.STRING && identifiers.MatchString(name.Name) {
			literals = append(literals, literal.Value)
		}
	}

	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}

		for node := range ast.Preorder(tree) {
			switch node := node.(type) {
			case *ast.ValueSpec:
				for i, value := range node.Values {
					collect(node.Names[i], value)
				}
			case *ast.KeyValueExpr:
				if key, ok := node.Key.(*ast.Ident); ok && key.Name == "Cause" {
					collect(key, node.Value)
				}
			}
		}
	}
	return literals
}

// runOffline runs fathom without a kubeconfig, checks its exit code, and returns its standard output.
func runOffline(t *testing.T, hostRoot string, wantCode int, args ...string) string {
	t.Helper()
	out, stderr, code, _ := runSelf(t, []string{"HOME=" + t.TempDir()}, append(args, "--host-root", hostRoot)...)
	if code != wantCode {
		t.Fatalf("fathom %s: exit code %d, want %d: %s", strings.Join(args, " "), code, wantCode, stderr)
	}
	return out
}

func decodeJSON[T any](t *testing.T, text string) T {
	t.Helper()
	var value T
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v in %.200s", err, text)
	}
	return value
}

func readTestFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func writeTestFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
