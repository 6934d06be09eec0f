package outage

import (
	"testing"
	"time"

	"fathom/watchers/host"
)

// keepLogging makes a pod or a component log an error for the last three seconds.
func keepLogging(e *host.Evidence, name, text string) {
	for ago := 3 * time.Second; ago >= 0; ago -= time.Second {
		e.Logs[name] = append(e.Logs[name], host.Line{At: e.At.Add(-ago), Text: klogError + text})
	}
}

func stall(e *host.Evidence) {
	e.Work.Backlog = []host.Waiting{{Component: host.ControllerManager, Kind: "Deployment", Name: "shop/web", State: "waits"}}
}

func TestWorkingNodeIsVerified(t *testing.T) {
	if r := Explain(recorded(t, "working")); !r.Verified() {
		t.Errorf("%+v", r.Parts)
	}
}

func TestAnUnreadBacklogIsNoAllClear(t *testing.T) {
	e := recorded(t, "working")
	e.Work.Unread = map[string]string{host.ControllerManager: "there are more than 5,000 Jobs"}

	if r := Explain(e); r.Verified() || len(r.Causes) > 0 {
		t.Errorf("%+v", r.Parts)
	}
}

func TestErrorsAndNewerFilesOnlyExplain(t *testing.T) {
	e := recorded(t, "working")
	keepLogging(e, host.ControllerManager, `"Failed to watch" err="Unauthorized"`)
	e.NewerFiles = []host.NewerFile{{Program: host.APIServer, Path: "/pki/sa.pub", Changed: e.At}}
	e.Firewall = []host.Rule{{Target: "DROP", HasMatched: true, Text: "-A INPUT --dport 10250 -j DROP"}}

	if got := said(Explain(e)); got != "" {
		t.Fatal(got)
	}

	stall(e)
	mustLead(t, e, Stalled, "keeps logging: Failed to watch: Unauthorized")
	mustLead(t, e, Stalled, "kube-apiserver does not reload /pki/sa.pub")

	e.Work.Backlog, e.Work.KubeletError = nil, "no response"
	mustLead(t, e, NoKubeletAccess, "--dport 10250 -j DROP")
}

func TestWorkThatIsNotDone(t *testing.T) {
	for want, c := range map[string]struct {
		cause  string
		change func(*host.Evidence)
	}{
		"--controllers=*,-deployment-controller disables": {Stalled, func(e *host.Evidence) {
			stall(e)
			e.Manifest(host.ControllerManager).Flags["controllers"] = "*,-deployment-controller"
		}},
		"Run fathom on the leader, cp2": {Stalled, func(e *host.Evidence) {
			stall(e)
			e.Work.Leaders[host.ControllerManager] = host.Leader{Holder: "cp2_1", Renewed: e.At}
		}},
		"system:coredns, which needs list on services": {AddonNotReady, func(e *host.Evidence) {
			e.Node.Addons = []host.Addon{{Pod: "kube-system/dns", IsDNS: true}}
			keepLogging(e, "kube-system/dns", `User "system:coredns" cannot list resource "services"`)
		}},
		"has no ready endpoint": {NoDNS, func(e *host.Evidence) {
			e.Node.Addons = []host.Addon{{Pod: "kube-system/node-exporter"}}
			e.Work.DNS.NoEndpoints, e.Work.DNS.Err = true, "connection refused"
		}},
		"must have the zone":        {NoDNS, func(e *host.Evidence) { e.Work.DNS.Server, e.Work.DNS.Err = "169.254.25.10", host.NXDomain }},
		"has not synced":            {NoServices, func(e *host.Evidence) { e.Work.Network.NeverSynced = true }},
		"no SAN for the cluster IP": {NoServices, func(e *host.Evidence) { e.Work.Network.MissingSAN = "10.0.0.1" }},
		"clusterDNS is 10.0.0.10":   {NoDNS, func(e *host.Evidence) { e.Work.DNS.Server, e.Work.DNS.Err = "10.0.0.10", "no response" }},
		"is not authoritative":      {NoDNS, func(e *host.Evidence) { e.Work.DNS.Err = host.NXDomain }},
	} {
		e := recorded(t, "working")
		c.change(e)
		mustLead(t, e, c.cause, want)

		e.Process("kubelet").Started = e.At.Add(-warmUp / 2)
		mustNotSay(t, e, want)
	}
}

func TestNetworkPluginMayAcceptWhatThePolicyDrops(t *testing.T) {
	e := recorded(t, "working")
	e.Work.Forward = []host.Rule{{IsPolicy: true, Target: "DROP", HasMatched: true, Text: "-P FORWARD DROP"}, {Target: "KUBE-FORWARD"}}
	e.Work.Forward = append(e.Work.Forward, host.Rule{Target: "ACCEPT", Text: "-A FORWARD -o br-12ab34cd56ef -j ACCEPT"})
	mustLead(t, e, Firewall, "-P FORWARD DROP")

	e.Work.Forward = append(e.Work.Forward, host.Rule{Target: "cali-FORWARD"})
	mustNotSay(t, e, "FORWARD")
}
