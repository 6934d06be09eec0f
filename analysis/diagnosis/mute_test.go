package diagnosis

import (
	"testing"

	"fathom/internal/logline"
)

func TestMuteEndsOnlyWithAnotherKnownCause(t *testing.T) {
	entry := func(x *examination) *Entry {
		return link([]*Fault{{}}, func(*Fault) *examination { return x })[0].Entry
	}
	refused, denied := &examination{}, &examination{}
	refused.Error.Class, denied.Error.Class = logline.Refused, logline.Authentication

	for name, c := range map[string]struct {
		then, now *examination
		muted     bool
	}{
		"the log is read later":   {nil, refused, true},
		"the examination expires": {refused, nil, true},
		"the log is unreadable":   {refused, &examination{lacksLog: true}, true},
		"another error":           {refused, denied, false},
	} {
		var engine Service
		engine.ToggleMute(entry(c.then))

		if got := engine.Muted().Has(entry(c.now)); got != c.muted {
			t.Errorf("%s: muted is %v", name, got)
		}
	}
}
