package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

// checkFrame checks that the frame is whole.
func checkFrame(t *testing.T, s string, h int) {
	t.Helper()
	if err := damage(s, h); err != nil {
		t.Errorf("%v\n%s", err, s)
	}
}

// waitForFrame waits for a whole frame with the texts, after the screen was drawn anew.
func waitForFrame(term *testcluster.Terminal, h int, texts ...string) {
	term.WaitUntil(fmt.Sprintf("a whole frame with %q", texts), func(s string) bool {
		return strings.Count(s, "\n") >= h-2 && damage(s, h) == nil && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(s, text) })
	})
}

// damage returns nil if a screen begins with the header, and every row of the body begins and ends with a border.
func damage(s string, h int) error {
	lines := strings.Split(s, "\n")
	if len(lines) < 2 || len(lines) > h {
		return fmt.Errorf("%d lines on a screen of %d", len(lines), h)
	}
	if !strings.HasPrefix(lines[0], "fathom ") {
		return fmt.Errorf("the first line is not the header: %q", lines[0])
	}
	for i, l := range lines[1 : len(lines)-1] {
		r := []rune(l)
		isOneLinePane := strings.HasPrefix(l, "▹ ") && !strings.ContainsAny(l, "╭╮╰╯")
		if len(r) == 0 || isOneLinePane {
			continue
		}
		if strings.ContainsRune("✗x", r[0]) { // from here on it is said what is wrong with what was typed
			break
		}
		if !strings.ContainsRune("╭│╰+|", r[0]) || !strings.ContainsRune("╮│╯+|", r[len(r)-1]) {
			return fmt.Errorf("row %d of the frame is damaged: %q", i+1, l)
		}
	}
	return nil
}

// until presses keys again until the screen shows something. It is only for keys that fathom ignores without showing for how long:
// in a dialog after a wrong answer, and Tab before its completions are read. Pressing them once too often must do no harm.
func until(term *testcluster.Terminal, what string, press func(), ok func(s string) bool) {
	var last time.Time
	term.WaitUntil(what, func(s string) bool {
		if ok(s) {
			return true
		}
		if time.Since(last) > 2*time.Second { // a dialog takes keys again after a pause
			last = time.Now()
			press()
		}
		return false
	})
}

// moveTo moves the cursor down, row by row, until it is on the row that begins with a name.
func moveTo(term *testcluster.Terminal, name string) {
	there := regexp.MustCompile(`│▸ +` + regexp.QuoteMeta(name))
	row := func(s string) int {
		return slices.IndexFunc(strings.Split(s, "\n"), func(l string) bool { return strings.HasPrefix(l, "│▸") })
	}
	for s := term.WaitFor("│▸", name); !there.MatchString(s); {
		from := row(s)
		term.Type("j")
		s = term.WaitUntil("the cursor on its way to "+name, func(s string) bool { return row(s) > from })
	}
}

// dismiss closes a dialog that only tells something, and returns the screen with it.
func dismiss(term *testcluster.Terminal, see ...string) string {
	s := term.WaitFor(append(see, "Esc closes")...)
	term.Keys("Escape") // is never too early
	term.WaitGone("Esc closes")
	return s
}
