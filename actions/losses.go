package actions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/figure"
)

// LossCheck says what an action destroys, for each target. It may read. Package loss has the implementations.
type LossCheck func(ctx context.Context, c *cluster.Cluster, query LossQuery) []Loss

// LossQuery is what a [LossCheck] is asked about. Its targets are changed together.
type LossQuery struct {
	Input   string
	Targets []Target
	// Again marks the check right before sending. Nobody reads its warnings, and it does not search all kinds again.
	Again bool
}

// Together returns a check that judges all marked targets at its first call, and answers from that for any of them.
// Deleting either of two pods may be harmless, but not deleting both.
func (check LossCheck) Together(marked []Target, timeout time.Duration) LossCheck {
	byUID := map[string]Loss{}
	var once sync.Once

	return func(ctx context.Context, c *cluster.Cluster, query LossQuery) []Loss {
		once.Do(func() {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()

			for i, loss := range check(ctx, c, LossQuery{Input: query.Input, Targets: marked}) {
				byUID[marked[i].UID] = loss
			}
		})

		losses := make([]Loss, len(query.Targets))
		for i, t := range query.Targets {
			losses[i] = byUID[t.UID]
		}

		return losses
	}
}

// Loss is what follows from an action on one target. Its texts are untrusted.
type Loss struct {
	Lines    []string // data that is destroyed
	Warnings []string // consequences that do not require typing the name
	Unread   error    // why further losses cannot be ruled out
	Checked  []Target // the objects whose writes were checked
	AtRisk   []Target // those of them that Lines or Unread are about
	// Claims are the volume claims that go, for the user's rules. One without a name stands for those that could not be read.
	Claims []Target
	// Versions are what the action writes. Beyond [MostVersions], they have only their target.
	Versions []Versions
}

// Versions are those of one object around a write.
type Versions struct {
	Target        Target
	Before, After *unstructured.Unstructured // nil for a creation, and for a deletion
	Orphans       bool                       // a deletion leaves the object's dependents
}

// MostVersions limits the memory of a confirmation for thousands of objects.
const MostVersions = 1000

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
	lost := a.Loses(ctx, r.cluster, LossQuery{Input: input, Targets: targets})
	var warnings Warnings
	unread := 0
	for i, t := range targets {
		loss.Lines = append(loss.Lines, Headed(t, lost[i].Lines)...)
		loss.Claims = append(loss.Claims, lost[i].Claims...)
		loss.Versions = append(loss.Versions, lost[i].Versions...)
		warnings.Add(t, lost[i].Warnings)
		if lost[i].Unread != nil {
			unread++
		}
	}
	if unread > 0 {
		loss.Lines = append(loss.Lines, fmt.Sprintf("Could not check for data loss on %d of the objects.", unread))
	}
	if forbidden, _ := r.restrictedClaims(loss.Claims); forbidden != "" {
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

// addLosses adds what data an action destroys to its preview, at the top, where it is read without scrolling. It says
// why the configuration does not allow that, or returns "".
func (r *Runner) addLosses(ctx context.Context, a Action, t Target, input string, p *Preview) (forbidden string) {
	loss := a.Loses(ctx, r.cluster, LossQuery{Input: input, Targets: []Target{t}})[0]
	if loss.Unread != nil {
		loss.Lines = append(loss.Lines, DescribeUnread(loss.Unread))
	}
	at := min(1, len(p.Lines))
	if t.Several() { // the first line is about one of several objects
		at = 0
	}
	p.Lines = slices.Concat(loss.Lines, p.Lines[:at], loss.Warnings, p.Lines[at:])
	p.Lost, p.Destroys = loss.Lines, len(loss.Lines) > 0
	p.Versions = loss.Versions
	p.announced = announcement{losses: p.Destroys, objects: loss.AtRisk, claims: loss.Claims}
	forbidden, p.MustName = r.restrictedClaims(loss.Claims)
	return forbidden
}
