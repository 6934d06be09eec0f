package private

import (
	"os"
	"testing"
)

func TestPathIsReadAsAShellDoes(t *testing.T) {
	t.Setenv("HOME", "/home/ops")
	t.Chdir(t.TempDir())
	if err := os.WriteFile(`'odd\ name'`, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for written, want := range map[string]string{
		`~`:                     "/home/ops",
		`~/a b`:                 "/home/ops/a b",
		`"~/a b"`:               "/home/ops/a b",
		`~/'my dir'/a`:          "/home/ops/my dir/a",
		`'/my dir/a.yaml' `:     "/my dir/a.yaml",
		`my\ dir/a\ \(1\).yaml`: "my dir/a (1).yaml",
		`'/bob'\''s file'`:      "/bob's file",
		`bob's and ann's`:       "bob's and ann's",
		`'open`:                 "'open",
		`two  blanks`:           "two  blanks",
		`a\b`:                   `a\b`,
		`~other/a`:              "~other/a",
		`'odd\ name'`:           `'odd\ name'`,
	} {
		if got, err := Path(written); got != want || err != nil {
			t.Errorf("Path(%q) = %q, %v; want %q", written, got, err, want)
		}
	}
}
