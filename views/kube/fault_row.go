package kube

import (
	"path"
	"strings"

	"fathom/analysis/diagnosis"
	"fathom/ui/draw"
	"fathom/watchers"
)

// FaultRow is how every view shows a fault on one line. Its texts are untrusted.
type FaultRow struct {
	Cause, Kind, Name, Text string
}

// shorterKinds would take their room from the name. They are kubectl's short names.
var shorterKinds = map[string]string{"NetworkPolicy": "NetPol", "Deployment": "Deploy", "ReplicaSet": "RS", "StatefulSet": "STS", "DaemonSet": "DS"}

// FaultRowOf leaves out the namespace if only one is selected.
func FaultRowOf(e *diagnosis.Entry, selection string) FaultRow {
	row := FaultRow{Cause: e.Cause, Kind: ShortKind(e.Of.Kind), Name: e.Name, Text: e.Summary + Victims(e).Suffix()}

	if e.Cause == strings.ToLower(e.Of.Kind) { // the object says that
		row.Cause = "unhealthy"
	}
	if short, ok := shorterKinds[e.Of.Kind]; ok {
		row.Kind = short
	}
	if watchers.Several(selection) {
		row.Name = path.Join(e.Namespace, e.Name)
	}
	if e.Depth > 0 && !strings.Contains(row.Text, e.CausedBy.Name) {
		row.Text = "from " + e.CausedBy.Name + ": " + row.Text
	}

	return row
}

// Victims counts the faults beneath an incident's first. The text of its [FaultRow] ends with that.
func Victims(e *diagnosis.Entry) draw.Count {
	if e.Depth > 0 {
		return draw.Count{}
	}

	return draw.Count{N: e.Victims, Word: "affected"}
}
