package actions

import (
	"testing"

	"fathom/internal/kube/impact"
)

func TestOnlyALargeCountMayGrow(t *testing.T) {
	for _, c := range []struct {
		shown, now int
		asksAgain  bool
	}{
		{1, 2, true},
		{99, 100, true},
		{99, 3, false},
		{100, 110, false},
		{100, 111, true},
		{52_000, 52_300, false},
	} {
		shown := shownFacts{}
		shown.add(impact.Facts{{Part: "reports", Count: c.shown}})

		if err := (Request{facts: shown}).Check(impact.Facts{{Part: "reports", Count: c.now}}); (err != nil) != c.asksAgain {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
