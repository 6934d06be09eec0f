// Package stored reads objects where the API server stores them: in etcd, or in a snapshot or database file of it. It reads
// dumps and collected histories the same way. An [Origin] serves them as an API server would, and a [Chooser] decides from where a hub takes its objects.
// Nothing here writes to etcd or to such a file.
package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/kinds"
	"fathom/watchers/snapdate"
)

// store has keys at revisions.
type store interface {
	// capabilities is called once, when the store is open.
	capabilities() capabilities
	// prefix returns the API server's --etcd-prefix.
	prefix(context.Context) (string, error)
	// each calls do with the keys of a span in order, all at one revision. A value is only valid during the call.
	each(ctx context.Context, s span, do func(keyValue) error) (read, error)
	// versions calls do with every value that the keys below a prefix have, or have had since the last compaction.
	versions(ctx context.Context, prefix string, do func(keyValue)) error
	// deletions returns the deletions below a prefix, oldest first, and the revision after which all are known.
	deletions(ctx context.Context, prefix string) (all []keyValue, since int64, err error)
}

// span is a range of keys, without its end.
type span struct {
	from, end string
	revision  int64 // 0: the newest
	limit     int64 // 0: all
	keysOnly  bool
}

func below(prefix string) span { return span{from: prefix, end: clientv3.GetPrefixRangeEnd(prefix)} }
func only(key string) span     { return span{from: key, end: key + "\x00"} }

type keyValue struct {
	key      string
	value    []byte
	revision int64 // of its last change
}

// read is the result of reading a span.
type read struct{ revision, remaining int64 }

// Origin is a [watchers.Origin] of stored objects.
type Origin struct {
	Name     string        // "etcd", or that of the file; untrusted text
	Revision int64         // 0 for the newest
	Saved    time.Time     // that of the newest object; zero for the present of a running etcd
	Date     snapdate.Date // of a snapshot or a member's database; zero for other origins
	Estimate *Estimate     // nil unless time travel has led to it

	store       store
	can         capabilities
	keys        *Keys
	archive     *archive  // nil without a history
	definitions *sync.Map // *resource by the key and revision of its CRD
	// sameAPI is nil unless it is a running etcd; see [Chooser.sameAPI].
	sameAPI func(context.Context) *watchers.APIHistory
	standby *keptStore // may be nil; see [Origin.keptInstead]
}

// At returns the state at an earlier revision.
func (o *Origin) At(ctx context.Context, revision int64) (*Origin, error) {
	if o.can.kept != nil {
		return o.can.kept.at(revision)
	}

	at := *o
	at.Revision = revision
	at.Estimate = nil
	if err := at.checkRevision(ctx); err != nil {
		return nil, err
	}

	at.Saved = cmp.Or(o.Written(ctx, revision), o.Saved, time.Now())
	return &at, nil
}

func (o *Origin) checkRevision(ctx context.Context) error {
	if o.can.api != nil {
		return o.can.api.Probe(ctx, o.Revision)
	}

	prefix, err := o.keyPrefix(ctx)
	if err == nil {
		_, err = o.each(ctx, only(prefix), func(keyValue) error { return nil })
	}
	return err
}

// String names it in a sentence.
func (o *Origin) String() string {
	if o.Revision != 0 {
		return fmt.Sprintf("%s at revision %d", o.Name, o.Revision)
	}
	return o.Name
}

func (o *Origin) each(ctx context.Context, s span, do func(keyValue) error) (read, error) {
	s.revision = cmp.Or(s.revision, o.Revision)

	got, err := o.store.each(ctx, s, do)
	if o.Estimate != nil && errors.Is(err, errCompacted) { // trying again cannot help
		err = watchers.CompactedError(o.Name, s.revision)
	}
	return got, err
}

// errUnasked keeps Secrets in etcd, because no audit log shows who reads them there.
var errUnasked = coverage.AsNotCollected(errors.New("fathom reads Secrets from etcd only on request"))

// Withheld reports whether an error means that objects are there, but only their names can be had.
func Withheld(err error) bool {
	_, sealed := errors.AsType[*EncryptedError](err)
	return sealed || errors.Is(err, errUnasked)
}

// guards reports whether a resource is only read on request.
func (o *Origin) guards(r *resource) bool {
	return o.can.guardsSecrets && r.FullName() == "secrets"
}

// locate returns a resource, and the span of one of its objects or, without a name, of all in a namespace.
func (o *Origin) locate(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (*resource, span, error) {
	prefix, err := o.store.prefix(ctx)
	if err != nil {
		return nil, span{}, err
	}
	if o.can.onlyPods && gvr != kinds.Pods() {
		return nil, span{}, errOnlyPods
	}
	var r *resource
	if o.can.dump != nil {
		r, err = o.collected(ctx, gvr, namespace)
	} else if o.can.kept != nil {
		r, err = o.keptResource(ctx, gvr, namespace)
	} else {
		r, err = o.resource(ctx, prefix, gvr.GroupResource())
	}
	if err != nil {
		return nil, span{}, err
	}
	if r == nil || namespace != "" && !r.Namespaced {
		missing := apierrors.NewNotFound(gvr.GroupResource(), name)
		missing.ErrStatus.Message = fmt.Sprintf("%s has no %s", o, gvr.GroupResource())
		return nil, span{}, missing
	}
	key, _ := codec.KeyOf(prefix, codec.ObjectID{Group: r.Group, Resource: r.Name, Namespace: namespace, Name: name})
	if name == "" {
		return r, below(key), nil
	}
	return r, only(key), nil
}

// hasOnlyMetadata reports whether the objects of a resource would wrongly seem to be empty.
func (o *Origin) hasOnlyMetadata(r *resource) bool {
	return o.can.kept != nil && r.FullName() == "secrets"
}

func (o *Origin) getStored(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (obj []byte, err error) {
	if o.can.api != nil {
		return o.can.api.At(o.Revision).Get(ctx, gvr, namespace, name)
	}

	r, s, err := o.locate(ctx, gvr, namespace, name)
	if err != nil {
		return nil, err
	}
	if o.guards(r) && watchers.IsUnasked(ctx) {
		return nil, errUnasked
	}
	_, err = o.each(ctx, s, func(kv keyValue) (err error) {
		if o.hasOnlyMetadata(r) {
			return errOnlyMetadata
		}
		obj, err = o.object(nil, r, gvr.Version, kv)
		return err
	})
	if err == nil && obj == nil && o.can.lacks != nil { // the WAL knows all names
		err = apierrors.NewNotFound(gvr.GroupResource(), name)
	}
	if err == nil && obj == nil {
		err = cmp.Or[error](o.Lacks(gvr.GroupResource(), namespace), apierrors.NewNotFound(gvr.GroupResource(), name))
	}
	return obj, err
}

func (o *Origin) listStored(ctx context.Context, opt watchers.ListOptions) (page watchers.Page, err error) {
	const missingPage = "not collected"

	if o.can.api != nil {
		return o.can.api.At(o.Revision).List(ctx, opt)
	}

	lacks := o.Lacks(opt.GVR.GroupResource(), opt.Namespace)
	if opt.Continue == missingPage {
		return page, lacks
	}

	r, s, err := o.locate(ctx, opt.GVR, opt.Namespace, "")
	if err != nil {
		return page, err
	}
	if o.hasOnlyMetadata(r) && opt.Form != watchers.OnlyMeta && opt.Form != watchers.OnlyName {
		return page, errOnlyMetadata
	}
	selected, err := opt.Filter()
	if err != nil {
		return page, apierrors.NewBadRequest(err.Error())
	}
	all := opt.Labels == "" && opt.Fields == ""
	byName := all && opt.Form == watchers.OnlyName
	s.keysOnly = o.guards(r) && byName
	if o.guards(r) && !byName && watchers.IsUnasked(ctx) {
		return page, errUnasked
	}
	if revision, key, ok := strings.Cut(opt.Continue, " "); ok {
		s.revision, _ = strconv.ParseInt(revision, 10, 64)
		s.from = key + "\x00"
	}
	s.limit = opt.Limit
	last := ""
	var unused []byte // of an object that was not selected
	got, err := o.each(ctx, s, func(kv keyValue) error {
		last = kv.key
		obj, err := o.object(unused[:0], r, opt.GVR.Version, kv)
		if _, sealed := errors.AsType[*EncryptedError](err); s.keysOnly || sealed && byName {
			obj, err = r.named(kv), nil
		}
		if err != nil {
			return err
		}
		ok, err := selected(obj)
		unused = obj
		if ok {
			page.Items, unused = append(page.Items, obj), nil
		}
		return err
	})
	page.ResourceVersion, page.Kind = strconv.FormatInt(got.revision, 10), r.Kind
	if got.remaining > 0 {
		if page.Continue = page.ResourceVersion + " " + last; all {
			page.RemainingItemCount = &got.remaining
		}
	} else if lacks != nil {
		page.Continue = missingPage
	}
	return page, err
}

func (o *Origin) followStored(ctx context.Context, key watchers.Key, to *watchers.Sink) error {
	if o.can.api != nil {
		return o.can.api.At(o.Revision).Follow(ctx, key, to)
	}

	r, s, err := o.locate(ctx, key.GVR, key.Namespace, key.Name)
	if apierrors.IsNotFound(err) { // the rows may be those of another origin
		to.List()
		to.Listed()
	}
	if err != nil {
		return err
	}
	if o.hasOnlyMetadata(r) {
		return errOnlyMetadata
	}
	f := &follower{Origin: o, of: r, version: key.GVR.Version, to: to}
	if o.can.poll != nil {
		return o.can.poll(ctx, s, f)
	}
	if !to.Typed() {
		f.table = newTable(r, key.GVR.Version)
	}
	if to.Revision == 0 {
		if to.List(); f.table != nil {
			to.Columns(f.table.columns)
		}
		got, err := f.list(ctx, s)
		if err != nil {
			return err
		}
		to.Lacks(f.lacking(key))
		to.Listed()
		if f.unreadable == 0 { // otherwise the next attempt counts them again
			to.Revision = got.revision
		}
		s.revision = got.revision
	} else {
		s.revision = to.Revision
	}
	if o.can.watch != nil && o.Revision == 0 {
		return o.can.watch(ctx, s, f)
	}
	f.resumed("")
	<-ctx.Done()
	return ctx.Err()
}

// follower passes the objects of a resource to a sink.
type follower struct {
	*Origin
	of      *resource
	version string
	to      *watchers.Sink
	table   *table // nil for typed rows
	buffer  []byte

	unreadable int    // how many values are no objects
	example    string // what is wrong with the first
}

// take passes on an object. One that cannot be read must not hide the others.
func (f *follower) take(kv keyValue, deleted bool) error {
	obj, err := f.object(f.buffer[:0], f.of, f.version, kv)
	_, sealed := errors.AsType[*EncryptedError](err)
	switch {
	case sealed && f.table == nil: // a typed row would state what is not known
		return fmt.Errorf("%w; use :keys to list their names", err)
	case sealed && deleted:
		err = f.to.Delete(f.of.named(kv))
	case sealed:
		err = f.to.PutCells(f.of.named(kv), f.table.sealed(kv))
	case err != nil:
	case deleted:
		err = f.to.Delete(obj)
	case f.table == nil:
		f.buffer, err = obj, f.to.Put(obj)
	default:
		var cells []watchers.Cell
		if cells, err = f.table.cells(obj); err == nil {
			err = f.to.PutCells(obj, cells)
		}
	}
	if err != nil {
		f.skip(kv.key)
	}
	return nil
}

func (f *follower) skip(key string) { f.unreadable, f.example = f.unreadable+1, cmp.Or(f.example, key) }

// listAgain ends a watch so that the next attempt begins with a list.
func (f *follower) listAgain() error {
	f.to.Revision = 0
	return nil
}

// resumed says that the rows are complete, as far as the store's doubt and the values allow.
func (f *follower) resumed(doubt string) { f.to.Resumed(cmp.Or(doubt, f.describeUnreadable())) }

func (f *follower) describeUnreadable() string {
	if f.unreadable == 0 {
		return ""
	}

	return fmt.Sprintf("%s not readable (for example, %s)", figure.IsAre(f.unreadable, "value"), f.example)
}

// lacking says why a list from a dump has not all objects of its key.
func (f *follower) lacking(key watchers.Key) error {
	if f.can.dump != nil && f.unreadable > 0 {
		return coverage.AsNotCollected(errors.New(f.describeUnreadable()))
	}

	return f.Lacks(key.GVR.GroupResource(), key.Namespace)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// timeOf returns when a stored object was last written, as far as it says.
func timeOf(value []byte) time.Time {
	u, err := watchers.Unstructured(value)
	if err != nil {
		return time.Time{}
	}
	at, _ := time.Parse(time.RFC3339, watchers.TextAt(u.Object, "spec", "renewTime"))
	for _, m := range u.GetManagedFields() {
		if m.Time != nil {
			at = later(at, m.Time.Time)
		}
	}
	return later(at, kinds.MetaFrom(u).Created)
}

// unsupported is an error that makes a source say that it is not available, and why.
func unsupported(why string) error { return coverage.AsNotCollected(methodNotSupported(why)) }

// uncollected is [unsupported] for a list that a dump or a recording lacks. No namespace of such a list is complete.
func uncollected(collected coverage.Collected) error {
	collected.Covered = nil
	return collected.Mark(methodNotSupported(collected.String()))
}

func methodNotSupported(why string) error {
	err := apierrors.NewMethodNotSupported(schema.GroupResource{}, "")
	err.ErrStatus.Message = why
	return err
}

var errCompacted = watchers.ErrCompacted

func compacted(where string, revision int64) error {
	return fmt.Errorf("%s no longer has revision %d, %w", where, revision, errCompacted)
}
