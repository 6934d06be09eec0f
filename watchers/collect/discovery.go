package collect

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

func (s *scheduler) discover(ctx context.Context, scopes []string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	if err := s.checkIdentity(ctx, scopes); err != nil {
		return err
	}

	served, err := s.options.API.Resources(ctx)
	if err != nil {
		return err
	}

	// The kinds of a group that does not answer may still exist.
	resources := slices.Clone(served.List)
	for _, known := range s.resources {
		failed := func(f cluster.GroupFailure) bool { return f.GroupVersion == known.GVK().GroupVersion().String() }
		if slices.ContainsFunc(served.Partial, failed) {
			resources = append(resources, known)
		}
	}

	s.resources = slices.DeleteFunc(resources, func(r cluster.Resource) bool { return !isCollected(r) })
	slices.SortStableFunc(s.resources, func(a, b cluster.Resource) int { return cmp.Compare(readOrder(a), readOrder(b)) })

	s.nextProbe = time.Time{}
	return nil
}

// probe does what must not wait for the next discovery.
func (s *scheduler) probe(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	s.nextProbe = time.Now().Add(probeEvery)
	if s.attachRecording(ctx) != nil {
		return
	}

	// Watches do not end if etcd is restored beneath a running API server.
	began := time.Now()
	if revision, err := s.revisions.readCurrent(ctx, s.options.API); err == nil {
		s.checkRewound(revision, began)
	}
}

// endUnserved gives the objects of a CRD that was deleted in a gap their deletions. Discovery alone does not prove that,
// because it is incomplete while an API server starts.
func (s *scheduler) endUnserved(ctx context.Context) {
	const patience = 2 * time.Second // a 404 needs neither etcd nor a backend
	slowGroups := map[string]bool{}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	for _, store := range s.Stores() {
		for _, lost := range store.Lost(time.Now()) {
			isServed := slices.ContainsFunc(s.resources, func(r cluster.Resource) bool { return r.FullName() == lost.Resource.FullName() })
			if isServed || slowGroups[lost.Resource.Group] {
				continue
			}

			list := watchers.ListOptions{GVR: lost.Resource.GVR(), Namespace: lost.Namespace, Form: watchers.OnlyMeta, Limit: 1}
			request, cancel := context.WithTimeout(ctx, patience)
			_, err := s.options.API.List(request, list)
			slowGroups[lost.Resource.Group] = request.Err() != nil
			cancel()

			if apierrors.IsNotFound(err) {
				store.BeginList(lost, 0, s.began).End(time.Now())
			}
		}
	}
}

// checkIdentity keeps another cluster's objects out of the history.
func (s *scheduler) checkIdentity(ctx context.Context, scopes []string) error {
	isTenant := s.identity == "" || strings.Contains(s.identity, "/")
	if s.identified && isTenant { // each attempt would be a denial in the audit log
		return nil
	}

	identity, err := identify(ctx, s.options.API, slices.Concat([]string{metav1.NamespaceSystem}, scopes, s.options.Fallback)...)
	switch {
	case err != nil:
		return err
	case !s.identified:
		s.identity, s.identified = identity, true
	case identity != s.identity && identity != "" && !strings.Contains(identity, "/"):
		s.startOver(identity)
	}

	return nil
}

func (s *scheduler) startOver(identity string) {
	s.interruptAll(time.Now(), errReplaced)
	s.identity, s.streams, s.revisions = identity, nil, revisionSpace{}

	if r := s.recording.Load(); r != nil {
		r.fail(errReplaced)
		if store := r.store.Swap(nil); store != nil {
			store.Close()
		}
	}
	if s.memory.Load() != nil {
		s.memory.Store(versions.NewStore(s.options.Memory))
	}
}

func (s *scheduler) checkRewound(revision int64, began time.Time) {
	for _, store := range s.Stores() {
		if store.IsRewound(revision, began) {
			s.interruptAll(began, errRestored)
			store.Rewind(time.Now())
		}
	}
}

// checkNamespaces keeps a mistyped namespace from using up watches. It is collected once it exists.
func (s *scheduler) checkNamespaces(ctx context.Context, scopes []string) {
	isDue := len(scopes) > len(s.planned) || len(s.missing) > 0 && !time.Now().Before(s.nextProbe)
	if !isDue || s.offline != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	s.missing = slices.DeleteFunc(slices.Concat(s.missing, scopes[len(s.planned):]), func(scope string) bool {
		if scope == "" || scope == ClusterScoped {
			return true
		}

		_, err := s.options.API.Get(ctx, kinds.Namespaces(), "", scope)
		return !apierrors.IsNotFound(err)
	})
}
