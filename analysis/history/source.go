package history

import (
	"context"
	"errors"
	"time"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// Sources are what the past of a cluster, or of a saved state, is read from. All but Hub may be nil.
type Sources struct {
	Hub     *watchers.Hub
	Chooser *stored.Chooser
	Etcd    *etcd.Watcher
	Keys    *cluster.Etcd // if no chooser has it
	Journal func(context.Context) ([]JournalRecord, error)
	// JournalOf also finds the actions on one object that are too old for Journal.
	JournalOf func(ctx context.Context, uid string) ([]journal.Event, error)
	Inferred  *Inferred
	Lists     *OpenLists
	// PartsOfApp returns at least one workload, or an error. Only a query for an application needs it.
	PartsOfApp func(ctx context.Context, namespace, name string) ([]kinds.ObjectName, error)
}

// source knows a part of the past.
type source interface {
	// changes passes on the changes that a request asks for. What it has passed on before an error counts.
	changes(context.Context, request) error
	// stateAt returns the cluster at a resolved moment. For a step, that may be the nearest state that the source has.
	stateAt(context.Context, stored.Moment) (*stored.Origin, error)
	// reach says how far back the last call of changes could see in some namespaces.
	reach(selection string) reach
}

// detail says which writes a request is for, and how much of each is worked out.
type detail uint8

const (
	described     detail = iota // the rows of a timeline, without what controllers do by themselves
	onlyNamed                   // object, type, revision and time of each write that is not routine
	onlyDeletions               // every deletion, with the way to its last version
)

// request asks a source for changes.
type request struct {
	detail detail
	scope  scope
	served catalog // names the kinds of etcd's keys
	add    func(...*Change)
	since  func(routine bool) time.Time // nil for deletions

	// The following are optional. The limits save work: a source may pass on more.
	after    int64
	until    func() int64       // a revision, or 0
	isNew    func(*Change) bool // whether add would keep a change that it does not have yet
	gap      func(versions.Gap)
	caughtUp func()
	follow   bool // a running etcd goes on until the context ends
}

// reach is the period that a source has. Its texts are untrusted.
type reach struct {
	versions.Reach
	name      string // empty if the source was not read
	why       string // why it was not
	compacted int64  // the revision after which etcd has everything
	hasGaps   bool
	notes     []string
}

// withoutStates is part of the sources that know single objects, and never the whole cluster.
type withoutStates struct{}

func (withoutStates) stateAt(context.Context, stored.Moment) (*stored.Origin, error) {
	return nil, errors.ErrUnsupported
}

// withoutReach is part of the sources that infer changes, and so never have all of a period.
type withoutReach struct{ withoutStates }

func (withoutReach) reach(string) reach { return reach{} }

// readAll asks each source in turn, and returns the errors of all.
func readAll(ctx context.Context, r request, sources ...source) (err error) {
	for _, s := range sources {
		err = errors.Join(err, s.changes(ctx, r))
	}

	return err
}
