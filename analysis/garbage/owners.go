package garbage

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
)

// hashes is a set of UIDs, or of names. Two with the same hash would only hide a finding.
type hashes map[uint64]struct{}

var seed = maphash.MakeSeed()

func hashOf(uid string) uint64 { return maphash.String(seed, uid) }

func (h hashes) add(uid string) { h[hashOf(uid)] = struct{}{} }

func has(all []hashes, uid string) bool {
	sum := hashOf(uid)
	return slices.ContainsFunc(all, func(h hashes) bool { _, ok := h[sum]; return ok })
}

// owned is an object none of whose owners was known when it was read.
type owned struct {
	*Finding
	by []metav1.OwnerReference
}

// fate is what became of an owner.
type fate struct {
	at  time.Time // when it was looked up
	why string    // why it cannot own anything; empty if it can
}

const (
	maxAsked   = 50                     // owners that are looked up in one go
	askPause   = 100 * time.Millisecond // after each of them
	stillThere = 5 * time.Minute        // how long an owner that exists is not looked up again
	collection = 3 * time.Second        // what Kubernetes needs to delete what a deleted object owned
)

// findOwners looks up the owners that were in no list, and updates owners. It returns the kinds of the objects that have lost theirs since it was last called.
func findOwners(ctx context.Context, h watchers.Reader, read readings, owners map[string]fate) (kinds []cluster.Resource) {
	var uids []hashes
	ask := map[string]owned{} // by the UID of the owner
	for _, r := range read {
		uids = append(uids, r.Found.uids)
	}
	named := map[string]bool{}
	for _, r := range read {
		for _, o := range r.Found.owned {
			for _, by := range o.by {
				uid := string(by.UID)
				named[uid] = true
				if f, asked := owners[uid]; asked && (f.why != "" || time.Since(f.at) < stillThere) {
					continue
				}
				if has(uids, uid) {
					owners[uid] = fate{at: time.Now()}
				} else if len(ask) < maxAsked {
					ask[uid] = owned{o.Finding, []metav1.OwnerReference{by}}
				}
			}
		}
	}
	maps.DeleteFunc(owners, func(uid string, _ fate) bool { return !named[uid] })
	if len(ask) == 0 {
		return nil
	}
	known, err := h.Resources(ctx)
	if err != nil {
		return nil
	}

	asked := slices.Collect(maps.Keys(ask))
	whys := make([]string, len(asked))
	run.Each(ctx, run.MostAtOnce, asked, func(i int, uid string) {
		whys[i] = lookUp(ctx, h, known, ask[uid])
		run.Sleep(ctx, askPause, nil)
	})
	if ctx.Err() != nil {
		return nil
	}

	for i, uid := range asked {
		o, why := ask[uid], whys[i]
		owners[uid] = fate{time.Now(), why}
		if r := read[o.Of.GVR.GroupResource().String()]; why != "" && !slices.ContainsFunc(kinds, func(k cluster.Resource) bool { return k.GVR() == r.Resource.GVR() }) {
			kinds = append(kinds, r.Resource)
		}
	}
	if len(kinds) > 0 {
		run.Sleep(ctx, collection, nil)
	}
	return kinds
}

// lookUp says why an owner cannot own anything, or returns "" if it can, or if nobody can tell.
func lookUp(ctx context.Context, h watchers.Reader, known *cluster.Resources, o owned) string {
	by := o.by[0]
	gv, err := schema.ParseGroupVersion(by.APIVersion)
	if err != nil || mask.Redacted(by.Name) {
		return ""
	}
	i := slices.IndexFunc(known.List, func(r cluster.Resource) bool { return r.Group == gv.Group && r.Kind == by.Kind })
	if i < 0 {
		if len(known.Partial) > 0 || known.Incomplete {
			return ""
		}
		return "Owned by " + by.Kind + " " + by.Name + ", a kind that the cluster no longer serves."
	}
	namespace := o.Namespace
	if !known.List[i].Namespaced {
		namespace = ""
	} else if namespace == "" {
		return ""
	}
	owner := h.Get(ctx, known.List[i].GVR(), namespace, by.Name)
	switch {
	case owner.Absent():
		return "Owned by " + by.Kind + " " + by.Name + ", which no longer exists."
	case owner.Found() && owner.Object.GetUID() != by.UID:
		return "Owned by a previous instance of " + by.Kind + " " + by.Name + ", which was deleted and recreated."
	}
	return ""
}

// orphans returns the objects whose owners are all gone, and which Kubernetes has not deleted since.
func orphans(read readings, owners map[string]fate) (all []*Finding) {
	for _, r := range read {
		for _, o := range r.Found.owned {
			if !slices.ContainsFunc(o.by, func(by metav1.OwnerReference) bool {
				f := owners[string(by.UID)]
				return f.why == "" || cmp.Or(r.At, o.ReadAt).Before(f.at.Add(collection)) // a partly collected kind has no At
			}) {
				x := *o.Finding
				x.Why = owners[string(o.by[0].UID)].why
				all = append(all, &x)
			}
		}
	}
	return all
}
