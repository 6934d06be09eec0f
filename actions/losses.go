package actions

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"fathom/analysis/change"
	"fathom/cluster"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
)

// LossCheck says what an action destroys, for each target. It may read. Package loss has the implementations.
type LossCheck func(ctx context.Context, c *cluster.Cluster, query LossQuery) []Loss

// LossQuery is what a [LossCheck] is asked about. Its targets are changed together.
type LossQuery struct {
	Input   string
	Targets []Target
	// Again marks the check of a few targets between two writes; see [change.Options].
	Again bool
}

// Loss is what follows from an action on one target. Its texts are untrusted.
type Loss struct {
	Lines    []string     // data that is destroyed
	Notes    impact.Notes // consequences that do not require typing the name
	MustName bool         // although no data is destroyed
	// OfAll has the workloads, and is the same for all targets of a query.
	OfAll   impact.Impact
	Unread  error        // why further losses cannot be ruled out
	Checked []Target     // the objects whose writes were checked
	Facts   impact.Facts // what the lines and notes stand for
	// Claims are the volume claims that go, for the user's rules. One without a name stands for those that could not be read.
	Claims []Target
	// Effects are what the writes do, for the user's rules.
	Effects []RuleEffect
	// Outcomes are those of the writes, for the diagnosis.
	Outcomes []change.Outcome
}

// facts adds those that any loss has, so that a check need only itemise what can grow.
func (l Loss) facts(t Target) impact.Facts {
	facts := slices.Clone(l.Facts)

	if len(l.Lines) > 0 {
		facts = append(facts, impact.Fact{Of: t.Object(), Part: "data", Text: strings.Join(impact.Headed(t.Object(), l.Lines), " "), IsGeneral: true})
	}
	if l.Unread != nil {
		facts = append(facts, impact.Fact{Of: t.Object(), Part: "unknown loss", Text: t.String() + ": " + change.DescribeUnread(l.Unread)})
	}

	return facts
}

// askLosses runs the safety check, with time for each batch of targets.
func (r *Runner) askLosses(ctx context.Context, a Action, query LossQuery) []Loss {
	batches := 1 + len(query.Targets)/run.MostAtOnce

	ctx, cancel := context.WithTimeout(ctx, max(PreviewTimeout, a.PreviewTimeout)+time.Duration(batches)*time.Second)
	defer cancel()

	return a.Loses(ctx, r.cluster, query)
}

// lossesOf returns a loss for each preview.
func (r *Runner) lossesOf(ctx context.Context, a Action, input string, all []*Examined) (losses []Loss) {
	query := LossQuery{Input: input}
	for _, e := range all {
		query.Targets = append(query.Targets, e.Target)
		losses = append(losses, ptr.Deref(e.Loss, Loss{}))
	}

	if a.Loses == nil {
		return losses
	}
	return r.askLosses(ctx, a, query)
}

// CheckRules returns an error if the user's configuration does not allow what Do is about to write; see [Preview.Loss].
func (r Request) CheckRules(ctx context.Context, loss Loss) error {
	if r.rules == nil {
		return nil
	}

	return r.rules(ctx, loss)
}

// addLosses adds the safety check to previews. It refuses the targets whose losses the configuration does not allow.
func (r *Runner) addLosses(ctx context.Context, a Action, input string, all []*Examined) {
	hasCheck := func(e *Examined) bool { return a.Loses != nil || e.Loss != nil }
	if !slices.ContainsFunc(all, hasCheck) {
		return
	}

	losses := r.lossesOf(ctx, a, input, all)
	var allowed []Loss

	for i, loss := range losses {
		lost := impact.Loss.Each(loss.Lines...)
		if loss.Unread != nil {
			doubt := impact.NotChecked(change.DescribeUnread(loss.Unread), loss.Unread)
			doubt.Level = impact.Loss
			lost = append(lost, doubt)
		}

		e := all[i]
		e.Notes = slices.Concat(lost, loss.Notes, e.Notes)
		e.Facts = append(e.Facts, loss.facts(e.Target)...)
		e.Destroys = e.Destroys || len(lost) > 0 || loss.MustName
		e.Outcomes = append(e.Outcomes, loss.Outcomes...)
		e.OfAll = loss.OfAll

		forbidden, mustName := r.restrictedEffects(ctx, a, loss)
		e.MustName = cmp.Or(e.MustName, mustName)
		if forbidden != "" {
			e.Err = &Refusal{Reason: forbidden}
		} else {
			allowed = append(allowed, loss)
		}
	}

	if len(allowed) < 2 {
		return
	}
	if tooMany, _ := r.restrictedEffects(ctx, a, allowed...); tooMany != "" {
		for _, e := range all {
			e.Err = &Refusal{Reason: tooMany}
		}
	}
}
