package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"fathom/cmd/fathom/app"
	"fathom/test/kit/testdocs"
	"fathom/views"
)

// The table in docs/reference/keys.md matches the key map.
func TestKeyTable(t *testing.T) {
	data, err := os.ReadFile("../../docs/reference/keys.md")
	if err != nil {
		t.Fatal(err)
	}
	m, err := app.Keys()
	if err != nil {
		t.Fatal(err)
	}
	if _, table, _ := strings.Cut(string(data), "\n|"); "|"+table != m.Markdown() {
		t.Error("the table of docs/reference/keys.md is not the key map's: run `make keys`")
	}
}

// docs/reference/views.md lists every view.
func TestEveryViewIsDocumented(t *testing.T) {
	data, err := os.ReadFile("../../docs/reference/views.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range app.Views() {
		if v.Help != "" && !strings.Contains(string(data), "`:"+v.Command()) {
			t.Errorf("docs/reference/views.md does not have :%s (%s)", v.Command(), v.Help)
		}
	}
}

// All flags and commands that the documents mention exist.
func TestDocumentationIsAccurate(t *testing.T) {
	root, others := newRoot(), []string{"lean", "token", "force-conflicts", "history-max", "bump-revision", "skip-hash-check", // of the sandbox, an example of a secret, Helm, etcdutl
		"overwrite", "copy-to", "max-learners", "force-new-cluster", "initial-cluster", "physical", "wal-dir", "max-wals", // kubectl, etcd, etcdctl
		"trusted-ca-file", "client-cert-auth", "enable-network-policy", "run-firewall", // etcd, network plugins
		"is-upgrade", "dry-run", "validate", "include-crds", "force-replace", // Helm
		"config-file", "data-dir", // etcd, k0s
		"quota-backend-bytes", "metrics", // etcd
		"audit-log-path", "etcd-servers", // kube-apiserver
		"show-only"} // helm
	for _, page := range testdocs.Pages(t) {
		data, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile("(?m)(?:^|`|bin/)fathom ([a-z]+)(?:`| +[-#A-Z])").FindAllStringSubmatch(string(data), -1) {
			isView := slices.ContainsFunc(app.Views(), func(v views.View) bool { return v.Name == m[1] })
			if c, _, err := root.Find([]string{m[1]}); err != nil || c == root && !isView {
				t.Errorf("%s names the command or view %q, which does not exist", page, m[1])
			}
		}
		for _, m := range regexp.MustCompile("(?:`|fathom )--([a-z-]+)").FindAllStringSubmatch(string(data), -1) {
			if !hasFlag(root, m[1]) && !slices.Contains(others, m[1]) {
				t.Errorf("%s names the flag --%s, which does not exist", page, m[1])
			}
		}
	}
}

// hasFlag reports whether a command or one of its subcommands has a flag.
func hasFlag(c *cobra.Command, name string) bool {
	return c.PersistentFlags().Lookup(name) != nil || c.Flags().Lookup(name) != nil ||
		slices.ContainsFunc(c.Commands(), func(sub *cobra.Command) bool { return hasFlag(sub, name) })
}
