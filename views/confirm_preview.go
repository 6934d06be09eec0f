package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"fathom/actions"
	"fathom/analysis/change"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/ui/pane"
)

// preparation is what is found out about a change before its confirmation.
type preparation struct {
	denied, override string
	hasFailed        bool // denied because of a read that may succeed the next time
	byName           bool

	impact   impact.Impact
	outcomes []change.Outcome
	shown    []actions.Preview // only what the second check needs
	skipped  []skippedTarget
	busy     []actions.Busy
}

// skippedTarget is one that cannot be changed, while others can.
type skippedTarget struct {
	target actions.Target
	why    string
}

// preview examines every target. examined counts those that are done.
func (c *Catalog) preview(ctx context.Context, a pane.ActMsg, input string, examined *atomic.Int64) (p preparation) {
	if why := c.whyImpossible(a, input); why != "" {
		return preparation{denied: why}
	}

	limited, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()

	switch d, err := c.env.Runner.Preflight(limited, a.Action, a.Targets...); {
	case err != nil:
		p.note(impact.NotChecked("Could not check permissions: "+cluster.Explain(err), err))
	case !d.Allowed:
		return preparation{denied: d.Reason}
	}

	mustName := c.env.Runner.MustName(a.Action, a.Targets...) // Preflight has read the short names that rules use
	var reasons []string

	for _, found := range c.env.Runner.Examine(ctx, a.Action, input, a.Targets, examined) {
		refused := found.Refusal()
		p.busy = append(p.busy, found.Busy)

		switch {
		case refused != nil && len(a.Targets) == 1:
			p.denied, p.override = refused.Error(), refused.Override
		case found.Err != nil:
			reasons = append(reasons, p.leaveOut(found))
			continue
		case len(a.Targets) > 1:
			found.Notes = aboutOneOfSeveral(found.Target, found.Notes)
		}

		mustName = cmp.Or(mustName, found.MustName)
		p.add(found.Preview)
	}

	if len(p.shown) == 0 {
		return preparation{denied: summarizeReasons(reasons), hasFailed: p.hasFailed, busy: p.busy}
	}

	p.impact.Add(p.shown[0].OfAll)
	if len(a.Targets) > 1 {
		p.note(noteOnVariety(p.impact.Notes)...)
	}
	if mustName != "" {
		p.byName = true
		p.note(impact.Plan.Says("Your configuration requires typing the name: " + mustName))
	}

	return p
}

// leaveOut notes why a target is not changed, and returns that reason.
func (p *preparation) leaveOut(found actions.Examined) string {
	why, isTransient := whyNot(found.Target, found.Err)
	p.hasFailed = p.hasFailed || isTransient

	// It stays in the run, which finds out whether there is still nothing to do.
	if refused := found.Refusal(); refused != nil && refused.Already != "" {
		p.note(impact.Will(found.Target.Object(), "will not change."))
		return why
	}

	note := impact.Note{Level: impact.Warning, Text: "Skipped. " + why, Of: []impact.Object{found.Target.Object()}, IsTransient: isTransient}
	p.note(note)
	p.skipped = append(p.skipped, skippedTarget{found.Target, note.String()})

	return why
}

// noteOnVariety withholds the all-clear if the changes take more rows than a small screen has.
func noteOnVariety(notes impact.Notes) impact.Notes {
	const most = 6

	plans := impact.Impact{Notes: notes.At(impact.Plan)}.Report().Notes
	if len(plans) <= most {
		return nil
	}

	return impact.Info.Each("The objects differ: read all " + figure.Count(len(plans)) + " changes below.")
}

// summarizeReasons says why none of the targets can be changed.
func summarizeReasons(reasons []string) string {
	const most = 3

	reasons = slices.Compact(reasons)
	if len(reasons) > most {
		reasons = append(reasons[:most], fmt.Sprintf("%d more objects cannot be changed.", len(reasons)-most))
	}

	return strings.Join(reasons, "; ")
}

// whyImpossible returns what needs no request, or "".
func (c *Catalog) whyImpossible(a pane.ActMsg, input string) string {
	if why := c.env.Runner.Forbidden(a.Action, a.Targets...); why != "" {
		return why
	}
	if err := c.env.WithoutAPI(); err != nil && !a.Across && !a.Action.Etcd { // the object in the cluster may not be the one on screen
		return err.Error()
	}
	if err := c.env.Lacks(Watch); err != nil && !a.Across { // nor may the key in the running etcd
		return err.Error()
	}

	if a.Action.Steps != nil && len(a.Targets) > 1 {
		if _, err := c.env.Runner.Confirm(a.Action, input, a.Targets...); err != nil {
			return err.Error()
		}
	}
	return ""
}

func (p *preparation) note(notes ...impact.Note) { p.impact.Notes = append(p.impact.Notes, notes...) }

func (p *preparation) add(about actions.Preview) {
	p.note(about.Notes...)
	p.outcomes = append(p.outcomes, about.Outcomes...)
	p.byName = p.byName || about.Destroys
	p.shown = append(p.shown, actions.Preview{Facts: about.Facts, OfAll: about.OfAll})
}

// aboutOneOfSeveral names the target only in the first line about a loss, which the others continue.
func aboutOneOfSeveral(t actions.Target, notes impact.Notes) impact.Notes {
	lost := notes.At(impact.Loss)
	if len(lost) > 0 {
		lost[0].Text = t.String() + ": " + lost[0].Text
	}

	others := slices.DeleteFunc(slices.Clone(notes), func(n impact.Note) bool { return n.Level == impact.Loss })
	return append(lost, others.About(t.Object())...)
}

// whyNot says why a target cannot be changed, and whether another attempt may succeed.
func whyNot(t actions.Target, err error) (why string, isTransient bool) {
	if gone, ok := errors.AsType[*actions.ConflictError](err); ok {
		return gone.Reason, false
	}
	if refused, ok := errors.AsType[*actions.Refusal](err); ok {
		return refused.Reason, false
	}

	if u, ok := errors.AsType[*url.Error](err); ok { // omit the request
		err = u.Err
	}

	if why = cluster.Explain(err); !strings.Contains(why, t.String()) {
		why = fmt.Sprintf("%s could not be read: %s", t, why)
	}
	return "Cannot continue: " + why, impact.NotChecked("", err).IsTransient
}
