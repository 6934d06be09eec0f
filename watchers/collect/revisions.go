package collect

import (
	"context"
	"strconv"

	"fathom/watchers"
)

// revisionSpace tells the resources in the cluster's main etcd from those in another, or behind an aggregated API. Only the
// former's resourceVersions can be compared with each other.
type revisionSpace struct {
	reference *watchers.ListOptions // the first resource that was listed
	newest    int64
}

// plausibleStep is more writes than a cluster makes between two requests, and less than two etcds usually differ by.
const plausibleStep = 2000

// readCurrent returns 0 before the first list.
func (r *revisionSpace) readCurrent(ctx context.Context, api API) (int64, error) {
	if r.reference == nil {
		return 0, nil
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	// A name makes it a read of one key, however many objects there are.
	probe := *r.reference
	probe.Form, probe.Limit, probe.Fields = watchers.OnlyMeta, 1, "metadata.name=fathom-revision-probe"

	page, err := api.List(ctx, probe)
	if err == nil {
		r.newest = parseRevision(page.ResourceVersion)
	}
	return r.newest, err
}

// includes decides by the revision of a list that has just been read. floor is the newest revision from before its request.
func (r *revisionSpace) includes(ctx context.Context, api API, list watchers.ListOptions, revision, floor int64) (bool, error) {
	switch {
	case revision == 0, list.GVR.Resource == "events", revision < floor: // events often have an etcd of their own
		return false, nil
	case r.reference == nil:
		r.reference = &list
	case revision > r.newest+plausibleStep:
		current, err := r.readCurrent(ctx, api)
		return revision <= current, err
	}

	r.newest = max(r.newest, revision)
	return true, nil
}

func parseRevision(resourceVersion string) int64 {
	revision, _ := strconv.ParseInt(resourceVersion, 10, 64)
	return revision
}
