package history

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// KeyVersion is a write to an etcd key, which need not hold an object.
type KeyVersion struct {
	keys.Revision
	Key string
}

// keySource has every write to one key, with its status updates. It asks etcd for that key alone, so its cost does not
// depend on the rest of the cluster. Each call of changes passes on the next page, newest first.
type keySource struct {
	withoutStates
	origin *stored.Origin
	keys   *keys.Reader
	key    string
	other  string // another key under which the object may be stored

	walk *keys.History
	read []*Change // newest first
	end  keys.HistoryEnd
}

// etcdOrigin returns what has the earlier revisions of the shown state, with the WAL if that is loaded. It may be nil.
func (s Sources) etcdOrigin() *stored.Origin {
	own := s.Chooser.Choice().From
	if s.Chooser != nil && (own == nil || own.Offers().Has(watchers.Watch)) {
		own = s.Chooser.Running()
	}
	if own == nil && s.Keys != nil {
		return stored.OfEtcd(s.Keys, nil)
	}

	return own.WithLoadedWAL()
}

// KeyReader returns a new reader for the views of etcd's keys, or nil if the shown state has none.
func (s Sources) KeyReader() *keys.Reader {
	if origin := s.etcdOrigin(); origin != nil {
		return origin.KeyReader()
	}

	return nil
}

// keySource returns nil without etcd.
func (s Sources) keySource(key, other string) *keySource {
	reader := s.KeyReader()
	if reader == nil {
		return nil
	}

	return &keySource{origin: s.etcdOrigin(), keys: reader, key: key, other: other, walk: reader.History(key)}
}

func (s *keySource) changes(ctx context.Context, r request) error {
	page, err := s.walk.Next(ctx, PageSize)
	if err != nil {
		return err
	}

	neverWritten := len(s.read)+len(page.Revisions) == 0 && page.End.Reached
	if neverWritten && s.other != "" {
		s.key, s.other = s.other, ""
		s.walk = s.keys.History(s.key)
		return s.changes(ctx, r)
	}

	id, err := codec.ObjectOf(s.keys.Prefix(), s.key)
	if err == nil {
		s.addTimes(ctx, page.Revisions)
	}

	for _, revision := range page.Revisions {
		change := storedChange(id, &KeyVersion{Revision: revision, Key: s.key})
		s.read = append(s.read, change)
		r.add(change)
	}

	s.end = page.End
	return nil
}

// addTimes estimates the time of revisions that do not contain it, such as scaling and deletions.
func (s *keySource) addTimes(ctx context.Context, all []keys.Revision) {
	for i := range all {
		if r := &all[i]; r.At.IsZero() {
			if r.At = s.origin.Written(ctx, r.Revision); r.At.IsZero() { // then older revisions have none either
				return
			}
		}
	}
}

func storedChange(id codec.ObjectID, version *KeyVersion) *Change {
	resource := kinds.Resource{GVR: watchers.GVR(id.Group, "", id.Resource), Kind: version.Kind}
	change := &Change{
		Key: strconv.FormatInt(version.Revision.Revision, 10), Revision: version.Revision.Revision,
		At: version.At, Estimated: !version.At.Equal(version.By.At),
		Object: objectNamed(resource, id.Namespace, id.Name, ""), Type: Update, Summary: "changed",
		Source: FromEtcd, InEtcd: true, Stored: version,
	}
	if !version.SameBy {
		change.Manager = version.By.Manager
	}

	switch {
	case version.Deleted:
		change.Type, change.Summary = Deletion, "deleted"
	case version.Created():
		change.Type, change.Summary = Creation, "created"
	case version.Changed != nil:
		change.Summary = strings.Join(version.Changed.What, ", ")
	}

	return change
}

// isMinor reports whether a write has changed only a status or bookkeeping.
func (e *Change) isMinor() bool { return e.Stored != nil && e.Summary == "" }

// oldest returns the oldest write that was read, or nil. The source may be nil.
func (s *keySource) oldest() *Change {
	if s == nil || len(s.read) == 0 {
		return nil
	}

	return s.read[len(s.read)-1]
}

func (s *keySource) reach(string) reach {
	r := reach{name: s.keys.String(), compacted: s.end.Compacted}
	if oldest := s.oldest(); oldest != nil {
		r.Since = oldest.At
	}

	return r
}

// covers reports whether another source's report is of a write that this one has, with its predecessor. The source may be nil.
func (s *keySource) covers(report *Change) bool {
	switch {
	case s.oldest() == nil:
		return false
	case report.Revision != 0:
		return slices.ContainsFunc(s.read, func(own *Change) bool { return own.Revision == report.Revision && !own.Stored.First })
	case report.Source == FromMetadata, report.Source == FromManagedFields: // they are the oldest version's
		return false
	case report.At.After(s.reach("").Since.Add(maxSkew)):
		return true
	}

	// At the edge of the reach, and for an undated rollback, the time does not tell.
	return slices.ContainsFunc(s.read, func(own *Change) bool {
		mayBeThen := report.Estimated || own.At.Sub(report.At).Abs() <= maxSkew
		sameAction := report.User != "" && report.Manager == own.Stored.By.Manager

		return own.Stored.Changed != nil && mayBeThen && (sameAction || strings.Contains(own.Summary, report.What()))
	})
}
