package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// These give access to one source of the past, which knows only a part of it.
var (
	historyStorage = []string{`"fathom/watchers/versions"`, `"fathom/watchers/etcd/wal"`}
	// historyCalls has the number of arguments, since Helm, Prometheus and Env have a History too.
	historyCalls = map[string]int{
		"History": 1, "LoadedHistory": 0, "Deletions": 3, "StateInEtcd": 2,
		"Kept": 0, "KeptFor": 1, "KeptState": 2, "KeptVersion": 6, "Stores": 0,
		"WithLoadedWAL": 0, "Until": 4, "Written": 2, "EachChange": 4, "Changes": 3,
	}
)

func directHistoryReads(t *testing.T, name string, code []byte) (places []token.Position) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, code, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(file) {
		if readsHistorySource(node) {
			places = append(places, files.Position(node.Pos()))
		}
	}

	return places
}

func readsHistorySource(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.ImportSpec:
		return slices.Contains(historyStorage, node.Path.Value)
	case *ast.CallExpr:
		if method, ok := node.Fun.(*ast.SelectorExpr); ok {
			arguments, listed := historyCalls[method.Sel.Name]
			return listed && arguments == len(node.Args)
		}
	}

	return false
}

func TestViewsAndRulesReadNoHistorySource(t *testing.T) {
	const control = `package p; import "fathom/watchers/versions"; func f() { env.Source.History(ctx); env.History() }`
	if found := directHistoryReads(t, "control.go", []byte(control)); len(found) != 2 {
		t.Fatalf("found %v in the control, want the import and the first call", found)
	}

	for _, p := range packages(t) {
		isReader := strings.HasPrefix(p.ImportPath, "fathom/views") || strings.HasPrefix(p.ImportPath, "fathom/analysis")
		if !isReader || p.ImportPath == "fathom/analysis/history" {
			continue
		}

		for _, name := range p.GoFiles {
			path := filepath.Join(p.Dir, name)
			code, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}

			for _, place := range directHistoryReads(t, path, code) {
				t.Errorf("%s: read the past through analysis/history, which merges all sources", place)
			}
		}
	}
}
