package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

func TestShellsComplete(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"kind":"NamespaceList","apiVersion":"v1","items":[{"metadata":{"name":"shop"}},{"metadata":{"name":"data"}},{"metadata":{"name":"s$(id)"}}]}`))
	}))
	defer api.Close()
	home := t.TempDir()
	for name, text := range map[string]string{
		"kubeconfig": `{"current-context":"prod","clusters":[{"name":"c","cluster":{"server":"` + api.URL + `"}}],
			"contexts":[{"name":"prod","context":{"cluster":"c"}},{"name":"stage","context":{"cluster":"c"}}]}`,
		"config.yaml": "aliases:\n  mine: pods -A\n",
	} {
		if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HOME", home)
	t.Setenv("XDG_STATE_HOME", home)
	t.Setenv("KUBECONFIG", filepath.Join(home, "kubeconfig"))
	t.Setenv("FATHOM_CONFIG", filepath.Join(home, "config.yaml"))
	for line, want := range map[string][]string{
		"print mem":      {"members"},
		"-c mi":          {"mine"},
		"placem":         {"placement"},
		"-n s":           {"shop"},
		"print -n shop,": {"shop,data", "shop,shop"},
		"--context ":     {"prod", "stage"},
		"print -o j":     {"json", "jsonl"},
	} {
		var out strings.Builder
		root := newRoot()
		root.SetOut(&out)
		root.SetErr(&strings.Builder{})
		root.SetArgs(strings.Split("__complete "+line, " "))
		if err := root.Execute(); err != nil {
			t.Fatal(err)
		}
		if got := strings.Fields(out.String()); !slices.Equal(got, append(want, ":4")) {
			t.Errorf("%q is completed to %q, want %q and no files", line, got, want)
		}
	}
}

func TestManPage(t *testing.T) {
	t.Setenv("HOME", "/home/builder")
	var page strings.Builder
	writeMan(&page, newRoot())
	for _, want := range []string{"fathom snapshot drill", `\-\-read\-only`, `\-n, \-\-namespace`, "FATHOM_BACKUP_DIR",
		`fathom pods \-n shop             # open a view`, `.SS \&etcd flags`, "\n\\&  fathom recover \\-\\-plan\n"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("it lacks %q", want)
		}
	}
	if strings.Contains(page.String(), "/home/builder") {
		t.Error("it contains the home folder of whoever built it")
	}
}

func TestVersionOfAPlainBuild(t *testing.T) {
	commit := debug.BuildSetting{Key: "vcs.revision", Value: "61d0c2a9ffff"}

	for want, settings := range map[string][]debug.BuildSetting{
		"":                nil,
		"+61d0c2a9":       {commit, {Key: "vcs.modified", Value: "false"}},
		"+61d0c2a9.dirty": {commit, {Key: "vcs.modified", Value: "true"}},
	} {
		if got := commitSuffix(settings); got != want {
			t.Errorf("%v: %q, want %q", settings, got, want)
		}
	}

	if !regexp.MustCompile(`^\d+\.\d+\.\d+(\+[\w.]+)?$`).MatchString(version) {
		t.Errorf("the version is %q", version)
	}
}
