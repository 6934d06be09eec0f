package actions

import "testing"

// If the action has its own refusal, both phrases have to be typed.
func TestTwoOverrides(t *testing.T) {
	both := (&Refusal{Reason: "A.", Override: overrideElsewhere}).And(Refusal{Reason: "B.", Override: "lose the quorum"})
	c := &Confirmation{}
	c.Override(both.Override)
	if !c.elsewhere || c.override != "lose the quorum" || (Request{Override: c.override, elsewhere: true}).overrides() != both.Override {
		t.Errorf("%q became %v, %q", both.Override, c.elsewhere, c.override)
	}
	c = &Confirmation{}
	if c.Override("lose the quorum"); c.elsewhere || c.override != "lose the quorum" {
		t.Errorf("%+v", c)
	}
}
