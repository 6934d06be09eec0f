package members

import (
	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	etcdviews "fathom/views/etcd"
)

// The keys that take a finding's next step, and their default.
const (
	membersStep  keymap.Intent = "members.step"
	findingsStep keymap.Intent = "findings.step"
	stepKey                    = "x"
)

// refuseStep says why fathom cannot take a step here, or returns "".
func (p *polled) refuseStep(step raft.Step) string {
	switch {
	case step == raft.Step{}:
		return "fathom has no action for this finding"
	case step.View == p.Opened.View:
		return "this view has the details"
	case p.report.FromPods:
		return cluster.ForwardRefusal
	case step.Action != "" && p.Env.Cluster.ReadOnly():
		return "read-only mode: this step changes the cluster"
	}

	return ""
}

// offerStep names the key that takes a step. It returns nothing if that key is unbound or would be refused.
func (p *polled) offerStep(scope keymap.Scope, intent keymap.Intent, step raft.Step) []draw.Span {
	key := stepKey
	if keys := p.Env.Keys.Load(); keys != nil {
		key = keys.KeyOf(scope, intent)
	}
	if key == "" || p.refuseStep(step) != "" {
		return nil
	}

	return []draw.Span{detail.Span(theme.Default, "press "), detail.Span(theme.Key, "%s", key), detail.Span(theme.Default, " to %s", p.describeStep(step))}
}

func (p *polled) describeStep(step raft.Step) string {
	name := p.report.Names([]string{step.Member})[0]
	switch step.Action {
	case "":
		return "open :" + step.View
	case raft.MoveLeader:
		return "move the leadership to " + name
	case raft.Promote:
		return "promote " + name
	case raft.UpdatePeers:
		return "change the peer URL of " + name
	case raft.Remove:
		return "remove " + name
	}

	action, _ := registry.Lookup(step.Action)
	return action.Key.Help
}

// takeStep opens the step's view, or the confirmation of its action.
func (p *polled) takeStep(step raft.Step) tea.Cmd {
	if why := p.refuseStep(step); why != "" {
		return views.Toast(why, true)
	}

	action, isAction := registry.Lookup(step.Action)
	if !isAction {
		return views.Open(pane.Ref{View: step.View})
	}

	targets, why := p.targetsOf(step)
	if len(targets) == 0 {
		return views.Toast(why, true)
	}
	return views.Send(pane.ActMsg{Action: action, Targets: targets})
}

func (p *polled) targetsOf(step raft.Step) ([]actions.Target, string) {
	if step.Member == "" {
		return clusterTarget(p.Env.Cluster.Recognition().EtcdName(), p.report)
	}

	if m := p.report.Member(step.Member); m != nil {
		return []actions.Target{etcdviews.MemberTarget(m)}, ""
	}
	return nil, "the member is no longer listed"
}
