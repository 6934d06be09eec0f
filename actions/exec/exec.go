// Package exec has the actions that run a program or connect to one: shells in containers and on nodes, copies of files,
// forwarded ports, and plugins and helm on the user's machine.
package exec

import (
	"context"

	"fathom/actions"
	"fathom/actions/filecopy"
	"fathom/cluster"
)

// Known returns the actions. They cannot be run as they are here: each is made where it begins.
func Known() actions.Set {
	return actions.Set{
		Program("", "Run a plugin", "", actions.AnyObject, false, nil), Helm{}.RollBack(), Helm{}.Uninstall(), connection(false), connection(true), console(),
		DebugPod("", ""), CopyFiles(context.Background(), nil, filecopy.Copy{}, nil), ForwardPorts(nil), NodeShell(""), endNodeShell(),
	}
}

// connecting returns the permission to connect to a container. The API server checks it for the pod. Since Kubernetes
// 1.35, it is "create" for WebSockets, too.
func connecting(t actions.Target, subresource string) []actions.Permission {
	p := actions.Permission{Verb: "create", Resource: "pods", Subresource: subresource, Namespace: t.Namespace}
	if t.Resource == "pods" {
		p.Name = t.Name
	}
	return []actions.Permission{p}
}

// notStarted verifies an action that has started nothing if it returned an error.
func notStarted(_ context.Context, _ *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	return actions.Failed, "nothing was started for " + r.Target.String(), nil
}
