package views

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestCompletePath(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(home)
	for _, name := range []string{"web.yaml", "web-old.yaml", ".hidden", "a\x1bb"} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(filepath.Join(home, "work", "deep", "my dir"), 0o700); err != nil {
		t.Fatal(err)
	}
	for typed, want := range map[string]string{
		"w": "[web-old.yaml web.yaml work/]", "": "[web-old.yaml web.yaml work/]", "./we": "[./web-old.yaml ./web.yaml]", "~/wo": "[~/work/]", "work/": "[work/deep/]",
		home + "/work/d": "[" + home + "/work/deep/]", `work/deep/my\ d`: `[work/deep/my\ dir/]`,
		`'work/deep/my d`: `['work/deep/my dir/']`, "work/deep/my d": "[work/deep/my dir/]", ".h": "[.hidden]", "x": "[]", "none/": "[]", ":/etc": "[]",
	} {
		if got := fmt.Sprint(CompletePath(typed)); got != want {
			t.Errorf("%q is completed to %s, want %s", typed, got, want)
		}
	}
}
