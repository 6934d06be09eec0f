package stored

import (
	"context"
	"errors"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// The past of a running etcd lacks two things that its API server has: what is encrypted, and events in a second etcd.
// Access to etcd must not make the past poorer, so these are read through the API server while that has the revision.

// These begin the continue tokens of lists from elsewhere.
const (
	throughAPI = "api "
	fromKept   = "kept "
)

// sameAPI returns the API server's history if that is the running etcd's, and otherwise nil.
func (ch *Chooser) sameAPI(ctx context.Context) *watchers.APIHistory {
	if ch.api != nil && !ch.standsIn() {
		ch.cluster.Recognize(ctx)
	}
	if !ch.standsIn() || ch.hub.APIHealth().Down {
		return nil
	}

	return ch.api
}

// fallback returns the API server at the origin's revision, or nil.
func (o *Origin) fallback(ctx context.Context) watchers.Origin {
	if !o.mayFallBack() {
		return nil
	}

	api := o.sameAPI(ctx)
	if api == nil {
		return nil
	}
	if _, err := api.Newest(ctx); err != nil {
		return nil
	}

	return api.At(o.Revision)
}

func (o *Origin) mayFallBack() bool { return o.Revision != 0 && o.sameAPI != nil }

func isSealed(err error) bool {
	_, sealed := errors.AsType[*EncryptedError](err)
	return sealed
}

// Get implements [watchers.Origin].
func (o *Origin) Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error) {
	object, err := o.getStored(ctx, gvr, namespace, name)
	if kept := o.keptInstead(err); kept != nil {
		return kept.Get(ctx, gvr, namespace, name)
	}
	if !isSealed(err) {
		return object, err
	}

	if r, _, _ := o.locate(ctx, gvr, namespace, name); r != nil && gvr.Version == "" { // a key has no version
		gvr = r.GVR()
	}
	if api := o.fallback(ctx); api != nil {
		if object, err := api.Get(ctx, gvr, namespace, name); err == nil {
			return object, nil
		}
	}

	return nil, err
}

// List implements [watchers.Origin]. Encrypted objects are an error, unless their names will do. So is the last
// page of a list that was only partly collected; the pages before it have all objects.
func (o *Origin) List(ctx context.Context, opt watchers.ListOptions) (watchers.Page, error) {
	var page watchers.Page
	token, continues := strings.CutPrefix(opt.Continue, fromKept)

	err := errCompacted
	if !continues {
		page, _, err = o.listAnywhere(ctx, opt)
	}

	if kept := o.keptInstead(err); kept != nil && (continues || token == "") {
		opt.Continue = token
		if page, err = kept.List(ctx, opt); page.Continue != "" {
			page.Continue = fromKept + page.Continue
		}
	}

	return page, err
}

// listAnywhere also returns the API server, if the answer is its.
func (o *Origin) listAnywhere(ctx context.Context, opt watchers.ListOptions) (page watchers.Page, _ watchers.Origin, err error) {
	token, continues := strings.CutPrefix(opt.Continue, throughAPI)

	if continues {
		err = errors.New("the API server no longer answers")
	} else {
		page, err = o.listStored(ctx, opt)

		hasNoEvents := err == nil && opt.GVR == kinds.Events() && len(page.Items) == 0 && page.Continue == ""
		if opt.Continue != "" || !isSealed(err) && !hasNoEvents {
			return page, nil, err
		}
	}

	api := o.fallback(ctx)
	if api == nil {
		return page, nil, err
	}

	opt.Continue = token
	served, failed := api.List(ctx, opt)

	isElsewhere := errors.Is(failed, coverage.ErrNotCollected) && !errors.Is(failed, watchers.ErrCompacted)
	if failed != nil && !continues && !isElsewhere {
		return page, nil, err
	}

	if served.Continue != "" {
		served.Continue = throughAPI + served.Continue
	}
	return served, api, failed
}

// Follow implements [watchers.Origin].
func (o *Origin) Follow(ctx context.Context, key watchers.Key, to *watchers.Sink) error {
	if o.mayFallBack() {
		if _, api, _ := o.listAnywhere(ctx, watchers.ListOptions{GVR: key.GVR, Namespace: key.Namespace, Limit: 1}); api != nil {
			return api.Follow(ctx, key, to)
		}
	}

	err := o.followStored(ctx, key, to)
	if kept := o.keptInstead(err); kept != nil {
		return kept.Follow(ctx, key, to)
	}
	return err
}

// keptInstead returns the same state from the collected history if etcd was compacted since it was opened, or nil.
func (o *Origin) keptInstead(err error) *Origin {
	if o.standby == nil || !errors.Is(err, errCompacted) {
		return nil
	}

	kept, _ := o.standby.at(o.Revision)
	return kept
}
