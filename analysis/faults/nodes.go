package faults

import (
	"strings"

	"fathom/analysis/finding"
	"fathom/watchers/kinds"
)

// OfNode returns the verdict on a node.
func OfNode(n *kinds.NodeRow) finding.Verdict {
	switch {
	case len(n.Conditions) > 0:
		why, level := nodeReason(n)
		return why.verdict(level)
	case n.Cordoned:
		return finding.Is(finding.Resting, "cordoned")
	}
	return finding.Is(finding.Fine, "")
}

// nodeReason says what is wrong with a node.
func nodeReason(n *kinds.NodeRow) (*Reason, finding.Severity) {
	if !n.Ready {
		f := &Reason{Cause: NodeLost, Why: "It does not answer: " + withPeriod(n.ReadyMessage)}
		if strings.Contains(n.ReadyMessage, "stopped posting") {
			f.Why = "Its kubelet has stopped reporting. Either the machine is down, or it cannot reach the API server."
		} else if n.ReadyMessage != "" && strings.Contains(n.ReadyMessage, "not ready") {
			f.Cause, f.Why = "node not ready", "It does not take pods: "+withPeriod(n.ReadyMessage)
		}
		f.Since = n.Since
		return f, finding.Critical
	}
	for _, c := range n.Conditions {
		why := map[string]string{
			"DiskPressure": "Its disk is nearly full. It evicts pods and takes no new ones.", "MemoryPressure": "It is short of memory, and evicts pods.",
			"PIDPressure": "It runs too many processes, and evicts pods.", "NetworkUnavailable": "Its network is not set up.",
		}[c]
		if why != "" {
			return &Reason{Cause: map[string]string{"DiskPressure": "disk full", "MemoryPressure": "out of memory", "PIDPressure": "too many processes",
				"NetworkUnavailable": "network"}[c], Why: why, Since: n.Pressed}, finding.Warning
		}
	}
	return &Reason{Cause: strings.ToLower(n.Conditions[0]), Why: "It reports the condition " + strings.Join(n.Conditions, ", ") + ".", Since: n.Pressed}, finding.Info
}
