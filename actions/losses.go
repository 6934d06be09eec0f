package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/impact"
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
	Lines    []string     // data that is destroyed
	Notes    impact.Notes // consequences that do not require typing the name
	MustName bool         // although no data is destroyed
	// OfAll has the workloads, and is the same for all targets of a query.
	OfAll   impact.Impact
	Unread  error    // why further losses cannot be ruled out
	Checked []Target // the objects whose writes were checked
	AtRisk  []Target // those of them that Lines or Unread are about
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
	Displaces     []*corev1.Pod              // the pods that have to leave a node
	IsDrain       bool
}

// MostVersions limits the memory of a confirmation for thousands of objects.
const MostVersions = 1000

// Losses checks targets of a question that have no [Runner.Preview] of their own, and returns the preview of them all.
func (r *Runner) Losses(ctx context.Context, a Action, input string, targets ...Target) (p Preview) {
	for _, t := range targets {
		forbidden, mustName := r.restrictedScaling(ctx, a, t)
		p.MustName = cmp.Or(p.MustName, mustName)

		if forbidden != "" {
			p.Notes = append(p.Notes, impact.Warning.Says(t.String()+" will be skipped. "+forbidden))
		}
	}

	if a.Loses == nil {
		return p
	}

	var lost []string
	var claims []Target
	unread := 0

	for i, loss := range a.Loses(ctx, r.cluster, LossQuery{Input: input, Targets: targets}) {
		lost, claims = append(lost, Headed(targets[i], loss.Lines)...), append(claims, loss.Claims...)
		p.Notes, p.Versions = append(p.Notes, loss.Notes.About(targets[i].Object())...), append(p.Versions, loss.Versions...)
		p.Destroys, p.OfAll = p.Destroys || loss.MustName, loss.OfAll

		if loss.Unread != nil {
			unread++
		}
	}

	if forbidden, _ := r.restrictedClaims(claims); forbidden != "" {
		lost = append(lost, "Some objects will be skipped. "+forbidden)
	}
	p.Notes = append(p.Notes, impact.Loss.Each(lost...)...)
	if unread > 0 {
		text := fmt.Sprintf("Could not check for data loss on %d of the objects.", unread)
		p.Notes = append(p.Notes, impact.Note{Level: impact.Loss, Text: text, IsTransient: true})
	}

	p.Destroys = p.Destroys || len(lost) > 0 || unread > 0
	return p
}

// Unchecked returns the note for a check that could not be made, because of some errors.
func Unchecked(text string, causes ...error) impact.Note {
	isTransient := slices.ContainsFunc(causes, func(err error) bool { return !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err) })
	return impact.Note{Level: impact.Unchecked, Text: text, IsTransient: isTransient}
}

// Headed puts the name of a target before the lines about it.
func Headed(t Target, lines []string) []string {
	if len(lines) == 0 {
		return nil
	}

	return append([]string{t.String() + ": " + lines[0]}, lines[1:]...)
}

// DescribeUnread says why a loss cannot be ruled out.
func DescribeUnread(err error) string {
	return "Could not check for data loss: " + strings.TrimSuffix(cluster.Explain(err), ".") + "."
}

// addLosses adds the safety check to a preview. It says why the configuration does not allow the losses, or returns "".
func (r *Runner) addLosses(ctx context.Context, a Action, t Target, input string, p *Preview) (forbidden string) {
	loss := a.Loses(ctx, r.cluster, LossQuery{Input: input, Targets: []Target{t}})[0]

	lost := impact.Loss.Each(loss.Lines...)
	if loss.Unread != nil {
		doubt := Unchecked(DescribeUnread(loss.Unread), loss.Unread)
		doubt.Level = impact.Loss
		lost = append(lost, doubt)
	}

	p.Notes, p.OfAll = slices.Concat(lost, loss.Notes, p.Notes), loss.OfAll
	p.Destroys, p.Versions = len(lost) > 0 || loss.MustName, loss.Versions
	p.announced = announcement{losses: len(lost) > 0, objects: loss.AtRisk, claims: loss.Claims}

	forbidden, p.MustName = r.restrictedClaims(loss.Claims)
	return forbidden
}
