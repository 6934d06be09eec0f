package kube

import (
	"strings"
	"testing"

	"fathom/ui/pane"
	"fathom/watchers/kinds"
)

// Events of an object include those of its pods, but not those of a workload whose name begins in the same way.
func TestEventsOfAWorkload(t *testing.T) {
	is := AboutOrBelow(pane.Object{Kind: "Deployment", Name: "web"})
	for about, want := range map[string]bool{
		"Deployment/web": true, "ReplicaSet/web-5d9cd5fbd6": true, "Pod/web-5d9cd5fbd6-rkth7": true, "Pod/web-api-5d9cd5fbd6-rkth7": false, "Deployment/web-api": false, "Service/web": false,
		"Job/web-migrate": false, "Pod/web-agent-x7k2p": false, "Pod/web-x7k2p": false,
	} {
		kind, name, _ := strings.Cut(about, "/")
		if got := is(&kinds.EventRow{About: kinds.ObjectName{Kind: kind, Name: name}}); got != want {
			t.Errorf("%s: %v", about, got)
		}
	}
}
