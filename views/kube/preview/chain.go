package preview

import (
	"context"

	"fathom/analysis/diagnosis"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers/kinds"
)

// background is what lies behind the object's fault.
type background struct {
	chain  diagnosis.Chain
	before before
}

func diagnose(ctx context.Context, env *views.Env, a *about, o pane.Object) background {
	d := background{chain: env.Diagnosis().Follow(ctx, a.fault)}

	_, isWorkload := a.row.(*kinds.WorkloadRow)
	if _, isPod := a.row.(*kinds.PodRow); (isWorkload || isPod) && !a.verdict.Since.IsZero() {
		d.before = whatHappened(ctx, env, a, o, d.chain.Dependencies)
	}

	return d
}

// tell continues the verdict with the evidence for each link, from the symptom to the cause, and ends with the next step.
// The object's own log is shown apart.
func (d background) tell(t *sheet) {
	const indent = 2

	links := d.chain.Links
	if len(links) == 0 {
		return
	}

	t.say(0, theme.Default, "", theme.Default, links[0].Setting)
	d.before.tell(t)

	for _, cause := range links[1:] {
		t.say(0, views.VerdictStyle(cause.Verdict), "Cause: "+diagnosis.Describe(cause.ObjectName()), theme.Default, ": "+cause.Why)

		if cause.Log != "" {
			t.say(indent, theme.Dim, "Log: ", theme.Default, cause.Log)
		}
		t.say(indent, theme.Default, "", theme.Default, kube.JoinWith(cause.Setting, " ", cause.Suspect))
	}

	if step := links[len(links)-1].Step; step != "" {
		t.say(0, theme.Strong, "Next: ", theme.Default, step)
	}
}
