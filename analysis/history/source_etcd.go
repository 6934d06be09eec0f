package history

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/etcd/codec"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// etcdSource is a running etcd or one of its files, with the WAL and the snapshots that extend it. A second call of
// changes goes on where the first has ended.
type etcdSource struct {
	chooser *stored.Chooser
	open    func(context.Context) (*stored.History, error)

	recorder *recorder
	last     int64
	reached  reach
}

func newEtcdSource(chooser *stored.Chooser, open func(context.Context) (*stored.History, error)) *etcdSource {
	return &etcdSource{chooser: chooser, open: open, recorder: newRecorder()}
}

// loadedEtcd reads no WAL, and so knows nothing unless the user has asked for the history before.
func loadedEtcd(chooser *stored.Chooser) *etcdSource {
	return newEtcdSource(chooser, func(context.Context) (*stored.History, error) {
		return cmp.Or(chooser.LoadedHistory(), &stored.History{}), nil
	})
}

func (s *etcdSource) stateAt(ctx context.Context, at stored.Moment) (*stored.Origin, error) {
	return s.chooser.StateInEtcd(ctx, at)
}

func (s *etcdSource) reach(string) reach { return s.reached }

func (s *etcdSource) changes(ctx context.Context, r request) error {
	history, err := s.open(ctx)
	if err != nil {
		return err
	}

	s.reached = reach{why: history.Why, notes: history.Notes}
	if r.detail == onlyDeletions {
		return s.readDeletions(ctx, history, r)
	}
	if history.Origin == nil {
		return nil
	}

	s.reachTo(history.Spans[0])
	if r.detail == onlyNamed {
		return readNamed(ctx, history, r)
	}

	query := stored.ChangeQuery{After: s.last, Follow: r.follow, Select: r.selects, CaughtUp: r.caughtUp}
	return history.Changes(ctx, query, func(write versions.Write) error {
		s.record(r, write)
		return nil
	})
}

func (s *etcdSource) reachTo(span stored.Span) {
	s.reached.name, s.reached.compacted, s.reached.Since = span.Name, span.From, span.Since
}

func (r request) selects(id codec.ObjectID) bool {
	of := schema.GroupResource{Group: id.Group, Resource: id.Resource}
	return !isNoise(of) && r.scope.mayHave(r.served.resourceOf(of.WithVersion("")), id.Namespace, id.Name)
}

// isTooOld allows for the time of a write being an estimate.
func (r request) isTooOld(write versions.Write) bool {
	latest := write.At.Add(time.Minute)
	return !write.At.IsZero() && latest.Before(r.since(false)) && latest.Before(r.since(true))
}

func (s *etcdSource) record(r request, write versions.Write) {
	// One revision may change several keys, so it is read again after an interruption.
	s.last = write.Revision - 1

	if r.isTooOld(write) {
		return
	}

	resource := r.served.resourceOf(write.Resource.GVR())
	resource.Kind = cmp.Or(write.Resource.Kind, resource.Kind) // its CRD may be newer than the timeline, or gone

	for _, change := range s.recorder.entriesOf(resource, write) {
		change.InEtcd = change.Revision != 0
		r.add(change)
	}
}

var errFarEnough = errors.New("far enough")

func readNamed(ctx context.Context, history *stored.History, r request) error {
	err := history.EachChange(ctx, r.scope.namespace, stored.ChangeQuery{After: r.after}, func(write versions.Write) error {
		if !write.Routine {
			r.add(namedChange(write, FromEtcd))
		}
		if r.until != nil && r.until() != 0 && write.Revision >= r.until() {
			return errFarEnough
		}
		return nil
	})

	if errors.Is(err, errFarEnough) {
		return nil
	}
	return err
}

// readDeletions asks etcd for deletions alone, which transfers no values. If a running etcd cannot be read, that is a
// gap in the context's ledger, because the other sources may still have some.
func (s *etcdSource) readDeletions(ctx context.Context, history *stored.History, r request) error {
	from, until := history.Origin, int64(0)

	saved := savedState(s.chooser)
	if saved != nil {
		until = saved.Revision
	}
	if from == nil && len(s.chooser.Kept()) == 0 { // a file without a history says itself what it lacks
		from = saved
	}
	if from == nil {
		return nil
	}

	all, span, err := from.Deletions(ctx, r.scope.namespace, until)
	if err != nil && saved == nil {
		s.reached = reach{why: stored.RecordUnreadHistory(ctx, err)}
		return nil
	}
	if err != nil {
		return err
	}

	if len(history.Spans) > 1 && span.From == history.Spans[0].From {
		span.Name, span.Since = span.Name+" and its WAL", history.Spans[0].Since
	}
	s.reachTo(span)

	for _, deleted := range all {
		r.add(deletionOf(deleted, FromEtcd))
	}
	return nil
}

// savedState returns nil if the chooser shows the present.
func savedState(chooser *stored.Chooser) *stored.Origin {
	if from := chooser.Choice().From; from != nil && !from.Saved.IsZero() {
		return from
	}

	return nil
}
