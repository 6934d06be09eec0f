package cases

import (
	"context"
	"testing"

	"fathom/analysis/diagnosis"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// objectID is how the views name an object in JSON.
type objectID struct{ Kind, Namespace, Name string }

func (id objectID) String() string {
	return diagnosis.Describe(kinds.ObjectName{Kind: id.Kind, Namespace: id.Namespace, Name: id.Name})
}

// judgedObject is an object with what the diagnosis says about it.
type judgedObject struct {
	objectID
	of  kinds.Resource
	row feed.Row

	verdict finding.Verdict // when everything is read
}

// readObjects returns all that can have a verdict, by their resource.
func readObjects(ctx context.Context, env *views.Env) map[kinds.Resource][]*judgedObject {
	all := map[kinds.Resource][]*judgedObject{}

	for _, resource := range env.Resources().List {
		of := kinds.Discovered(resource)
		if !diagnosis.Judged(of) {
			continue
		}

		objects, _ := watchers.ListObjects(ctx, env.Hub, watchers.Query{GVR: of.GVR}) // a dump may lack a kind
		for _, object := range objects {
			row, _ := kinds.RowOf(object, of)
			if row == nil {
				row = &watchers.TableRow{Meta: kinds.MetaFrom(object)}
			}

			all[of] = append(all[of], &judgedObject{objectID: objectID{of.Kind, object.GetNamespace(), object.GetName()}, of: of, row: row})
		}
	}

	return all
}

var everything = diagnosis.Demand{Workloads: true, Faults: true, Kinds: func(cluster.Resource) bool { return true }}

// whileSubscribed calls do once a demand has been read.
func whileSubscribed(ctx context.Context, t *testing.T, env *views.Env, demand diagnosis.Demand, do func(*diagnosis.Subscription)) {
	subscription := env.Diagnosis().Subscribe(demand)
	changed, ended := make(chan struct{}, 1), make(chan struct{})

	running, stop := context.WithCancel(ctx)
	defer func() { stop(); <-ended }()

	go func() {
		defer close(ended)
		subscription.Run(running, func() { run.Wake(changed) })
	}()

	for !subscription.Progress().Done {
		select {
		case <-changed:
		case <-ctx.Done():
			t.Fatalf("the diagnosis is not done: %+v", subscription.Progress())
		}
	}

	do(subscription)
}
