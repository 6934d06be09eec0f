package cluster

import (
	"cmp"
	"os"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

var (
	tutorialStep    = regexp.MustCompile("(?m)^\\| (`.*`) \\| `([^`]+)` \\|")
	tutorialCommand = regexp.MustCompile(`(?m)^fathom ([^>\n]+)`)
	codeSpan        = regexp.MustCompile("`([^`]+)`")
	namedKeys       = map[string]string{"Enter": "\r", "Esc": "\x1b", "Tab": "\t", "Ctrl-A": "\x01", "Ctrl-T": "\x14"}
)

// TestTutorial types what docs/start/tutorial.md says, and waits for what it promises.
func TestTutorial(t *testing.T) {
	u := newDemoUser(t)

	data, err := os.ReadFile("../../docs/start/tutorial.md")
	u.must(err)
	page := string(data)

	steps := tutorialStep.FindAllStringSubmatch(page, -1)
	commands := tutorialCommand.FindAllStringSubmatch(page, -1)
	if rows := strings.Count(page, "\n| `"); rows == 0 || len(steps) != rows || len(commands) == 0 {
		t.Fatalf("found %d steps in %d rows, and %d commands", len(steps), rows, len(commands))
	}

	u.open()
	u.press("", `(?s)etcd 3/3.*exit 1: panic`)

	for _, step := range steps {
		var keys strings.Builder
		for _, span := range codeSpan.FindAllStringSubmatch(step[1], -1) {
			keys.WriteString(cmp.Or(namedKeys[span[1]], span[1]))
		}

		u.press(keys.String(), regexp.QuoteMeta(step[2]))
	}

	u.must(u.term.Send(":q\r"))
	<-u.term.Exited()

	for _, command := range commands {
		if out, errs, code := testcluster.Fathom(t, u.env, strings.Fields(command[1])...); code != 0 || !strings.Contains(out, "shop") {
			t.Errorf("%s: exit %d\n%s%s", command[0], code, out, errs)
		}
	}
}
