package apps

import (
	"context"
	"fmt"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// PartsOf returns the workloads of the one application with a name.
func PartsOf(ctx context.Context, service *diagnosis.Service, namespace, name string) ([]kinds.ObjectName, error) {
	group := service.Hub().Group()
	defer group.Stop()

	search := Open(group, service, namespace)
	defer search.Close()

	named := search.Feed(feed.Query{Match: func(row feed.Row) bool { return row.GetName() == name }})
	defer named.Close()

	for run.Sleep(ctx, feed.MinPublish/2, nil) {
		snapshot := named.Snapshot()
		state := snapshot.State

		switch {
		case state.Loading() || state.Phase == feed.Live && state.Doing != "":
		case snapshot.Len() == 1:
			return snapshot.Row(0).(*App).Parts, nil
		case snapshot.Len() > 1:
			return nil, fmt.Errorf("%d namespaces have an application %s: add -n NAMESPACE", snapshot.Len(), name)
		case state.Phase != feed.Live || state.Lacks > coverage.NotServed:
			return nil, fmt.Errorf("cannot find application %s: %s", name, state.Gap("").Why)
		default:
			return nil, fmt.Errorf("application %s not found: :apps lists them", name)
		}
	}

	return nil, ctx.Err()
}
