package network

import (
	"context"
	"maps"

	"fathom/analysis/diagnosis"
	"fathom/analysis/network"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// withFaults shows the diagnosis of each route's object.
func withFaults(question scan.Question, service *diagnosis.Service, namespace string) scan.Question {
	hasRoutes := func(r cluster.Resource) bool { return network.HasRoutes(kinds.Discovered(r)) }
	verdicts := service.Subscribe(diagnosis.Demand{
		Namespace: namespace, Resources: []kinds.Resource{kinds.ResourceOf(kinds.Ingresses())}, Kinds: hasRoutes, Optional: true,
	})

	routes := question.Answer
	question.Verdicts = verdicts
	question.Answer = func(ctx context.Context, lists scan.Lists) scan.Answer {
		faults := map[kinds.ObjectName]finding.Verdict{}
		for _, resource := range lists.Known.List {
			if hasRoutes(resource) {
				maps.Copy(faults, verdicts.FaultsIn(resource.GVR().GroupResource()))
			}
		}

		answer := routes(ctx, lists)
		showFaults(answer.Rows, faults)

		return answer
	}

	return question
}

// showFaults gives the routes of an object its fault, unless one of them has one: then that is where the fault is, and the
// others work. STATE stays the word for the route's backends.
func showFaults(rows []feed.Row, faults map[kinds.ObjectName]finding.Verdict) {
	for _, row := range rows {
		if route := row.(*network.Route); route.Health.IsFault() {
			delete(faults, route.Object)
		}
	}

	for _, row := range rows {
		route := row.(*network.Route)
		if fault, found := faults[route.Object]; found {
			fault.Cause = route.Cause
			route.Verdict = fault
		}
	}
}
