package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/impact"
	"fathom/ui/pane"
)

// previewed is what a question says about a target.
type previewed struct {
	target actions.Target
	actions.Preview
}

// preparation is what is found out about a change before its confirmation.
type preparation struct {
	denied, override string
	hasFailed        bool // denied because of a read that may succeed the next time
	byName           bool

	impact   impact.Impact
	versions []actions.Versions
	told     []previewed
}

// mostPreviewed is how many targets get a dry run. The others only pass the safety check.
const mostPreviewed = 3

func (c *Catalog) preview(ctx context.Context, a pane.ActMsg, input string) (p preparation) {
	if why := c.whyImpossible(a, input); why != "" {
		return preparation{denied: why}
	}

	var mustName string
	var cannot []string // why it is not possible for some of the targets
	var others []actions.Target
	var failed []previewed // no loss was named for these, so the check before sending must find none

	p.impact.Workloads = a.Workloads

	for _, t := range a.Targets {
		switch d, err := c.env.Runner.Preflight(ctx, a.Action, t); {
		case err != nil:
			p.note(actions.Unchecked("Could not check permissions: "+cluster.Explain(err), err))
		case !d.Allowed:
			return preparation{denied: d.Reason}
		}

		if len(p.told) == mostPreviewed {
			others = append(others, t)
			continue
		}

		about, err := c.env.Runner.Preview(ctx, a.Action, t, input)
		if refused, ok := errors.AsType[*actions.Refusal](err); ok && len(a.Targets) == 1 {
			p.denied, p.override = refused.Error(), refused.Override
		} else if err != nil {
			why, isTransient := whyNot(t, err)
			cannot, failed, p.hasFailed = append(cannot, why), append(failed, previewed{target: t}), p.hasFailed || isTransient
			continue
		}

		p.told, mustName = append(p.told, previewed{t, about}), cmp.Or(mustName, about.MustName)
		if len(a.Targets) > 1 {
			about.Notes = aboutOneOfSeveral(t, about.Notes)
		}
		p.add(about)
	}

	cannot = slices.Compact(cannot)
	if len(cannot) > mostPreviewed {
		cannot = append(cannot[:mostPreviewed], fmt.Sprintf("%d more objects cannot be changed.", len(cannot)-mostPreviewed))
	}
	if len(p.told) == 0 { // every action checks this again before it sends anything
		return preparation{denied: strings.Join(cannot, "; "), hasFailed: p.hasFailed}
	}
	p.note(impact.Warning.Each(cannot...)...)

	if len(others) > 0 {
		about := c.env.Runner.Losses(ctx, a.Action, input, others...)
		mustName = cmp.Or(mustName, about.MustName)

		p.add(about)
		p.note(planForOthers(a.Action, p.told[0].Notes, others)...)
	}

	// Preflight has read the short names that rules use.
	mustName = cmp.Or(c.env.Runner.MustName(a.Action, a.Targets...), mustName)
	if mustName != "" {
		p.byName = true
		p.note(impact.Plan.Says("Your configuration requires typing the name: " + mustName))
	}

	p.told = append(p.told, failed...)
	return p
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
	p.impact.Add(about.Impact())
	p.versions, p.byName = append(p.versions, about.Versions...), p.byName || about.Destroys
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

// planForOthers is for the targets without a preview. Only the plan of a deletion is known to be the same for all.
func planForOthers(a actions.Action, first impact.Notes, others []actions.Target) impact.Notes {
	objects := make([]impact.Object, len(others))
	for i, t := range others {
		objects[i] = t.Object()
	}

	if plans := first.At(impact.Plan); a.Verb == "delete" && len(plans) > 0 && len(plans[0].Of) > 0 {
		plans[0].Of = objects
		return plans[:1]
	}

	return impact.Notes{
		impact.Plan.Says("Also applies to " + figure.Plural(len(others), "other object") + "."),
		{Level: impact.Routine, Text: "Checked for losses, but without a dry run.", Of: objects},
	}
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
	return "Cannot continue: " + why, actions.Unchecked("", err).IsTransient
}
