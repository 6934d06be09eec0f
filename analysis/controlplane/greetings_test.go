package controlplane

import (
	"testing"

	"fathom/cluster"
	"fathom/test/kit/testraft"
	"fathom/watchers"
	collect "fathom/watchers/controlplane"
)

func TestAPIServersAreComparedByTheirGreetings(t *testing.T) {
	var (
		sound     = cluster.Greeting{Outcome: cluster.Greeted}
		blocked   = cluster.Greeting{Outcome: cluster.NoRoute}
		wrongName = cluster.Greeting{Outcome: cluster.Rejected, CertError: "x509: certificate is valid for cp3, not vip"}
		expired   = cluster.Greeting{Outcome: cluster.Rejected, CertError: "x509: certificate has expired", HasExpired: true}
	)

	for _, c := range []struct {
		name           string
		cp2, cp3       cluster.Greeting
		isEndpointDown bool
		want           string
	}{
		{"healthy", sound, sound, false, ""},
		{"a firewall on one node", sound, blocked, false, "apiserver cp3: serves, but 10.0.0.3:6443 is unreachable from here\n"},
		{"only the load balancer is admitted", blocked, blocked, false, ""},
		{"a missing SAN", sound, wrongName, false, "apiserver cp3: serving certificate is valid for cp3, not vip\n"},
		{"a missing SAN keeps fathom out", sound, wrongName, true, "apiserver cp3: serving certificate is valid for cp3, not vip\n"},
		{"the kubeconfig names one node", wrongName, wrongName, false, ""},
		{"two have expired", expired, expired, false, "apiserver cp2: serving certificate has expired\napiserver cp3: serving certificate has expired\n"},
	} {
		facts := threeNodes(func(*testraft.Cluster) {})
		facts.Greetings = map[string]cluster.Greeting{"cp1": sound, "cp2": c.cp2, "cp3": c.cp3}
		if c.isEndpointDown {
			facts.Snapshot = collect.Snapshot{Now: facts.Now, HasPods: true, Greetings: facts.Greetings, Heartbeat: watchers.Health{Down: true}}
		}

		if got := describeFaults(facts); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
