package actions

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// announcement is what a confirmation has said about losses. The check before sending compares objects and not
// sentences, whose counts change on a busy cluster.
type announcement struct {
	losses  bool     // it named a loss, or could not rule one out
	objects []Target // whose writes these are about
	claims  []Target // see [Loss]
}

func containsObject(all []Target, t Target) bool {
	return slices.ContainsFunc(all, func(other Target) bool {
		sameKind := other.Group == t.Group && other.Resource == t.Resource
		return sameKind && other.Namespace == t.Namespace && (other.Name == t.Name || other.Name == "")
	})
}

func (a announcement) covers(now Loss) bool {
	newObject := slices.ContainsFunc(now.AtRisk, func(t Target) bool { return !containsObject(a.objects, t) })
	newClaim := slices.ContainsFunc(now.Claims, func(t Target) bool { return !containsObject(a.claims, t) })

	return a.losses && !newObject && !newClaim
}

// unannounced returns a conflict if a request would by now destroy data that its confirmation did not name.
func (r *Runner) unannounced(ctx context.Context, c *Confirmation, t Target) error {
	said, previewed := c.announced[t.UID]

	// A deletion that was confirmed by name includes all that its object has.
	settled := c.action.Verb == "delete" && said.losses
	if c.action.Loses == nil || !previewed || settled {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, planFor)
	defer cancel()

	loss := c.action.Loses(ctx, r.cluster, LossQuery{Input: c.input, Targets: []Target{t}, Again: true})[0]
	if said.covers(loss) {
		return nil
	}

	if len(loss.AtRisk) == 0 { // if the object itself cannot be read, the action reports that
		loss.Unread = nil
	}

	return Unannounced(t, loss.Lines, loss.Unread)
}

// Unannounced returns the conflict for losses that a confirmation did not name, or that can no longer be ruled out.
// It returns nil if there are none.
func Unannounced(t Target, lost []string, unread error) error {
	if unread != nil {
		lost = append(lost, DescribeUnread(unread))
	}
	if len(lost) == 0 {
		return nil
	}

	return &ConflictError{Reason: fmt.Sprintf("The effect on %s has changed since the confirmation, so nothing was sent. %s", t, strings.Join(lost, " "))}
}
