package watchers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
	"fathom/watchers/kinds"
)

// discoveryLasts spares each step in time a discovery of its own.
const discoveryLasts = time.Minute

// APIHistory reads the revisions that an API server still serves: those since etcd's last compaction. It is safe for
// concurrent use.
type APIHistory struct {
	api *apiServer

	reference atomic.Pointer[ListOptions] // the list whose resourceVersion counts as the cluster's revision
	newest    atomic.Int64                // the reference's version when it was last read
	shares    sync.Map                    // by GroupResource: whether it counts revisions as the reference does
	resources atomic.Pointer[cluster.Resources]
}

// NewAPIHistory returns the history of a hub's API server, or nil if it has none. It sends nothing yet.
func NewAPIHistory(h *Hub) *APIHistory {
	if h == nil || h.api == nil {
		return nil
	}

	return &APIHistory{api: h.api}
}

// At returns the objects at a revision. Call [APIHistory.Newest] first.
func (h *APIHistory) At(revision int64) Origin { return exactOrigin{history: h, revision: revision} }

// Newest returns the cluster's current revision.
func (h *APIHistory) Newest(ctx context.Context) (int64, error) {
	var firstErr error

	for _, list := range h.referenceCandidates() {
		revision, err := h.currentRevision(ctx, list)
		if err != nil && !isDenied(err) {
			return 0, err
		}
		if err == nil && revision > 0 {
			h.reference.Store(&list)
			h.newest.Store(revision)
			return revision, nil
		}

		firstErr = cmp.Or(firstErr, err)
	}

	return 0, cmp.Or(firstErr, errors.New("the API server's resource versions are not etcd revisions"))
}

// Probe returns an error if the API server no longer has a revision. Call [APIHistory.Newest] first.
func (h *APIHistory) Probe(ctx context.Context, revision int64) error {
	list := *h.reference.Load()
	list.Limit = 1
	list.Form = OnlyMeta

	_, err := h.At(revision).List(ctx, list)
	return err
}

// referenceCandidates begins with Leases, because times are mapped to their revisions.
func (h *APIHistory) referenceCandidates() []ListOptions {
	if known := h.reference.Load(); known != nil {
		return []ListOptions{*known}
	}

	leases := GVR("coordination.k8s.io", "v1", "leases")
	lists := []ListOptions{
		{GVR: leases, Namespace: metav1.NamespaceSystem},
		{GVR: leases, Namespace: "kube-node-lease"},
		{GVR: kinds.Namespaces()},
	}
	for _, namespace := range slices.Concat(h.api.hub.opt.FallbackNamespaces, []string{metav1.NamespaceDefault}) {
		lists = append(lists, ListOptions{GVR: kinds.Pods(), Namespace: namespace})
	}

	return lists
}

// currentRevision returns the version of a consistent list, or 0 if that is no number.
func (h *APIHistory) currentRevision(ctx context.Context, list ListOptions) (int64, error) {
	// A name makes it a read of one key, however many objects there are.
	params := metav1.ListOptions{FieldSelector: "metadata.name=fathom-revision-probe", Limit: 1}
	list.Form = OnlyMeta

	page, err := h.api.listPage(ctx, list, &params)
	if err != nil {
		return 0, err
	}

	revision, _ := strconv.ParseInt(page.ResourceVersion, 10, 64)
	return revision, nil
}

// checkSharesRevisions refuses a resource in another etcd, such as events with --etcd-servers-overrides. That etcd may
// well have the same revision number, for another time. A resource in the reference's etcd has a current version
// between those of the reference before and after.
func (h *APIHistory) checkSharesRevisions(ctx context.Context, gvr schema.GroupVersionResource, namespace string) error {
	resource := gvr.GroupResource()
	if resource == h.reference.Load().GVR.GroupResource() {
		return nil
	}

	shares, known := h.shares.Load(resource)
	if !known {
		before := h.newest.Load()
		current, err := h.currentRevision(ctx, ListOptions{GVR: gvr, Namespace: namespace})
		if apierrors.IsForbidden(err) { // with resourceNames in the rule, the list itself may be allowed
			return nil
		}

		after := before
		if err == nil && current > before {
			after, err = h.Newest(ctx)
		}
		if err != nil {
			return err
		}

		shares = before <= current && current <= after
		h.shares.Store(resource, shares)
	}

	if !shares.(bool) {
		return notInHistory(fmt.Sprintf("no history for %s: stored in a separate etcd, or served by an aggregated API", resource))
	}
	return nil
}

// discover leaves out what is not stored in the cluster's etcd, as far as that is known.
func (h *APIHistory) discover(ctx context.Context) (*cluster.Resources, error) {
	if known := h.resources.Load(); known != nil && time.Since(known.At) < discoveryLasts {
		return known, nil
	}

	served, err := h.api.Resources(ctx)
	if err != nil {
		return nil, err
	}

	aggregated := h.listAggregatedGroups(ctx)
	kept := *served
	kept.List = slices.DeleteFunc(slices.Clone(served.List), func(r cluster.Resource) bool {
		return aggregated[r.Group] || r.FullName() == "componentstatuses"
	})

	h.resources.Store(&kept)
	return &kept, nil
}

// listAggregatedGroups may miss some if APIServices cannot be listed. Their lists then fail checkSharesRevisions.
func (h *APIHistory) listAggregatedGroups(ctx context.Context) map[string]bool {
	groups := map[string]bool{"metrics.k8s.io": true}
	apiServices := GVR("apiregistration.k8s.io", "v1", "apiservices")

	page, _ := h.api.List(ctx, ListOptions{GVR: apiServices})
	for _, item := range page.Items {
		service, err := unstructuredOf(item, apiServices.GroupVersion().WithKind(page.Kind))
		if err == nil && TextAt(service.Object, "spec", "service", "name") != "" {
			groups[TextAt(service.Object, "spec", "group")] = true
		}
	}

	return groups
}
