package controlplane

import (
	"testing"
	"time"

	"fathom/test/kit/testraft"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// The kubelet on cp3 cannot post its pods' status, so they seem to run.
func TestFatalErrorExplainsASilentComponent(t *testing.T) {
	facts := threeNodes(func(c *testraft.Cluster) { c.Stop(3) })
	facts.Addresses = facts.Addresses[:2]

	facts.Details = map[string]collect.Details{}
	for _, pod := range facts.silentPods() {
		facts.Details[pod.UID] = collect.Details{FromLog: collect.FromLog{FatalError: "error of " + pod.Name}}
	}

	want := "etcd cp3: exited: error of etcd-cp3\napiserver cp3: exited: error of kube-apiserver-cp3\n"
	if got := describeFaults(facts); got != want || len(facts.Details) != 2 {
		t.Errorf("with %d logs:\n%s", len(facts.Details), got)
	}
}

// threeNodes has an API server and a member on each of cp1 to cp3.
func threeNodes(stage func(*testraft.Cluster)) Facts {
	facts := Facts{Snapshot: collect.Snapshot{Now: time.Now(), HasPods: true, Nodes: map[string]*kinds.NodeRow{}}}
	staged := testraft.New(3, facts.Now)

	for i, id := range []string{"1", "2", "3"} {
		node, address := "cp"+id, "10.0.0."+id
		staged.Members[i].Name = node
		facts.Nodes[node] = &kinds.NodeRow{Meta: kinds.Meta{Name: node}, InternalIP: address}
		facts.Addresses = append(facts.Addresses, address)

		for _, component := range []string{collect.Etcd, collect.APIServer} {
			name := component + "-" + node
			facts.Pods = append(facts.Pods, &kinds.PodRow{
				Meta:        kinds.Meta{UID: name, Name: name},
				PodTemplate: &kinds.PodTemplate{Owner: kinds.ObjectName{Kind: "Node"}},
				PodState:    &kinds.PodState{},
				Node:        node,
				IP:          address,
			})
		}
	}

	stage(staged)
	facts.Etcd = staged.Report()
	return facts
}

func describeFaults(facts Facts) (text string) {
	for _, f := range Judge(facts).Findings {
		text += string(f.Kind) + " " + f.Subject.Name + ": " + f.Fact + "\n"
	}

	return text
}
