package actions

import (
	"context"

	"fathom/actions/filecopy"
	"fathom/cluster"
)

// execKnown returns the actions. They cannot be run as they are here: each is made where it begins.
func execKnown() Set {
	return Set{
		Program("", "Run a plugin", "", AnyObject, false, nil), Helm{}.RollBack(), Helm{}.Uninstall(), connection(false), connection(true),
		DebugPod("", ""), CopyFiles(context.Background(), nil, filecopy.Copy{}, nil), ForwardPorts(nil), NodeShell(""), endNodeShell(),
	}
}

// connecting returns the permission to connect to a container. The API server checks it for the pod. Since Kubernetes
// 1.35, it is "create" for WebSockets, too.
func connecting(t Target, subresource string) []Permission {
	p := Permission{Verb: "create", Resource: "pods", Subresource: subresource, Namespace: t.Namespace}
	if t.Resource == "pods" {
		p.Name = t.Name
	}
	return []Permission{p}
}

// notStarted verifies an action that has started nothing if it returned an error.
func notStarted(_ context.Context, _ *cluster.Cluster, r Request) (Status, string, error) {
	return Failed, "nothing was started for " + r.Target.String(), nil
}
