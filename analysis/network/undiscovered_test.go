package network

import (
	"context"
	"testing"

	api "fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/scan"
)

// failedGroup is a cluster without resources, apart from a group whose discovery fails. It counts the lists.
type failedGroup struct {
	watchers.Reader
	groupVersion string
	lists        int
}

func (f *failedGroup) Resources(context.Context) (*api.Resources, error) {
	return &api.Resources{Partial: []api.GroupFailure{{GroupVersion: f.groupVersion, Err: "unavailable"}}}, nil
}

func (f *failedGroup) List(context.Context, watchers.Query, watchers.Collector) coverage.Read {
	f.lists++
	return coverage.Read{}
}

func TestOnlyAKindOfAFailedGroupIsAskedFor(t *testing.T) {
	const resource = "ciliumnetworkpolicies.cilium.io"

	for failed, want := range map[string]int{"metrics.k8s.io/v1beta1": 0, "cilium.io/v2": 1, resource: 1} {
		reader := &failedGroup{groupVersion: failed}
		lists{Lists: scan.Lists{Reader: reader}, once: map[string]listing{}}.readCustom(t.Context(), resource)

		if reader.lists != want {
			t.Errorf("%s has failed: %d lists, want %d", failed, reader.lists, want)
		}
	}
}
