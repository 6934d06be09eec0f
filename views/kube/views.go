// Package kube contains the views of Kubernetes: resources, their texts and logs, and views of the whole cluster.
package kube

import (
	"slices"

	"fathom/views"
)

// Views returns the views of Kubernetes, in the order in which they are offered.
func Views() []views.View {
	return slices.Concat(
		[]views.View{overviewView(), appsView(), faultsView(), garbageView()},
		resourceViews(),
		[]views.View{
			placementView(), findView(), xrayView(), contextsView(), forwardsView(), logsView("logs"), logsView("logs-previous"), shellView("shell"), shellView("attach"),
			yamlView(), describeView(), previewView(), containersView(), revisionsView(), revisionView(),
			helmView(), releaseView(), releaseDiffView(), valuesView(), canIView(), whoCanView(), rulesView(), usedByView(), explainView(), whereView(),
		},
	)
}
