package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestParsedFlagValues(t *testing.T) {
	for _, test := range []struct {
		command, flag string
		values        []string
		want          string
	}{
		{"print", "selector", []string{"app in (a,b)", "tier=db"}, "app in (a,b),tier=db"},
		{"print", "selector", []string{"app!=a", "app!=b"}, "app!=a,app!=b"},
		{"print", "selector", []string{"app=web", "app=api"}, "app=api"},
		{"print", "selector", []string{"app!=web", "app=web"}, "app=web"},
		{"print", "selector", []string{"app=web", ""}, ""},
		{"print", "columns", []string{"name", "age"}, "[name,age]"},
		{"recover", "other-members", []string{"a=https://a:2380", "b=https://b:2380"}, "a=https://a:2380,b=https://b:2380"},
		{"print", "timeout", []string{"2min"}, "2m0s"},
		{"audit", "timeout", []string{"1h 30m"}, "1h30m0s"},
		{"doctor", "timeout", []string{"500ms"}, "500ms"},
	} {
		cmd, _, err := newRoot().Find([]string{test.command})
		if err != nil {
			t.Fatal(err)
		}

		for _, value := range test.values {
			if err := cmd.Flags().Set(test.flag, value); err != nil {
				t.Error(err)
			}
		}
		if got := cmd.Flag(test.flag).Value.String(); got != test.want {
			t.Errorf("%s --%s %q: got %s, want %s", test.command, test.flag, test.values, got, test.want)
		}
	}
}

func TestPrintTakesEachFlagValueWhole(t *testing.T) {
	source := filepath.Join("testdata", "flag-values.yaml")

	for _, test := range []struct {
		view, flag   string
		code         int
		want, absent string
	}{
		{"timeline", "--since=1h ago", 0, "recent", "ancient"},
		{"timeline", "--since=1h 30m", 0, "recent", "ancient"},
		{"timeline", "--since=11:30 am", 0, "recent", "ancient"},
		{"timeline", "--since=2026-03-01", 0, "ancient", ""},
		{"timeline", "--since=1h other", 1, `"1h other" is not a time`, ""},
		{"timeline", "--since=1h @eu,us", 1, "is not a time", ""},
		{"events /recent", "--since=1h", 1, "--since applies to the timeline", ""},
		{"events", "--tail=5", 2, "--tail applies to logs, not to events", ""},
		{"events", "--output=jsonl", 2, "-o jsonl applies to logs", ""},
		{"logs", "--tail=0", 2, "or 0 with --follow", ""},
		{"logs", "--since=soon", 1, "is not a time", ""},
		{"who-can get pods", "--subresource=log", 1, "log-reader", ""}, // the dump has only some bindings
		{"who-can get pods", "--subresource=log -n other", 1, "takes only one", ""},
		{"events /recent", "--subresource=log", 1, "applies to can-i and who-can", ""},
		{"nodes", "--filter=node-role.kubernetes.io/control-plane=", 0, "boss", "hand"},
		{"events", "--filter=error=", 0, "recent", "ancient"},
		{"describe node/boss", "--output=json", 1, "no JSON or YAML form", "yaml: line"},
	} {
		t.Run(test.view+" "+test.flag, func(t *testing.T) {
			t.Parallel()
			env := []string{"HOME=" + t.TempDir(), "TZ=UTC"}
			stdout, stderr, code, _ := runSelf(t, env, "print", test.view, test.flag, "-n", "shop", "--no-etcd", "--source", source)

			out := stdout + stderr
			if code != test.code || !strings.Contains(out, test.want) || test.absent != "" && strings.Contains(out, test.absent) {
				t.Errorf("exit code %d, want %d with %q and without %q:\n%s", code, test.code, test.want, test.absent, out)
			}
		})
	}
}
