package diagnosis

import (
	"testing"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/history"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

func TestSuspectTouchesWhatFails(t *testing.T) {
	for cause, want := range map[string]string{
		CrashLoop:            "ConfigMap Secret Deployment ",
		rules.ImagePullCause: "Secret Deployment ",
		NoNodeFits:           "Deployment ",
		NodeLost:             "",
	} {
		fault := Reason{Cause: cause}.Fault(kinds.Meta{Namespace: "shop", Name: "web"}, kinds.ResourceOf(kinds.Deployments()), finding.Critical)

		got := ""
		for _, name := range []kinds.ObjectName{{Kind: "ConfigMap"}, {Kind: "Secret"}, fault.ObjectName()} {
			var change history.Change
			if change.Object.ObjectName = name; touches(&change, fault) {
				got += name.Kind + " "
			}
		}

		if got != want {
			t.Errorf("%s: %q, want %q", cause, got, want)
		}
	}
}
