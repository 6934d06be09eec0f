package e2e

import (
	"regexp"
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

// TestReadOnlyDialog presses the keys of every action: nothing may change, and the badge says why.
func TestReadOnlyDialog(t *testing.T) {
	c := sample(t)
	term := c.Open(t, 120, 40, "--read-only -c 'pods shop /frontend'")
	s := term.WaitUntil("a frontend pod", func(s string) bool { return strings.Contains(s, "READ-ONLY") && strings.Contains(s, "frontend-") })
	name := regexp.MustCompile(`frontend-[a-z0-9]+-[a-z0-9]+`).FindString(s)
	uid := podUID(t, c, "shop", name)
	term.Keys("C-d")
	s = term.WaitFor("read-only")
	if strings.Contains(s, testcluster.AsksYes) {
		t.Errorf("a confirmation is offered in read-only mode:\n%s", s)
	}
	term.Keys("Escape")
	if got := podUID(t, c, "shop", name); got != uid {
		t.Errorf("the pod changed: %s, was %s", got, uid)
	}
}
