package stored

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/encoded"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/versions"
)

// ChangeQuery selects changes.
type ChangeQuery struct {
	After int64 // a revision; 0 for all
	// Select may be nil. What it refuses is not read, if that can be avoided.
	Select func(codec.ObjectID) bool
	// Follow continues with new changes of a running etcd, until the context ends or a read fails.
	Follow   bool
	CaughtUp func() // called once, after the changes that had been made at the start; may be nil
}

// ErrRewound ends the changes of a running etcd whose revision has gone back. Read the history again from its start.
var ErrRewound = errors.New("etcd's revision went back, as after a restore")

// rewoundAfter is how many requests in a row must find a lower revision. One may have reached a member that lags.
const rewoundAfter = 3

// HasSecretUpdates reports whether [History.Changes] has more of Secrets than their deletions.
func (h *History) HasSecretUpdates() bool { return h.Origin.can.watch == nil }

// followEvery is the pause between two requests for new changes.
const followEvery = time.Second

// Changes calls do with the changes in the spans, oldest first. Of Secrets in a running etcd's own history it only
// has the deletions, because etcd cannot report a write without sending the value. Encrypted versions are nil.
// The time of a write is that of the last renewal of a Lease of the control plane before it, and may be zero.
func (h *History) Changes(ctx context.Context, q ChangeQuery, do func(versions.Write) error) error {
	o := h.Origin
	prefix, err := o.store.prefix(ctx)
	if err != nil {
		return err
	}

	r := &changeReader{origin: o, prefix: prefix, query: q, do: do, clock: leaseClock(prefix, o.keys), resources: map[schema.GroupResource]*resource{}}
	after := max(q.After, h.Spans[0].From)
	r.now = o.Written(ctx, after)

	if h.Spans[0].Restore != "" {
		r.now = cmp.Or(r.now, h.Spans[0].Since)
	}

	for behind := 0; ; {
		_, newest, err := o.can.bounds(ctx)
		if behind++; err != nil || newest >= after {
			behind = 0
		}
		if behind == rewoundAfter {
			return ErrRewound
		}

		if err == nil && newest > after {
			err = o.can.changes(ctx, changeRange{prefix: prefix, after: after, until: newest, wants: r.wants}, func(c keyChange) error {
				return r.take(ctx, c)
			})
			after = newest
		}
		if err != nil {
			return err
		}

		if q.CaughtUp != nil {
			q.CaughtUp()
			q.CaughtUp = nil
		}
		if !q.Follow || o.can.watch == nil || !run.Sleep(ctx, followEvery, nil) {
			return ctx.Err()
		}
	}
}

// changeRange asks a store for the changes below a prefix, after one revision and up to another.
type changeRange struct {
	prefix       string
	after, until int64
	wants        func(key string) want
}

// want is how much of a key's changes is needed. A store may pass on more.
type want uint8

const (
	wantNothing want = iota
	wantClock        // the new value, unless the store knows the time itself
	wantName
	wantValues
)

// keyChange is a put or a deletion.
type keyChange struct {
	key                string
	revision, replaced int64
	created, deleted   bool
	before, after      []byte
	at                 time.Time // zero if the store does not know
}

// changeReader turns the changes of keys into those of objects.
type changeReader struct {
	origin *Origin
	prefix string
	query  ChangeQuery
	do     func(versions.Write) error

	clock     func(key, value []byte) time.Time
	now       time.Time
	resources map[schema.GroupResource]*resource
}

func (r *changeReader) wants(key string) want {
	id, err := codec.ObjectOf(r.prefix, key)
	selected := err == nil && (r.query.Select == nil || r.query.Select(id))

	switch {
	case selected && id.Group == "" && id.Resource == "secrets":
		return wantName
	case selected:
		return wantValues
	case strings.HasPrefix(key, r.prefix+"/leases/kube-system/"):
		return wantClock
	default:
		return wantNothing
	}
}

func (r *changeReader) take(ctx context.Context, c keyChange) error {
	r.now = later(r.now, later(c.at, r.clock([]byte(c.key), c.after)))

	wanted := r.wants(c.key)
	if wanted < wantName {
		return nil
	}

	id, _ := codec.ObjectOf(r.prefix, c.key) // it was selected
	of := r.resourceOf(ctx, id, c.revision)
	change := versions.Write{Resource: of.Resource, Namespace: id.Namespace, Name: id.Name, Revision: c.revision, Created: c.created, Deleted: c.deleted, At: r.now}

	if wanted == wantValues {
		change.Before = r.serve(of, keyValue{c.key, c.before, c.replaced})
		change.After = r.serve(of, keyValue{c.key, c.after, c.revision})
	}

	return r.do(change)
}

func (r *changeReader) serve(of *resource, kv keyValue) []byte {
	if len(kv.value) == 0 {
		return nil
	}

	served, _ := r.origin.object(nil, of, "", kv) // without it, the change is known by its name
	return served
}

// resourceOf looks a CRD up at the time of the first change, because it may be gone by now.
func (r *changeReader) resourceOf(ctx context.Context, id codec.ObjectID, revision int64) *resource {
	name := schema.GroupResource{Group: id.Group, Resource: id.Resource}

	if r.resources[name] == nil {
		then := *r.origin
		then.Revision = revision

		found, _ := then.resource(ctx, r.prefix, name)
		if found == nil {
			found, _ = r.origin.resource(ctx, r.prefix, name)
		}
		r.resources[name] = cmp.Or(found, &resource{Resource: cluster.Resource{Group: id.Group, Name: id.Resource}})
	}

	return r.resources[name]
}

func (s *fileStore) bounds(context.Context) (compacted, newest int64, err error) {
	return s.compacted, s.newest, nil
}

// changes is [capabilities.changes].
func (s *fileStore) changes(ctx context.Context, q changeRange, do func(keyChange) error) error {
	type position struct {
		history *history
		version int
	}
	var found []position

	keys := s.within(below(q.prefix + codec.Separator))
	for k := range keys {
		for v, rec := range keys[k].versions {
			if rec.revision > max(q.after, s.compacted) && rec.revision <= q.until && q.wants(keys[k].key) != wantNothing {
				found = append(found, position{&keys[k], v})
			}
		}
	}

	slices.SortStableFunc(found, func(a, b position) int {
		return cmp.Compare(a.history.versions[a.version].revision, b.history.versions[b.version].revision)
	})

	for _, p := range found {
		change, err := s.changeAt(p.history, p.history.versions[p.version])
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if err := do(change); err != nil {
			return err
		}
	}

	return nil
}

func (s *fileStore) changeAt(h *history, rec record) (keyChange, error) {
	previous, existed := h.at(rec.revision - 1)
	change := keyChange{key: h.key, revision: rec.revision, replaced: previous.revision, created: !existed, deleted: rec.deleted}

	var before, after []byte
	err := s.read(rec, &after)
	if err == nil && existed {
		err = s.read(previous, &before)
	}

	change.before = encoded.BytesField(before, valueField)
	change.after = encoded.BytesField(after, valueField)
	return change, err
}
