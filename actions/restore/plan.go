package restore

import (
	"cmp"
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/kube/manifests"
	"fathom/internal/run"
)

// fate is what a plan does with an object. The confirmation lists them in this order.
type fate uint8

const (
	deselected fate = iota // the user can select it
	overwritten
	created
	unchanged
	skipped
	unneeded // no restored object needs it, so it is not listed
)

// item is the plan for one object.
type item struct {
	*savedObject
	fate     fate
	chosen   bool     // the user has selected it
	reason   string   // why it is deselected or skipped
	notes    []string // for its row
	warnings []string // for the top of the confirmation

	live     *unstructured.Unstructured // nil if there is none, or if that is unknown
	body     *unstructured.Unstructured // what is created, or what the live object becomes
	rejected bool                       // by its dry run
	untried  bool                       // its dry run needs an object that is not there yet

	reserves   string  // the PersistentVolume that is reserved for it first
	afterOwner bool    // see [plan.planRevision]
	owners     []owner // the references that it gets
	relinks    bool    // see [item.relink]
}

// included means that the object exists after the restore, and that its needs count.
func (it *item) included() bool {
	return it.fate == created || it.fate == overwritten || it.fate == unchanged
}

func (it *item) willExist() bool {
	return it.included() || it.live != nil && it.live.GetDeletionTimestamp() == nil
}

func (it *item) hasSteps() bool {
	return it.fate == created || it.fate == overwritten || it.fate == unchanged && (it.reserves != "" || it.relinks)
}

func (it *item) skip(reason string) {
	it.fate = skipped
	it.reason = reason
}

// deselect leaves an object out unless the user has selected it. Then the reason becomes a warning.
func (it *item) deselect(reason string) {
	if it.chosen {
		it.warn(reason)
		return
	}

	it.fate = deselected
	it.reason = reason
}

func (it *item) note(text string) { it.notes = append(it.notes, text) }

func (it *item) warn(text string) {
	if !slices.Contains(it.warnings, text) {
		it.warnings = append(it.warnings, text)
	}
}

func (it *item) liveTarget() actions.Target {
	target := it.target
	target.UID = string(it.live.GetUID())
	return target
}

// plan is what a restore does to the cluster as it is now. It does not change once it is built.
type plan struct {
	items []*item // in the order of execution
	byKey map[objectKey]*item
	live  *liveCluster

	selectors map[objectKey][]namedSelector // see [plan.selectorsOfKind]
}

func buildPlan(ctx context.Context, c *cluster.Cluster, objects []*savedObject, choices map[string]bool) (*plan, error) {
	if _, err := actions.KubeOf(c); err != nil {
		return nil, err
	}

	p := &plan{byKey: map[objectKey]*item{}, live: newLiveCluster(c), selectors: map[objectKey][]namedSelector{}}
	for _, o := range objects {
		it := &item{savedObject: o, chosen: choices[keyOf(o.target).id()]}
		p.items = append(p.items, it)
		p.byKey[keyOf(o.target)] = it
	}
	p.sortItems()

	if err := forEachAtOnce(ctx, p.items, p.compareWithLive); err != nil {
		return nil, err
	}

	for _, it := range p.items {
		p.applyKindRules(ctx, it)

		if selected, decided := choices[keyOf(it.target).id()]; decided && !selected && it.included() {
			it.deselect("deselected")
		}
		if it.fate == overwritten && actions.BusyIn(ctx).Skips(it.target.String()) {
			it.skip("keeps changing")
		}
	}

	p.propagate(ctx)
	if err := p.validate(ctx); err != nil {
		return nil, err
	}
	p.deselectLosses(ctx)
	p.propagate(ctx)

	for _, it := range p.items {
		if it.included() && it.resource() == claims {
			p.planBinding(ctx, it)
		}
		if it.included() {
			p.planRelink(ctx, it)
		}
		if it.hasSteps() {
			p.warnOfAbsentNeeds(ctx, it)
		}
	}
	p.sortItems()

	return p, context.Cause(ctx)
}

// forEachAtOnce returns the first error. do may change only its own item.
func forEachAtOnce(ctx context.Context, items []*item, do func(context.Context, *item) error) error {
	errs := make([]error, len(items))
	run.Each(context.Background(), run.MostAtOnce, items, func(i int, it *item) { errs[i] = do(ctx, it) })

	return cmp.Or(errs...)
}

func (p *plan) compareWithLive(ctx context.Context, it *item) error {
	live, err := p.live.get(ctx, it.target)
	it.live = live

	switch {
	case apierrors.IsForbidden(err) && (it.role == needed || it.resource() == namespaces):
		it.fate = unchanged // a tenant can use a namespace or a CRD without reading it
	case apierrors.IsForbidden(err):
		it.skip(cluster.Explain(err))
	case err != nil:
		return err
	case live == nil:
		it.fate = created
		it.body = manifests.Portable(it.saved)
		it.useLiveChecksums(it.body)
	case live.GetDeletionTimestamp() != nil && it.resource() == namespaces:
		return actions.Refuse("%s is still terminating. To keep the disks of its remaining PVCs, set their PersistentVolumes' "+
			"reclaim policy to Retain NOW. Restore the namespace after deletion completes.", it.target)
	case live.GetDeletionTimestamp() != nil && it.resource() == claims && volumeName(live) != "":
		it.skip("still terminating")
		it.warn("to keep the disk, set the reclaim policy of PersistentVolume " + volumeName(live) +
			" to Retain BEFORE the PVC's pods are deleted. Restore the PVC after deletion completes")
	case live.GetDeletionTimestamp() != nil:
		it.skip("still terminating; restore it after deletion completes")
	case it.role == needed || it.isRevision() || it.resource() == pods && it.controller() != nil:
		it.fate = unchanged
	default:
		wanted := it.withLiveStorage()
		it.useLiveChecksums(wanted)
		it.planOverwrite(wanted)
	}

	return nil
}

func (it *item) planOverwrite(wanted *unstructured.Unstructured) {
	it.fate = unchanged
	if it.body = revert(it.live, wanted); it.body != nil {
		it.fate = overwritten
	}
}
