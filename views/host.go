package views

import (
	"errors"
	"slices"

	"fathom/analysis/outage"
	"fathom/ui/pane"
)

// ErrNoHost is for what needs a control-plane node.
var ErrNoHost = errors.New("this machine is no control-plane node of kubeadm, k3s or RKE2; run fathom on one, or give --host-root")

// host returns the latest report on this node, if the cluster on screen is the node's, as it is now.
func (e *Env) host() *outage.Report {
	if !e.OfHost || e.Hub != nil && !e.Hub.Saved().IsZero() {
		return nil
	}
	return e.Host.Report()
}

// Causes returns what only this node shows to be wrong with the cluster.
func (e *Env) Causes() []outage.Cause {
	r := e.host()
	if r == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Causes), func(c outage.Cause) bool { return !c.OnlyHere() })
}

// LogsOnHost returns the folder in which this node has the logs of a pod, or "".
func (e *Env) LogsOnHost(pod pane.Object) string {
	if r := e.host(); r != nil {
		return r.PodLogs[pod.Namespace+"/"+pod.Name]
	}
	return ""
}

// hostNews tells somebody in another view that there is a cause.
func (e *Env) hostNews() string {
	if causes := e.Causes(); len(causes) > 0 && causes[0].Down() && !e.Host.Attended() {
		return "Something is down on this node: :host says why"
	}
	return ""
}
