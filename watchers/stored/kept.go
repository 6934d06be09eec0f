package stored

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/collect"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// memoryLimits bound the history that is collected in memory.
var memoryLimits = versions.Limits{Size: 48 << 20, Routine: 3000}

// EnableCollection gives the cluster a collector, which does nothing until it is asked. Call it before the chooser is
// used, and only in a process that runs long enough to see changes.
func (ch *Chooser) EnableCollection() {
	options := collect.Options{Memory: memoryLimits, Fallback: watchers.Named(ch.cluster.Identity().Namespace), Import: ch.importHistory}
	if api := ch.hub.RawAPI(); api != nil {
		options.API, options.Remembered = api, ch.hub.Remembered
	}

	ch.collector = collect.New(ch.group, options)
}

// Collector returns that of a context's present, or nil.
func (ch *Chooser) Collector() *collect.Collector {
	if ch == nil || ch.showsForeignEtcd() {
		return nil
	}

	return ch.collector
}

// showsForeignEtcd reports whether the user has chosen an etcd that need not be the API server's.
func (ch *Chooser) showsForeignEtcd() bool {
	return ch.etcd != nil && ch.Choice().From == ch.etcd && ch.hub.API() != nil && !ch.standsIn()
}

// Kept returns the stores in which fathom has collected the history of what the chooser shows, the most detailed first.
func (ch *Chooser) Kept() []*versions.Store {
	if ch == nil {
		return nil
	}

	return ch.KeptFor(ch.shownFile())
}

// KeptFor is [Chooser.Kept] for a file or, if that is nil, for the context.
func (ch *Chooser) KeptFor(file *Origin) []*versions.Store {
	switch {
	case file == nil:
		return ch.Present().Collector().Stores()
	case file.IsKept():
		return []*versions.Store{file.can.kept.from}
	default:
		return nil
	}
}

// KeptVersion returns a version from a change in one of [Chooser.Kept], as if the next revision had deleted it.
func (ch *Chooser) KeptVersion(from *versions.Store, of schema.GroupVersionResource, namespace, name string, revision int64, at time.Time) *Deleted {
	return keptStore{from: from, near: at, connected: ch.held == nil}.origin().Until(of, namespace, name, revision)
}

// WithVersion sets what [Deleted.Before] returns if the history no longer has the object. It ignores that of a Secret,
// which is only its metadata.
func (d *Deleted) WithVersion(value []byte) *Deleted {
	if d.Of.GroupResource().String() != "secrets" {
		d.last = value
	}

	return d
}

// IsIn reports whether an object belongs to a selection of namespaces. A Namespace belongs to itself.
func IsIn(selection, resource, namespace, name string) bool {
	if resource == "namespaces" && watchers.Selects(selection, name) {
		return true
	}

	return watchers.Selects(selection, cmp.Or(namespace, collect.ClusterScoped))
}

// importHistory keeps the changes that etcd is about to compact. Later ones come from the API server, if there is one.
func (ch *Chooser) importHistory(ctx context.Context, selection string, add func(versions.Write)) {
	const retry = 10 * time.Second
	query := ChangeQuery{Follow: ch.hub.API() == nil}

	for {
		history, err := ch.History(coverage.Untracked(ctx))
		if err == nil && history.Origin != nil && !ch.showsForeignEtcd() {
			err = history.EachChange(ctx, selection, query, func(change versions.Write) error {
				query.After = change.Revision - 1
				add(change)
				return nil
			})
		}
		if errors.Is(err, ErrRewound) {
			query.After = 0
		}

		if !query.Follow || !run.Sleep(ctx, retry, nil) {
			return
		}
	}
}

// EachChange is [History.Changes] for the changes in some namespaces that are more than status updates.
func (h *History) EachChange(ctx context.Context, selection string, query ChangeQuery, do func(versions.Write) error) error {
	query.Select = func(id codec.ObjectID) bool {
		resource := schema.GroupResource{Group: id.Group, Resource: id.Resource}.String()
		return !versions.IsNoise(resource) && IsIn(selection, resource, id.Namespace, id.Name)
	}

	return h.Changes(ctx, query, func(c versions.Write) error {
		before, beforeErr := versions.Describe(c.Resource, c.Before)
		after, afterErr := versions.Describe(c.Resource, c.After)

		isUpdate := !c.Created && !c.Deleted
		if isUpdate && afterErr == nil && (beforeErr == nil && !after.DiffersFrom(before) || beforeErr != nil && after.Routine) {
			return nil
		}

		isUnreadPod := beforeErr != nil && afterErr != nil && c.Resource.GVR() == kinds.Pods()
		c.Routine = before.Routine || after.Routine || isUnreadPod

		return do(c)
	})
}

// Uncollected returns the kinds whose changes in some namespaces are not kept.
func (ch *Chooser) Uncollected(selection string) (gaps []coverage.Gap) {
	if shown := ch.Choice().From; shown.IsKept() {
		for _, r := range shown.can.kept.state.Resources() {
			if err := shown.Lacks(r.GVR().GroupResource(), watchers.OneOf(selection)); err != nil && (r.Namespaced || selection == "") {
				gaps = append(gaps, watchers.GapOf(r.Name, err))
			}
		}
	}

	if status := ch.Collector().Status(); status != nil {
		for _, stream := range status.Streams {
			isNeeded := selection == "" || stream.Resource.Namespaced && (stream.Namespace == "" || watchers.Selects(selection, stream.Namespace))
			if stream.Err != nil && isNeeded && status.CollectedSince(stream.Resource.FullName(), selection).IsZero() {
				gaps = append(gaps, coverage.Gap{Resource: stream.Resource.Name, Level: coverage.LevelOf(stream.Err), Why: collect.Explain(stream.Err)})
			}
		}
	}

	return gaps
}
