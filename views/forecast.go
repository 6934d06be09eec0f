package views

import (
	"context"
	"slices"
	"time"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/actions/registry"
	"fathom/analysis/change"
	"fathom/analysis/forecast"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
	"fathom/ui/pane"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

const (
	forecastTimeout = 2 * time.Minute
	// mostForecast limits the time and the memory of a confirmation for thousands of objects.
	mostForecast = 1000
	restartID    = "workloads.restart"
)

// ForecastOptions allows dry runs and Secrets unless the mode or the source rules them out.
func (e *Env) ForecastOptions() forecast.Options {
	if !e.Hub.Offers().Has(watchers.APIServer) || e.Cluster.ReadOnly() {
		return forecast.Options{}
	}

	return forecast.Options{TryPod: kubeactions.DryRuns{Cluster: e.Cluster}.CreatePod, ReadsSecrets: true}
}

// placesPods are the actions whose usual harm is a pod that gets no node.
var placesPods = []string{"nodes.drain", "workloads.scale", "objects.scale", "workloads.resize", "workloads.rightsize"}

// forecasterOf returns nil if there is nothing to forecast. checked is what is known without a forecast.
func (e *Env) forecasterOf(a pane.ActMsg, outcomes []change.Outcome, checked impact.Impact) *pane.Forecaster {
	e = e.Present()
	if len(outcomes) == 0 || e.Hub == nil {
		return nil
	}

	// The usual harm of these changes is a missing reference.
	needsReferences := a.Action.ID == restartID || slices.ContainsFunc(outcomes, func(o change.Outcome) bool {
		return o.After == nil && slices.Contains(refs.ReferredTo, o.Of.GVR.GroupResource().String())
	})
	needsScheduler := slices.Contains(placesPods, a.Action.ID)

	return &pane.Forecaster{IsRequired: needsReferences || needsScheduler, Start: func() (<-chan pane.Forecast, func()) {
		ctx, stop := context.WithTimeout(e.Group.Context(), forecastTimeout)
		news := make(chan pane.Forecast, 2)

		options := e.ForecastOptions()
		if !needsScheduler {
			options.Early = func(early *forecast.Result) { news <- pane.Forecast{Report: early.Complete(checked).Report()} }
		}

		if !e.Group.Go("forecasting a change", func(context.Context) {
			defer stop()
			defer close(news)
			news <- e.forecast(ctx, outcomes, options, checked)
		}) {
			close(news)
		}

		return news, stop
	}}
}

func (e *Env) forecast(ctx context.Context, outcomes []change.Outcome, options forecast.Options, checked impact.Impact) pane.Forecast {
	objects := len(outcomes)
	for _, o := range outcomes {
		objects += len(o.Effects)
	}

	if objects > mostForecast {
		return withoutForecast(checked, impact.Unchecked.Says("No forecast: more than "+figure.Count(mostForecast)+" objects change."))
	}
	if i := slices.IndexFunc(outcomes, func(o change.Outcome) bool { return o.Object().GetKind() == "Scale" }); i >= 0 {
		return withoutForecast(checked, impact.Unchecked.Says("No forecast: "+actions.TargetOfChange(outcomes[i].Change).String()+" cannot be read."))
	}

	result, err := forecast.Run(ctx, e.Hub, outcomes, options)
	if err != nil {
		return withoutForecast(checked, impact.NotChecked("No forecast: "+watchers.Explain(err)+".", err))
	}

	destroys := slices.ContainsFunc(result.Findings, func(f forecast.Finding) bool { return f.Category == forecast.Loss })
	return pane.Forecast{Report: result.Complete(checked).Report(), IsFinal: true, Destroys: destroys, Restart: e.restartOf(ctx, result.Restartable())}
}

func withoutForecast(checked impact.Impact, why impact.Note) pane.Forecast {
	whole := impact.Impact{Notes: append(impact.Notes{why}, checked.Notes...), Workloads: slices.Clone(checked.Workloads)}
	for i, w := range whole.Workloads {
		if w.After == impact.Unknown {
			whole.Workloads[i].Doubt = "no forecast"
		}
	}

	return pane.Forecast{Report: whole.Report(), IsFinal: true}
}

// restartOf returns nil without workloads.
func (e *Env) restartOf(ctx context.Context, workloads []kinds.ObjectName) *pane.ActMsg {
	restart, _ := registry.Lookup(restartID)
	offer := &pane.ActMsg{Action: restart, Across: true}

	lookups := make([]watchers.Lookup, len(workloads))
	run.Each(context.Background(), e.Hub.ListsAtOnce(), workloads, func(i int, name kinds.ObjectName) {
		lookups[i] = e.Hub.Get(ctx, watchers.BuiltInGVR(name.Group, name.Kind), name.Namespace, name.Name)
	})

	for i, name := range workloads {
		if found := lookups[i]; found.Found() {
			target := kubeactions.TargetOf(watchers.BuiltInGVR(name.Group, name.Kind), found.Object)
			target.UID = string(found.Object.GetUID())
			offer.Targets = append(offer.Targets, target)
		}
	}

	if len(offer.Targets) == 0 {
		return nil
	}
	return offer
}
