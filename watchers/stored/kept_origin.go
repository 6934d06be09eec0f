package stored

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/versions"
)

// keptStore has a state from a history that fathom has collected, under the keys that etcd would have the objects at.
type keptStore struct {
	from  *versions.Store
	state *versions.State // nil if it only serves to find others
	near  time.Time       // revisions are those of that time; see [versions.Store.AtRevision]
	// connected means that it is the history of the context's cluster. Otherwise it is closed with its origin.
	connected bool
}

var errOnlyMetadata = uncollected(coverage.Uncollected("only the metadata of Secrets is kept"))

func (s keptStore) origin() *Origin { return newOrigin(s.from.Name, &s, nil) }

func (s keptStore) originOf(state *versions.State) *Origin {
	s.state, s.near = state, state.At

	origin := s.origin()
	origin.Revision, origin.Saved = state.Revision, state.At

	return origin
}

// OfRecording returns the last state of a recording. Close it afterwards.
func OfRecording(dir string) (*Origin, error) {
	recording, err := versions.OpenRecording(dir, "")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}

	return lastStateOf(recording)
}

// lastStateOf takes over an open recording.
func lastStateOf(recording *versions.Store) (*Origin, error) {
	state, err := recording.Newest()
	if err != nil {
		recording.Close()
		return nil, err
	}

	origin := keptStore{from: recording}.originOf(state)
	origin.Revision = 0

	return origin, nil
}

// DescribeEarlyEnd says so if the last state of a recording is older than its end, and otherwise returns "". The origin may be nil.
func (o *Origin) DescribeEarlyEnd() string {
	const slack = 5 * time.Second
	if !o.IsKept() || o.Estimate != nil || o.Revision != 0 {
		return ""
	}

	end := o.can.kept.from.Reach().Until
	if end.Sub(o.Saved) <= slack {
		return ""
	}

	return fmt.Sprintf("%s goes on until %s, but its last known state is from %s", o.Name, figure.Clock(end), figure.Clock(o.Saved))
}

// IsMasked reports whether values of the objects may have been replaced by masks. The origin may be nil.
func (o *Origin) IsMasked() bool {
	return o != nil && (o.can.dump != nil || o.can.kept != nil && o.can.kept.from.IsRecording())
}

// IsKept reports whether the objects are from a history that fathom has collected. The origin may be nil.
func (o *Origin) IsKept() bool { return o != nil && o.can.kept != nil }

func (s *keptStore) at(revision int64) (*Origin, error) {
	state, err := s.from.AtRevision(revision, s.near)
	if err != nil {
		return nil, err
	}

	return s.originOf(state), nil
}

func (s *keptStore) capabilities() capabilities { return capabilities{parallelDecode: true, kept: s} }

func (*keptStore) prefix(context.Context) (string, error) { return discover.DefaultPrefix, nil }

// resources includes the built-in ones that were not collected, so that their lists can say so.
func (s *keptStore) resources() *cluster.Resources {
	tried := s.state.Resources()
	all := slices.Clone(tried)

	for _, r := range BuiltIn() {
		isStable := !strings.Contains(r.Version, "alpha") && !strings.Contains(r.Version, "beta")
		if isStable && indexOf(tried, r.FullName()) < 0 && !wouldBeTried(tried, r) {
			all = append(all, r)
		}
	}

	slices.SortStableFunc(all, func(a, b cluster.Resource) int { return cmp.Compare(a.Group, b.Group) })
	return &cluster.Resources{At: s.state.At, List: all}
}

func indexOf(all []cluster.Resource, name string) int {
	return slices.IndexFunc(all, func(r cluster.Resource) bool { return r.FullName() == name })
}

// wouldBeTried reports whether a collector would have tried a resource too if the cluster served it.
func wouldBeTried(tried []cluster.Resource, r cluster.Resource) bool {
	return !versions.IsNoise(r.FullName()) && slices.ContainsFunc(tried, func(other cluster.Resource) bool {
		return other.Namespaced == r.Namespaced && other.FullName() != "namespaces"
	})
}

// keptResource is [Origin.resource] for a kept state. It fails if nothing of the resource is known in the namespace.
func (o *Origin) keptResource(ctx context.Context, gvr schema.GroupVersionResource, namespace string) (*resource, error) {
	state := o.can.kept.state
	name := gvr.GroupResource().String()

	all := state.Resources()
	i := indexOf(all, name)
	if i < 0 {
		asked := cmp.Or(builtIn()[gvr.GroupResource()], &resource{
			Resource: cluster.Resource{Group: gvr.Group, Name: gvr.Resource, Namespaced: namespace != ""},
		})
		if wouldBeTried(all, asked.Resource) {
			return nil, nil
		}
	}

	if lacks := state.Lacks(name, namespace); lacks != nil && (namespace != "" || coverage.CoveredBy(lacks) == nil) {
		return nil, uncollected(coverage.CollectedOf(lacks))
	}

	r := &resource{Resource: all[i]}
	if defined, _ := o.resource(ctx, discover.DefaultPrefix, gvr.GroupResource()); defined != nil { // a CRD only adds columns
		r.columns = defined.columns
	}

	return r, nil
}

func (s *keptStore) each(ctx context.Context, sp span, do func(keyValue) error) (read, error) {
	got := read{revision: max(s.state.Revision, 1)}

	for _, r := range s.state.Resources() {
		place, _ := codec.KeyOf(discover.DefaultPrefix, codec.ObjectID{Group: r.Group, Resource: r.Name})
		from, found := strings.CutPrefix(sp.from, place)
		if !found {
			continue
		}

		end, bounded := strings.CutPrefix(sp.end, place)
		if !bounded {
			end = ""
		}

		var items []versions.Item
		items, got.remaining = s.state.Items(r.FullName(), from, end, sp.limit)

		for _, item := range items {
			value, err := item.Value()
			if err == versions.ErrDropped {
				err = unsupported(err.Error())
			}
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return got, err
			}

			if err := do(keyValue{place + item.Key, value, got.revision}); err != nil {
				return got, err
			}
		}
		break
	}

	return got, nil
}

var errNoKeysKept = unsupported("this requires etcd or an etcd snapshot")

func (*keptStore) deletions(context.Context, string) ([]keyValue, int64, error) {
	return nil, 0, errNoKeysKept
}

func (*keptStore) versions(context.Context, string, func(keyValue)) error { return errNoKeysKept }
