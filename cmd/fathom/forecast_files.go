package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"fathom/actions"
	kubeactions "fathom/actions/kube"
	"fathom/actions/loss"
	"fathom/analysis/forecast"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/impact"
	"fathom/internal/manifests"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/views"
	"fathom/watchers"
)

// forecastFiles joins the forecast, the safety check and the audit. namespace is for the manifests that name none.
func forecastFiles(ctx context.Context, env *views.Env, files []manifests.Manifest, namespace string, deletes bool) (*forecastReport, error) {
	// The API server quotes what it rejects, and so does a merge that fails.
	masker := mask.NewExporter(false)
	ctx = mask.Learning(ctx, masker)
	for _, file := range files {
		masker.Learn(file.Object.Object)
	}

	options := env.ForecastOptions()
	options.Hooks = slices.DeleteFunc(slices.Clone(files), func(m manifests.Manifest) bool { return !m.IsHook() })

	wanted, err := resolveManifests(ctx, env.Hub, slices.DeleteFunc(files, manifests.Manifest.IsHook), namespace)
	if err != nil {
		return nil, err
	}

	proposer := newProposer(env, deletes)
	changes, err := proposer.Propose(ctx, wanted)
	if err != nil {
		return nil, maskedError{err, masker.Text(err.Error())}
	}

	var result *forecast.Result
	var losses lossReport

	steps := []func(){
		func() { result, err = forecast.Run(ctx, env.Hub, changes, options) },
		func() { losses = checkLosses(ctx, env, changes) },
	}
	if run.Each(ctx, env.Group.Child(), len(steps), steps, func(step func()) { step() }); err != nil || result == nil || ctx.Err() != nil {
		return nil, fmt.Errorf("the forecast did not complete: %w", cmp.Or(context.Cause(ctx), err, context.Canceled))
	}

	proposer.AddTo(result)
	result.Findings = slices.Concat(result.Findings, losses.findings, forecast.NewAuditFailures(changes))
	result.Unchecked = append(result.Unchecked, losses.unchecked...)
	result.Sort()

	if hooks := len(options.Hooks); hooks > 0 {
		result.Limits = append(result.Limits, "hooks and tests ("+figure.Plural(hooks, "object")+" skipped)")
	}
	if !deletes {
		result.Limits = append(result.Limits, "pruning of objects that the files no longer have (see --delete)")
	}

	whole := result.Complete(losses.impact).Report()
	result.AddDowntime(whole.Workloads, changes)

	report := newForecastReport(result, losses.notes(), len(wanted), masker, env.Hub.Saved())
	report.addImpact(whole)

	return report, nil
}

// maskedError replaces the text of an error.
type maskedError struct {
	err  error
	text string
}

func (e maskedError) Error() string { return e.text }
func (e maskedError) Unwrap() error { return e.err }

func resolveManifests(ctx context.Context, hub *watchers.Hub, files []manifests.Manifest, namespace string) (wanted []forecast.Change, _ error) {
	known, err := hub.Resources(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the cluster: %s", watchers.Explain(err))
	}

	all, err := kubeactions.Resolve(known, files, namespace)
	if err != nil {
		return nil, err
	}

	for _, o := range kubeactions.NewApply(all).Objects() {
		o.Object.SetNamespace(o.Target.Namespace)
		wanted = append(wanted, forecast.Change{Of: views.ResourceOfTarget(o.Target), After: o.Object, From: o.From})
	}

	return wanted, nil
}

func newProposer(env *views.Env, deletes bool) *forecast.Proposer {
	p := &forecast.Proposer{Hub: env.Hub, Deletes: deletes, ReadsSecrets: true}

	switch {
	case !env.Hub.Offers().Has(watchers.APIServer):
		p.NoDryRuns = "no API server"
	case env.Cluster.ReadOnly():
		p.NoDryRuns, p.ReadsSecrets = "read-only mode", false
	default:
		p.DryRuns = kubeactions.DryRuns{Cluster: env.Cluster}
	}

	return p
}

// lossReport is what the safety check says.
type lossReport struct {
	findings  []forecast.Finding
	impact    impact.Impact // without the findings
	unchecked []string
}

func (r *lossReport) notes() (lines []string) {
	for _, note := range (impact.Impact{Notes: r.impact.Notes}).Report().Notes {
		if note.Level >= impact.Info {
			lines = append(lines, note.InFull())
		}
	}

	return lines
}

func checkLosses(ctx context.Context, env *views.Env, changes []forecast.Change) (report lossReport) {
	if !env.Hub.Offers().Has(watchers.APIServer) {
		return lossReport{unchecked: []string{"data loss and downtime (no API server)"}}
	}

	survey := loss.NewSurvey(env.Cluster)
	writes := make([]loss.Change, len(changes))
	for i, c := range changes {
		// The files are where the object's manager takes it from.
		writes[i] = loss.Change{Target: kubeactions.TargetOf(c.Of.GVR, c.Object()), Before: c.Before, After: c.After, Kept: true}
		survey.Expect(i, writes[i])
	}

	results, errs := make([]loss.Result, len(changes)), make([]error, len(changes))
	actions.AtOnce(writes, func(i int, write loss.Change) { results[i], errs[i] = survey.Check(ctx, write) })

	for i, c := range changes {
		report.add(c, results[i], errs[i])
	}

	report.impact.Add(survey.Workloads(ctx))
	return report
}

func (r *lossReport) add(c forecast.Change, result loss.Result, err error) {
	found := forecast.Finding{Category: forecast.Loss, Severity: finding.Critical, When: forecast.Now, Object: c.Name(), Cause: "data loss"}

	switch {
	case result.LosesMoreThanValues():
		found.Why = strings.Join(result.Lost, " ")
	case err != nil:
		found.Why, found.Doubt = "Data loss cannot be ruled out.", watchers.Explain(err)
	}

	if found.Why != "" {
		found.Blame = forecast.BlameFor(c, found.Why)
		r.findings = append(r.findings, found)
	}
	r.impact.Notes = append(r.impact.Notes, result.Notes.About(impact.Object(c.Name()))...)
}
