// Package restore restores saved objects through the API server. It gathers what they need, plans against the live
// cluster, validates the plan with dry runs, and executes it in steps. Stopping after any step is safe, and the same
// restore run again completes it. docs/reference/restore.md has the rules, and where they differ from Velero's.
package restore

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"fathom/actions"
	"fathom/actions/kube"
	"fathom/actions/loss"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
)

// Restore is one restore, from its confirmation to its report. It is safe for concurrent use.
type Restore struct {
	from     string
	objects  []*savedObject // the picked ones first
	picked   int
	warnings []string // about what could not be gathered
	risk     actions.Risk

	mu      sync.Mutex
	choices map[string]bool // the user's, by item ID
	latest  *plan           // of the latest preview; empty if that failed
}

// Target returns what the action is done to.
func (r *Restore) Target() actions.Target {
	if r.picked == 1 {
		return actions.StandingFor(r.objects[0].target, r.objects[0].target.String(), r.from)
	}

	count := figure.Plural(r.picked, "object")
	return actions.StandingFor(actions.Target{Resource: actions.AnyObject, Name: count}, count, r.from)
}

// Action returns the action. It executes the plan of its latest preview.
func (r *Restore) Action() actions.Action {
	return actions.Action{
		ID:             actions.RestoreID,
		Title:          "Restore",
		Verb:           "create",
		Resources:      []string{"files"},
		Risk:           r.risk,
		PreviewTimeout: 20*time.Second + time.Duration(len(r.objects))*time.Second/4,
		AmountsTo:      func(string) *actions.Action { return new(kube.NewApply(nil).Action()) },
		Loses:          loss.OfWrites(r.listWrites),
		Undoable:       true,
		Rereads:        true,
		Permission:     r.listPermissions,
		Preview:        r.preview,
		Steps: func(ctx context.Context, c *cluster.Cluster, request actions.Request) ([]actions.Step, error) {
			p := r.latestPlan()
			if !request.IsDryRun() {
				if err := p.checkUnchanged(ctx, c, request.Busy()); err != nil {
					return nil, err
				}
			}

			return p.buildSteps()
		},
	}
}

// listPermissions returns what a plan needs. The dry runs check the writes, which depend on the selection.
func (r *Restore) listPermissions(actions.Target) []actions.Permission {
	var all []actions.Permission

	for _, o := range r.objects[:r.picked] {
		permission := actions.Permission{Verb: "get", Group: o.target.Group, Resource: o.target.Resource, Namespace: o.target.Namespace}
		if o.resource() != namespaces && !slices.Contains(all, permission) {
			all = append(all, permission)
		}
	}

	return all
}

func (r *Restore) preview(ctx context.Context, c *cluster.Cluster, _ actions.Target, _ string) (impact.Notes, error) {
	r.mu.Lock()
	choices := maps.Clone(r.choices)
	r.latest = &plan{}
	r.mu.Unlock()

	p, err := buildPlan(ctx, c, r.objects, choices)
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	r.latest = p
	r.mu.Unlock()

	return p.summarize(r.from, r.warnings)
}

func (r *Restore) latestPlan() *plan {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.latest
}

// Items implements [actions.Checklist].
func (r *Restore) Items() []actions.Item { return r.latestPlan().listItems() }

// Select implements [actions.Checklist].
func (r *Restore) Select(id string, selected bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.choices[id] = selected
}

// Overwrites calls do with each object that the latest preview would overwrite.
func (r *Restore) Overwrites(do func(actions.Target, actions.Effect)) {
	for _, it := range r.latestPlan().items {
		if it.fate == overwritten {
			do(it.target, actions.Effect{Before: it.live.Object, Stored: it.body.Object})
		}
	}
}
