package actions

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"fathom/cluster"
	"fathom/internal/figure"
)

// LossCheck says what an action destroys with an input. It may read. Package loss has the implementations.
type LossCheck func(ctx context.Context, c *cluster.Cluster, input string, targets ...Target) Losses

// Losses is the data that an action destroys.
type Losses struct {
	Each []Loss // for each target
	// Claims are the volume claims that go, for the user's rules. One without a name stands for those that could not be read.
	Claims []Target
}

// Loss is what follows from an action on one target. Its texts are untrusted.
type Loss struct {
	Lines    []string // data that is destroyed
	Warnings []string // consequences that do not require typing the name
	Unread   error    // why further losses cannot be ruled out
	Checked  []Target // the objects whose writes were checked
	AtRisk   []Target // those of them that Lines or Unread are about
}

// Warnings collects warnings about several objects, so that each is shown once.
type Warnings struct {
	order   []string
	objects map[string][]string
}

// Add adds the warnings about an object.
func (w *Warnings) Add(t Target, lines []string) {
	if w.objects == nil {
		w.objects = map[string][]string{}
	}

	for _, line := range lines {
		if w.objects[line] == nil {
			w.order = append(w.order, line)
		}
		w.objects[line] = append(w.objects[line], t.String())
	}
}

// Lines returns each warning after the names of its objects.
func (w *Warnings) Lines() []string {
	var lines []string
	for _, line := range w.order {
		lines = append(lines, figure.Some(w.objects[line], 2)+": "+line)
	}

	return lines
}

// Losses says what data an action destroys with these targets, for those of a question that have no [Runner.Preview] of
// their own. If there is any, the question asks for the name. The lines are untrusted text.
func (r *Runner) Losses(ctx context.Context, a Action, input string, targets ...Target) (loss Loss) {
	if a.Loses == nil {
		return loss
	}
	lost := a.Loses(ctx, r.cluster, input, targets...)
	var warnings Warnings
	unread := 0
	for i, t := range targets {
		loss.Lines = append(loss.Lines, Headed(t, lost.Each[i].Lines)...)
		warnings.Add(t, lost.Each[i].Warnings)
		if lost.Each[i].Unread != nil {
			unread++
		}
	}
	if unread > 0 {
		loss.Lines = append(loss.Lines, fmt.Sprintf("Could not check for data loss on %d of the objects.", unread))
	}
	if forbidden, _ := r.restrictedClaims(lost.Claims); forbidden != "" {
		loss.Lines = append(loss.Lines, "Some objects will be skipped. "+forbidden)
	}
	loss.Warnings = warnings.Lines()
	return loss
}

// Headed puts the name of a target before the lines about it.
func Headed(t Target, lines []string) []string {
	if len(lines) > 0 {
		lines[0] = t.String() + ": " + lines[0]
	}
	return lines
}

// DescribeUnread says why a loss cannot be ruled out.
func DescribeUnread(err error) string {
	return "Could not check for data loss: " + strings.TrimSuffix(cluster.Explain(err), ".") + "."
}

// addLosses adds what data an action destroys to its preview, near the top, where it is read without scrolling. It says
// why the configuration does not allow that, or returns "".
func (r *Runner) addLosses(ctx context.Context, a Action, t Target, input string, p *Preview) (forbidden string) {
	found := a.Loses(ctx, r.cluster, input, t)
	loss := found.Each[0]
	if loss.Unread != nil {
		loss.Lines = append(loss.Lines, DescribeUnread(loss.Unread))
	}
	at := min(1, len(p.Lines))
	if a.Steps != nil { // the first line is about one of several objects
		at = 0
	}
	p.Lines, p.Destroys = slices.Insert(p.Lines, at, slices.Concat(loss.Lines, loss.Warnings)...), len(loss.Lines) > 0
	p.announced = announcement{losses: p.Destroys, objects: loss.AtRisk, claims: found.Claims}
	forbidden, p.MustName = r.restrictedClaims(found.Claims)
	return forbidden
}
