package incidents

import (
	"cmp"
	"context"
	"slices"

	"fathom/analysis/faults"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// longestChain limits the reads of a preview.
const longestChain = 5

// Chain leads from a fault to its cause.
type Chain struct {
	Links []*Entry // the fault itself, and then each one's cause
	// Dependencies are the objects that the fault itself has been traced to.
	Dependencies []kinds.ObjectName
}

// Follow finds the cause of one fault, without a search. It reads one log for each link, unless that was just done.
func (e *Engine) Follow(ctx context.Context, c Cluster, fault *faults.Fault) (chain Chain) {
	ctx = coverage.Untracked(ctx)
	r := c.newRound()

	var all []*faults.Fault
	examined := map[*faults.Fault]*examination{}

	for next := fault; next != nil && len(all) < longestChain; {
		all = append(all, next)
		if isExaminable(next) {
			examined[next] = e.examiner.examine(ctx, r, next, next == fault)
		}
		next = c.firstFault(ctx, candidates(next, cmp.Or(examined[next], unexamined)), all)
	}

	members := link(all, func(f *faults.Fault) *examination { return examined[f] })
	own := members[slices.IndexFunc(members, func(m *member) bool { return m.Fault == fault })]

	for m := own; m != nil; m = m.cause {
		chain.Links = append(chain.Links, m.Entry)
	}
	chain.Dependencies = own.found.dependencies(fault)

	return chain
}

// firstFault returns the fault of the first object that has one, and that is not in the chain yet.
func (c Cluster) firstFault(ctx context.Context, names []kinds.ObjectName, chain []*faults.Fault) *faults.Fault {
	for _, name := range names {
		covers := func(f *faults.Fault) bool {
			return f.ObjectName() == name || slices.Contains(f.StandsFor, name) || f.PodRow != nil && f.PodRow.BelongsTo() == name && f.Of.GVR == kinds.Pods()
		}
		if slices.ContainsFunc(chain, covers) {
			return nil
		}

		if fault := c.judge(ctx, name); fault != nil && !fault.IsLatent() {
			return fault
		}
	}

	return nil
}

// judge returns nil for a kind without verdicts, and so never reads a Secret.
func (c Cluster) judge(ctx context.Context, name kinds.ObjectName) *faults.Fault {
	of, ok := watchers.ResourceNamed(ctx, c.Hub, name)
	if !ok || !faults.Judged(of) {
		return nil
	}

	object := c.Hub.Get(ctx, of.GVR, name.Namespace, name.Name).Object
	if object == nil {
		return nil
	}

	row, _ := kinds.RowOf(object.DeepCopy(), of)
	events, _ := c.Hub.EventsAbout(ctx, name.Kind, name.Namespace, name.Name, string(object.GetUID())) // without them, it says less
	_, fault := faults.Once(ctx, c.Hub, of, row, object, c.Hub.Now(), feed.AsRows(events)...)

	return fault
}
