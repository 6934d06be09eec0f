package watchers

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/internal/coverage"
)

// ErrCompacted is wrapped by the errors of an origin that no longer has its revision.
var ErrCompacted = errors.New("because it was compacted")

// exactOrigin reads the API server's lists with resourceVersionMatch=Exact. It never answers with objects of another
// revision: it ignores the continue token of a 410, which leads to the newest one, and checks each page's version.
type exactOrigin struct {
	history  *APIHistory
	revision int64
}

// Offers implements [Origin].
func (exactOrigin) Offers() Capabilities { return Objects }

// Resources implements [Origin]. Discovery has no history, so these are the resources of the present.
func (o exactOrigin) Resources(ctx context.Context) (*cluster.Resources, error) {
	return o.history.discover(ctx)
}

// Get implements [Origin]. It needs the list verb, because a get only takes a lower bound for its version.
func (o exactOrigin) Get(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) ([]byte, error) {
	byName := fields.OneTermEqualSelector(metav1.ObjectNameField, name).String()
	page, err := o.List(ctx, ListOptions{GVR: gvr, Namespace: namespace, Fields: byName})
	if err != nil {
		return nil, err
	}
	if len(page.Items) == 0 {
		return nil, apierrors.NewNotFound(gvr.GroupResource(), name)
	}

	// The items of a built-in list have no apiVersion and kind.
	object, err := unstructuredOf(page.Items[0], gvr.GroupVersion().WithKind(page.Kind))
	if err != nil {
		return nil, err
	}

	return object.MarshalJSON()
}

// List implements [Origin].
func (o exactOrigin) List(ctx context.Context, opt ListOptions) (Page, error) {
	if err := o.history.checkSharesRevisions(ctx, opt.GVR, opt.Namespace); err != nil {
		return Page{}, err
	}

	params := o.pageParams(opt.Limit, opt.Continue)
	params.LabelSelector = opt.Labels
	params.FieldSelector = opt.Fields

	page, err := o.history.api.listPage(ctx, opt, &params)
	if err := o.checkPage(page.ListMeta, err); err != nil {
		return Page{}, err
	}

	return page, nil
}

// Follow implements [Origin].
func (o exactOrigin) Follow(ctx context.Context, key Key, to *Sink) error {
	if err := o.history.checkSharesRevisions(ctx, key.GVR, key.Namespace); err != nil {
		return err
	}

	pages := &reflector{api: o.history.api, part: to.part, to: to, key: key}
	if err := o.listInto(ctx, pages); err != nil {
		return err
	}

	<-ctx.Done()
	return ctx.Err()
}

func (o exactOrigin) listInto(ctx context.Context, r *reflector) error {
	defer r.part.slot.give()
	r.to.List()

	for token := ""; ; {
		if err := r.part.slot.take(ctx); err != nil {
			return err
		}

		params := o.pageParams(r.api.hub.opt.PageSize, token)
		page, err := r.fetch(ctx, &params)
		switch {
		case errors.Is(err, errGaveWay):
			r.part.slot.give()
			continue
		case apierrors.IsTooManyRequests(err):
			if err := r.throttled(ctx, err); err != nil {
				return err
			}
			continue
		}
		if err := o.checkPage(page.ListMeta, err); err != nil {
			return err
		}

		for _, row := range page.rows {
			r.to.change(watch.Added, row)
		}
		if token = page.Continue; token == "" {
			r.to.Listed()
			return nil
		}
	}
}

// pageParams names the revision only for the first page. A continue token contains it, and must come alone.
func (o exactOrigin) pageParams(limit int64, token string) metav1.ListOptions {
	params := metav1.ListOptions{Limit: limit, Continue: token}
	if token == "" {
		params.ResourceVersion = strconv.FormatInt(o.revision, 10)
		params.ResourceVersionMatch = metav1.ResourceVersionMatchExact
	}

	return params
}

// checkPage returns an error unless a request has returned a page of the origin's revision.
func (o exactOrigin) checkPage(meta metav1.ListMeta, err error) error {
	switch {
	case apierrors.HasStatusCause(err, metav1.CauseTypeResourceVersionTooLarge):
		return fmt.Errorf("the API server has not reached revision %d", o.revision)
	case isExpired(err):
		return CompactedError("the API server", o.revision)
	case err != nil:
		return err
	case meta.ResourceVersion != strconv.FormatInt(o.revision, 10):
		return notInHistory("no history: the server ignores resourceVersionMatch=Exact for this resource")
	}

	return nil
}

// CompactedError says that a server no longer has a revision. A list that gets it is not available, and not empty.
func CompactedError(server string, revision int64) error {
	why := fmt.Sprintf("%s no longer has revision %d, %v", server, revision, ErrCompacted)
	return compactedError{notInHistory(why)}
}

type compactedError struct{ error }

func (e compactedError) Unwrap() []error { return []error{e.error, ErrCompacted} }

func notInHistory(why string) error {
	err := apierrors.NewMethodNotSupported(schema.GroupResource{}, "")
	err.ErrStatus.Message = why
	return coverage.AsNotCollected(err)
}
