package engine

import (
	"slices"
	"strings"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/analysis/needs"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// scanOf returns the name of the scan that has the template of a workload.
func scanOf(id kinds.ObjectName) string { return strings.ToLower(id.Kind) + "s." + id.Group }

// reportOn returns nil if nothing is known against a template, or its workload has since been replaced or scaled to 0.
func (v *Verdicts) reportOn(id kinds.ObjectName) *rules.TemplateReport {
	report := v.scanned[scanOf(id)].Found.Reports[id]
	if report == nil || id.Kind == rules.CronJobResource.Kind {
		return report
	}

	if w, ok := v.judge.Owners[id].(*kinds.WorkloadRow); !ok || w.ID() != report.ID() || w.Desired == 0 {
		return nil
	}

	return report
}

// latentFault judges a workload or CronJob by its template alone. It returns nil if there is no fault.
func (v *Verdicts) latentFault(id kinds.ObjectName) *rules.Fault {
	report := v.reportOn(id)
	if report == nil || v.byID[report.ID()].Health.IsFault() {
		return nil
	}

	readAt := v.scanned[scanOf(id)].Found.At
	w, isWorkload := v.judge.Owners[id].(*kinds.WorkloadRow)
	settled := rules.Earlier(v.Now, readAt).Sub(report.Created) >= rules.Patience // an installation creates its objects in any order

	var why rules.Reason
	level := finding.Warning

	switch refused := v.refusedJob(id, report); {
	case len(report.Unmet) > 0 && (settled || isWorkload && w.Ready > 0):
		why = workloadrules.CannotStart(report.Unmet).And(workloadrules.QuotaOf(report.Unmet))
	case refused != nil:
		why = *refused
	case len(report.Addresses) > 0 && settled:
		why = workloadrules.LeadsNowhere(report.Addresses)
		level = finding.Info // the program may not use the variable
	case report.Blocked != nil && settled:
		why, level = *report.Blocked, finding.Info
	default:
		return nil
	}

	f := why.Fault(report.Meta, rules.CronJobResource, level)
	if isWorkload {
		f = rules.FaultOfRow(w, rules.WorkloadsByKind[w.Kind], level, &why)
	}
	f.ReadAt = v.scanned[scanOf(id)].At

	return f
}

// refusedJob says why a CronJob's latest Job was not created.
func (v *Verdicts) refusedJob(id kinds.ObjectName, cronJob feed.Row) *rules.Reason {
	series, isRefused := v.judge.SeriesAbout(id, cronJob, "FailedCreate")
	if id.Kind != rules.CronJobResource.Kind || !isRefused || rules.IsGap(v.judge.Missing(id.Namespace, kinds.Jobs())) {
		return nil
	}

	event := series.Latest
	for job := range v.judge.Runs[id] {
		if !job.Created.Before(event.Last) {
			return nil
		}
	}

	_, said, exceeded := strings.Cut(event.Message, "exceeded quota: ")
	if !exceeded && series.IsCurrent(v.Now) {
		return &rules.Reason{Cause: "job refused", Since: series.First, Why: "The next Job cannot be created: " + rules.WithPeriod(event.Message)}
	}
	if !exceeded {
		return nil
	}

	quota, numbers, _ := strings.Cut(said, ", ")
	return &rules.Reason{Cause: "quota", Since: series.First, Culprit: rules.CoreObject("ResourceQuota", id.Namespace, quota),
		Why: "ResourceQuota " + quota + " is blocking the next Job (" + numbers + ")."}
}

// latentFaults returns the faults of the templates that are no part of the other faults.
func (v *Verdicts) latentFaults(others []*rules.Fault) (found []*rules.Fault) {
	told := map[kinds.ObjectName]bool{}
	for _, f := range others {
		told[templateOwner(f)] = true
	}

	for _, resource := range rules.WithTemplates {
		for id := range v.scanned[resource].Found.Reports {
			if f := v.latentFault(id); f != nil && !told[id] {
				found = append(found, f)
			}
		}
	}

	return found
}

func templateOwner(f *rules.Fault) kinds.ObjectName {
	if job, ok := f.Row.(*kinds.JobRow); ok && job.Owner.Kind == rules.CronJobResource.Kind {
		return job.Owner
	}

	return f.Of.NameOf(f)
}

// withTemplate adds to the fault of a workload what is wrong with its template.
func (v *Verdicts) withTemplate(f *rules.Fault) *rules.Fault {
	report := v.reportOn(templateOwner(f))
	if report == nil {
		return f
	}

	id := f.ObjectName()
	last := v.judge.restated[id]
	if last == nil || last.fault != f || last.report != report {
		last = &restatement{fault: f, report: report, result: restate(f, report)}
	}
	if slices.Contains(v.judge.found[id], f) { // it is dropped when that subject is judged again
		v.judge.restated[id] = last
	}

	return last.result
}

// restatement is a stored fault with its template's problems. The list of all faults is put together after every change,
// and most of them are then the same as before.
type restatement struct {
	fault, result *rules.Fault
	report        *rules.TemplateReport
}

func restate(f *rules.Fault, report *rules.TemplateReport) *rules.Fault {
	why, level := f.Reason, f.Severity
	untold := func(problems []needs.Problem) []needs.Problem {
		return slices.DeleteFunc(slices.Clone(problems), func(p needs.Problem) bool { return f.Names(p.Object) })
	}

	if unmet := untold(report.Unmet); len(unmet) > 0 {
		why, level = why.And(workloadrules.CannotStart(unmet)).ApartFromNode(), max(level, finding.Warning)
	}
	why = why.And(workloadrules.QuotaOf(report.Unmet))

	if f.MayBeVictim() {
		why = why.And(report.Suspects)
	}
	if report.Blocked != nil && f.MayBeVictim() {
		why = why.And(*report.Blocked)
	}
	if secrets := untold(report.PullSecrets); len(secrets) > 0 && f.Cause == rules.ImagePullCause {
		why = why.And(rules.Reason{Why: needs.Describe(secrets), Culprit: secrets[0].Object})
	}

	if len(why.Further) == len(f.Reason.Further) {
		return f
	}

	return f.Restated(why, level)
}

// unlessUnchecked withdraws the pass of a workload whose template could not be checked. Only a failed read does:
// the role view and most dumps lack Secrets, and the pods still prove that the workload runs.
func (v *Verdicts) unlessUnchecked(verdict finding.Verdict, id kinds.ObjectName) finding.Verdict {
	if verdict.Health != finding.Fine {
		return verdict
	}

	if gap := v.scanGaps[scanOf(id)]; gap.Level == coverage.Failed {
		return rules.UnknownWithout(gap)
	}
	if report := v.reportOn(id); report != nil && report.Gap.Level == coverage.Failed {
		return rules.UnlessMissing(verdict, report.Gap)
	}

	return verdict
}
