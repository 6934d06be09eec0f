package statusrules

import (
	"regexp"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/refs"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// NamespaceRule finds the namespaces whose deletion hangs.
var NamespaceRule = rules.Rule{Judges: []string{"namespaces"}, OnRow: rules.ForRows(func(_ *rules.Index, n *kinds.NamespaceRow, clock *rules.Clock) *rules.Fault {
	clock.RerunAt(n.Deleted.Add(rules.Patience))
	return namespaceFault(n, clock.Now)
})}

func namespaceFault(n *kinds.NamespaceRow, now time.Time) *rules.Fault {
	if n.Phase != "Terminating" || n.Blocked == "" || now.Sub(n.Deleted) <= rules.Patience {
		return nil
	}
	short := "deletion blocked"
	if m := RemainingFinalizers.FindStringSubmatch(n.Blocked); m != nil {
		short += " by " + m[1]
	}
	return rules.FaultOfRow(n, rules.NamespaceResource, finding.Info, &rules.Reason{Cause: rules.StuckDeletion, Short: short, Protected: true,
		Why: Blocked(n.Blocked, "objects in the namespace have"), Since: n.Deleted})
}

var RemainingFinalizers = regexp.MustCompile(`finalizers remaining: (\S+) in \d+ resource instances`)

// Blocked explains why a namespace is not gone yet. have is who keeps it, as in "objects in it have".
func Blocked(said, have string) string {
	if m := RemainingFinalizers.FindStringSubmatch(said); m != nil {
		if until := refs.StaysUntil(m[1]); until != "" {
			return "Deletion is blocked: " + have + " the finalizer " + m[1] + ", which remains until " + until + "."
		}
		return "Deletion is blocked: " + have + " the finalizer " + m[1] + ", which the responsible controller has not removed."
	}
	return "Deletion is blocked: " + rules.WithPeriod(said)
}
