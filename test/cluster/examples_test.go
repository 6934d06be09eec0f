package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
	"fathom/test/kit/testdocs"
)

var consoleBlock = regexp.MustCompile("(?ms)^```console(\n.*?)^```")

// outputPattern matches a whole output. Line breaks and alignment do not count, and … stands for any text.
func outputPattern(shown string) *regexp.Regexp {
	parts := strings.Split(shown, "…")
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(singleSpaced(part))
	}

	return regexp.MustCompile("^" + strings.Join(parts, ".*") + "$")
}

func singleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }

// TestExamples runs each "$ COMMAND" in the console blocks of a page, and compares its stdout with the lines below it.
func TestExamples(t *testing.T) {
	pages := 0

	for _, page := range testdocs.Pages(t) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}

		var examples []string
		for _, block := range consoleBlock.FindAllStringSubmatch(string(text), -1) {
			if !strings.HasPrefix(block[1], "\n$ ") {
				t.Errorf("%s has a console block that begins with no command", page)
			}
			examples = append(examples, strings.Split(block[1], "\n$ ")[1:]...)
		}

		if len(examples) > 0 {
			pages++
			t.Run(strings.TrimPrefix(page, "../../"), func(t *testing.T) { runExamples(t, examples) })
		}
	}

	if pages == 0 {
		t.Error("no page has an example")
	}
}

// runExamples works in a directory that has the samples where a clone has them. Pages take turns: a demo starts
// three etcd members, and a dozen at once outlast the default timeout of the commands.
func runExamples(t *testing.T, examples []string) {
	dir, bin := t.TempDir(), filepath.Dir(testcluster.Binary(t, "fathom"))
	for _, name := range []string{"cmd", "docs"} {
		if err := os.Symlink(filepath.Join(bin, "..", name), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	for _, example := range examples {
		command, shown, _ := strings.Cut(example, "\n")

		var stderr strings.Builder
		shell := exec.CommandContext(t.Context(), "sh", "-c", command)
		shell.Dir, shell.Stderr = dir, &stderr
		shell.Env = []string{"HOME=" + dir, "PATH=" + bin + ":/usr/bin:/bin", "LANG=C.UTF-8", "TZ=UTC"}

		if out, err := shell.Output(); err != nil || !outputPattern(shown).MatchString(singleSpaced(string(out))) {
			t.Errorf("$ %s\n%s%s%v; the page shows:\n%s", command, out, &stderr, err, shown)
		}
	}
}
