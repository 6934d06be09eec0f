package stored

import (
	"context"
	"errors"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/watchers"
)

var (
	errNoKeys = unsupported("this requires access to etcd; with only the API server, use :diff to compare two times")

	errLeasesForbidden = errors.New("cannot map a time to a revision: forbidden: needs list on leases in kube-system " +
		"or kube-node-lease. A revision still works, such as an object's resourceVersion")
)

// apiStore is the store of an origin whose objects the API server serves. It has no keys.
type apiStore struct{ history *watchers.APIHistory }

func ofAPIServer(history *watchers.APIHistory) *Origin {
	return newOrigin("the API server", apiStore{history}, nil)
}

func (s apiStore) capabilities() capabilities { return capabilities{api: s.history} }

func (apiStore) prefix(context.Context) (string, error) { return "", errNoKeys }

func (apiStore) each(context.Context, span, func(keyValue) error) (read, error) {
	return read{}, errNoKeys
}

func (apiStore) versions(context.Context, string, func(keyValue)) error { return errNoKeys }

func (apiStore) deletions(context.Context, string) ([]keyValue, int64, error) {
	return nil, 0, errNoKeys
}

// writtenByAPI is [Origin.Written] for the API server. The time is zero for a compacted revision.
func (o *Origin) writtenByAPI(ctx context.Context, revision int64) (time.Time, error) {
	forbidden := 0

	for _, dating := range datingLeases {
		list := watchers.ListOptions{GVR: leases, Namespace: dating.namespace, Limit: dating.limit}
		page, err := o.can.api.At(revision).List(ctx, list)
		switch {
		case apierrors.IsForbidden(err):
			forbidden++
			continue
		case errors.Is(err, watchers.ErrCompacted):
			return time.Time{}, nil
		case err != nil:
			return time.Time{}, err
		}

		var seen renewals
		for _, lease := range page.Items {
			decoded, err := watchers.Unstructured(lease)
			if err != nil {
				continue
			}

			if written, err := strconv.ParseInt(decoded.GetResourceVersion(), 10, 64); err != nil || written > revision-leastBump {
				seen.add(decoded.GetName(), lease)
			}
		}
		if newest := seen.newest(); !newest.IsZero() {
			return newest, nil
		}
	}

	if forbidden == len(datingLeases) {
		return time.Time{}, errLeasesForbidden
	}
	return time.Time{}, nil
}
