package history

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// maxSkew is how much the times of the same change can differ between etcd and another source.
const maxSkew = 2 * time.Second

// readOlder takes the changes that etcd no longer has, or all if it has none, from the object's timeline. why begins the
// note that the user sees, and says why these are needed.
func (p *Reader) readOlder(ctx context.Context, why string) error {
	p.Progress.All, p.Progress.Note, p.older = true, why+" changes are unavailable.", nil

	sources := keptSources(p.from.Chooser, p.from.Chooser.Kept())

	var object *unstructured.Unstructured
	var err error

	switch oldest := p.oldest(); {
	case oldest == nil:
		object, err = p.current(ctx)
	case oldest.Object == nil && len(sources) == 0: // not an object, or encrypted
		return nil
	case oldest.Object != nil:
		object = &unstructured.Unstructured{Object: oldest.Object}
	}

	if object != nil {
		p.Object.Kind, p.Object.UID = object.GetKind(), string(object.GetUID())
		p.Object.GVR.Version = object.GroupVersionKind().Version
		sources = append([]source{&objectSource{from: p.from, resource: p.resource(), object: object}}, sources...)
	}

	entries, unread := p.readSources(ctx, sources)
	if len(entries) == 0 && object == nil {
		return err
	}

	p.arrangeOlder(entries, object)
	p.Progress.Note = fmt.Sprintf("%s changes come from %s and may be incomplete.%s", why, describeSources(entries), unread)

	return nil
}

func (p *Reader) resource() kinds.Resource {
	return kinds.Resource{GVR: p.Object.GVR, Kind: p.Object.Kind}
}

// readSources returns the changes that etcd does not have, and sentences on what could not be read.
func (p *Reader) readSources(ctx context.Context, sources []source) (older []*Change, unread string) {
	gathered, hasGaps := newMerger(time.Time{}), false

	r := gathered.requestFor(objectNamed(p.resource(), p.Object.Namespace, p.Object.Name, "").ObjectName)
	r.gap = func(versions.Gap) { hasGaps = true }
	_ = readAll(ctx, r, sources...) // these report what they lack as notes and gaps

	for _, s := range sources {
		for _, note := range s.reach(p.Object.Namespace).notes {
			unread += " " + note
		}
	}
	if hasGaps {
		unread += " The collected history has gaps; see :timeline."
	}

	return slices.DeleteFunc(gathered.merged(), p.etcd.covers), unread
}

// arrangeOlder makes rows of entries, of the writes without a time, and of the oldest revision in etcd.
func (p *Reader) arrangeOlder(entries []*Change, object *unstructured.Unstructured) {
	for _, entry := range slices.Backward(entries) {
		p.older = append(p.older, p.rowOf(entry))
	}

	if object != nil {
		for _, entry := range UndatedWrites(p.resource(), object) {
			isDated := slices.ContainsFunc(entries, func(other *Change) bool { return other.Manager == entry.Manager })
			if !isDated {
				undated := p.rowOf(entry)
				undated.at, undated.vague = object.GetCreationTimestamp().Add(1), true // some time after the creation
				p.insertOlder(undated)
			}
		}
	}

	oldest := p.oldest()
	if oldest == nil {
		return
	}

	first := p.oldestChange(oldest)
	same := slices.IndexFunc(p.older, func(c *Row) bool {
		if c.Change.Revision != 0 {
			return c.Change.Revision == oldest.Revision
		}

		isThen := !c.vague && c.at.Sub(first.at).Abs() <= maxSkew || c.Change.At.Equal(oldest.By.At)
		return first.Updates == 0 && isThen && cmp.Or(c.Manager, first.Manager) == first.Manager
	})

	switch {
	case same < 0:
		p.insertOlder(first)
	case p.older[same].Change.Source == FromManagedFields: // etcd knows as much, and has the version
		p.older[same] = first
	}
}

func (p *Reader) insertOlder(change *Row) {
	i := slices.IndexFunc(p.older, func(other *Row) bool { return !other.at.After(change.at) })
	if i < 0 {
		i = len(p.older)
	}

	p.older = slices.Insert(p.older, i, change)
}

func describeSources(entries []*Change) string {
	var names []string

	for _, source := range []struct {
		Source
		name string
	}{
		{FromEtcd, "the collected history"},
		{FromWatch, "the collected history"},
		{FromRecording, "the recording"},
		{FromReplicaSets, "its ReplicaSets"},
		{FromControllerRevisions, "its ControllerRevisions"},
		{FromJournal, "fathom's journal"},
	} {
		if slices.ContainsFunc(entries, func(entry *Change) bool { return entry.Source == source.Source }) {
			names = append(names, source.name)
		}
	}

	return listed(append(slices.Compact(names), "managedFields"))
}

// listed joins words as in "a, b and c".
func listed(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// current reads the object from the API server.
func (p *Reader) current(ctx context.Context) (*unstructured.Unstructured, error) {
	o := &p.Object
	if o.GVR.Version == "" { // a key does not contain the version
		all, err := p.from.Hub.Resources(ctx)
		if err != nil {
			return nil, fmt.Errorf("API discovery failed: %s", cluster.Explain(err))
		}
		i := slices.IndexFunc(all.List, func(r cluster.Resource) bool { return r.Name == o.GVR.Resource && r.Group == o.GVR.Group })
		if i < 0 {
			return nil, fmt.Errorf("the API server does not serve %s", o.GVR.GroupResource())
		}
		o.GVR, o.Kind = all.List[i].GVR(), all.List[i].Kind
	}
	u, err := p.from.Hub.Object(ctx, o.GVR, o.Namespace, o.Name)
	if err != nil {
		return nil, fmt.Errorf("reading %s %s: %s", o.Kind, path.Join(o.Namespace, o.Name), cluster.Explain(err))
	}
	return u, nil
}

// oldestChange returns the row of the oldest revision that etcd has. There is no earlier one to compare it with, so managedFields must say
// what changed.
func (p *Reader) oldestChange(r *keys.Revision) *Row {
	c := p.rowOf(p.etcd.oldest())
	if status := r.By.Subresource == "status"; status || r.Kind == "Lease" {
		c.update(status)
		return c
	}
	for _, e := range changes.Entries(r.Object) {
		if e.Manager == r.By.Manager && e.At.Equal(r.By.At) {
			fields := e.Fields()
			c.What = []string{owned(fields, len(fields))}
		}
	}
	return c
}

// owned describes the last write of a manager by the first of the fields that it owns since then.
func owned(first []string, count int) string {
	const most = 3
	if count == 0 {
		return "last write"
	}
	s := "changed " + strings.Join(first[:min(most, len(first))], ", ")
	if n := count - most; n > 0 {
		s += " and " + figure.Count(n) + " more"
	}
	return s
}
