package network

import (
	"context"
	"maps"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis"
	"fathom/analysis/network"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/views/kube"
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
		showVerdicts(answer.Rows, verdicts.RouteProblems(), faults)

		return answer
	}

	return question
}

// showVerdicts gives each route the diagnosis' verdict on its problems. A fault of an object that is in none of its routes, such
// as a missing TLS Secret, is that of all, and so is an unread certificate. STATE stays the word for the route's backends.
func showVerdicts(rows []feed.Row, problems map[network.Problem]finding.Verdict, faults map[kinds.ObjectName]finding.Verdict) {
	located := sets.New[kinds.ObjectName]()

	for _, row := range rows {
		route := row.(*network.Route)

		// The diagnosis of a namespace does not see a rival in another one. Such a problem is shown as it was found.
		if verdict, isJudged := worstOf(route.Problems(), problems); isJudged {
			show(route, verdict)
		}

		if route.Health.IsFault() {
			located.Insert(route.Object)
		}
	}

	for _, row := range rows {
		route := row.(*network.Route)

		switch verdict, isListed := faults[route.Object]; {
		case !isListed, located.Has(route.Object):
		case verdict.Health.IsFault():
			show(route, verdict)
		case route.Health == finding.Fine:
			verdict.Why = kube.JoinWith(route.Why, " ", verdict.Unread)
			show(route, verdict)
		}
	}
}

func worstOf(problems []network.Problem, verdicts map[network.Problem]finding.Verdict) (worst finding.Verdict, isJudged bool) {
	for _, problem := range problems {
		if verdict, found := verdicts[problem]; found && (!isJudged || verdict.Health > worst.Health) {
			worst, isJudged = verdict, true
		}
	}

	return worst, isJudged
}

func show(route *network.Route, verdict finding.Verdict) {
	// An object is only degraded while it has a route that works.
	if verdict.Health.IsFault() && route.Health == finding.Down {
		verdict.Health, verdict.Severity = route.Health, route.Severity
	}

	verdict.Cause = route.Cause
	route.Verdict = verdict
}
