package faults

import (
	"context"
	"slices"
	"strings"

	"fathom/analysis/needs"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// MissingReference is the cause of a workload whose pods may run, but whose next pod cannot start.
const MissingReference = "missing reference"

const wrongAddressCause = "wrong address"

// WithTemplates are the resources whose pod templates are checked. Their rows do not have these, so they are scanned.
var WithTemplates = []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch"}

var cronJobResource = kinds.ResourceOf(kinds.CronJobs())

// templateRule finds what running pods do not show: objects that the next pod lacks, and addresses that lead nowhere.
var templateRule = rule{judges: WithTemplates, start: startTemplates}

// templateReport is what is wrong with a template.
type templateReport struct {
	*needs.Report
	blocked *Reason // a connection; may be nil
	// suspects are the addresses that may explain a failure. Each pass adds them to the workload's fault, so they are worded once.
	suspects Reason
}

func newTemplateReport(report *needs.Report, blocked *Reason) *templateReport {
	t := &templateReport{Report: report, blocked: blocked}
	if addresses := slices.Concat(report.Addresses, report.Doubtful); len(addresses) > 0 {
		t.suspects = leadsNowhere(addresses)
	}

	return t
}

func startTemplates(s *sweep, of kinds.Resource) pass {
	var templates needs.Templates

	return pass{takeAny: templates.Add, finish: func(ctx context.Context, k *Scanned) {
		reports := needs.Check(ctx, s.Hub, templates)
		blocked := s.findBlockedCalls(ctx, reports)
		k.reports = map[kinds.ObjectName]*templateReport{}

		for _, report := range reports {
			if !report.Clean() || blocked[report] != nil || of.GVR == kinds.CronJobs() { // which the judge does not watch; see refusedJob
				k.reports[of.NameOf(report)] = newTemplateReport(report, blocked[report])
			}
		}
	}}
}

// rescanEdited makes a kind due when a workload with a latent fault has been edited, which may have fixed it.
func (s *sweep) rescanEdited() {
	for _, result := range s.Results() {
		generations := map[string]int64{}
		for _, report := range result.Found.reports {
			if len(report.Unmet)+len(report.Addresses) > 0 || report.blocked != nil {
				generations[report.ID()] = report.Generation
			}
		}
		if len(generations) == 0 {
			continue
		}

		rows, _ := s.Hub.Watched(result.Resource.GVR(), s.Namespace)
		for _, row := range rows {
			checked, faulty := generations[row.ID()]
			if w, ok := row.(*kinds.WorkloadRow); ok && faulty && w.Generation > checked {
				s.Changed(result.Resource.GVR().GroupResource())
			}
		}
	}
}

// scanOf returns the name of the scan that has the template of a workload.
func scanOf(id kinds.ObjectName) string { return strings.ToLower(id.Kind) + "s." + id.Group }

// reportOn returns nil if nothing is known against a template, or its workload has since been replaced or scaled to 0.
func (v *Verdicts) reportOn(id kinds.ObjectName) *templateReport {
	report := v.scanned[scanOf(id)].Found.reports[id]
	if report == nil || id.Kind == cronJobResource.Kind {
		return report
	}

	if w, ok := v.judge.owners[id].(*kinds.WorkloadRow); !ok || w.ID() != report.ID() || w.Desired == 0 {
		return nil
	}

	return report
}

// latentFault judges a workload or CronJob by its template alone. It returns nil if there is no fault.
func (v *Verdicts) latentFault(id kinds.ObjectName) *Fault {
	report := v.reportOn(id)
	if report == nil || v.byID[report.ID()].Health.IsFault() {
		return nil
	}

	readAt := v.scanned[scanOf(id)].At
	w, isWorkload := v.judge.owners[id].(*kinds.WorkloadRow)
	settled := earlier(v.now, readAt).Sub(report.Created) >= patience // an installation creates its objects in any order

	var why Reason
	level := finding.Warning

	switch refused := v.refusedJob(id, report); {
	case len(report.Unmet) > 0 && (settled || isWorkload && w.Ready > 0):
		why = cannotStart(report.Unmet).and(quotaOf(report.Unmet))
	case refused != nil:
		why = *refused
	case len(report.Addresses) > 0 && settled:
		why = leadsNowhere(report.Addresses)
		level = finding.Info // the program may not use the variable
	case report.blocked != nil && settled:
		why, level = *report.blocked, finding.Info
	default:
		return nil
	}

	f := why.fault(report.Meta, cronJobResource, level)
	if isWorkload {
		f = v.judge.fault(w, workloadResources[w.Kind], level, &why)
	}
	f.ReadAt = readAt

	return f
}

// refusedJob says why a CronJob's latest Job was not created.
func (v *Verdicts) refusedJob(id kinds.ObjectName, cronJob feed.Row) *Reason {
	event := v.judge.events[id]["FailedCreate"]
	if id.Kind != cronJobResource.Kind || event == nil || !about(event, cronJob) || isGap(v.judge.missing(id.Namespace, kinds.Jobs())) {
		return nil
	}

	for job := range v.judge.runs[id] {
		if !job.Created.Before(event.Last) {
			return nil
		}
	}

	_, said, exceeded := strings.Cut(event.Message, "exceeded quota: ")
	if !exceeded && isCurrentWarning(event, v.now) {
		return &Reason{Cause: "job refused", Since: event.First, Why: "The next Job cannot be created: " + withPeriod(event.Message)}
	}
	if !exceeded {
		return nil
	}

	quota, numbers, _ := strings.Cut(said, ", ")
	return &Reason{Cause: "quota", Since: event.First, Culprit: coreObject("ResourceQuota", id.Namespace, quota),
		Why: "ResourceQuota " + quota + " is blocking the next Job (" + numbers + ")."}
}

// latentFaults returns the faults of the templates that are no part of the other faults.
func (v *Verdicts) latentFaults(others []*Fault) (found []*Fault) {
	told := map[kinds.ObjectName]bool{}
	for _, f := range others {
		told[templateOwner(f)] = true
	}

	for _, resource := range WithTemplates {
		for id := range v.scanned[resource].Found.reports {
			if f := v.latentFault(id); f != nil && !told[id] {
				found = append(found, f)
			}
		}
	}

	return found
}

func templateOwner(f *Fault) kinds.ObjectName {
	if job, ok := f.Row.(*kinds.JobRow); ok && job.Owner.Kind == cronJobResource.Kind {
		return job.Owner
	}

	return f.Of.NameOf(f)
}

// connectionSymptoms are the causes that an unreachable dependency can be behind.
var connectionSymptoms = []string{"crash loop", "failed", "job failed", "init container", "not ready", "probe", "readiness probe", "liveness probe", "startup probe"}

// withTemplate adds to the fault of a workload what is wrong with its template.
func (v *Verdicts) withTemplate(f *Fault) *Fault {
	report := v.reportOn(templateOwner(f))
	if report == nil {
		return f
	}

	why, level := f.reason, f.Severity
	untold := func(problems []needs.Problem) []needs.Problem {
		return slices.DeleteFunc(slices.Clone(problems), func(p needs.Problem) bool { return f.Names(p.Object) })
	}

	if unmet := untold(report.Unmet); len(unmet) > 0 {
		why, level = why.and(cannotStart(unmet)).apartFromNode(), max(level, finding.Warning)
	}
	why = why.and(quotaOf(report.Unmet))

	if f.MayBeVictim() {
		why = why.and(report.suspects)
	}
	if report.blocked != nil && f.MayBeVictim() {
		why = why.and(*report.blocked)
	}
	if secrets := untold(report.PullSecrets); len(secrets) > 0 && f.Cause == imagePullCause {
		why = why.and(Reason{Why: needs.Describe(secrets), Culprit: secrets[0].Object})
	}

	if len(why.further) == len(f.reason.further) {
		return f
	}

	return f.restated(why, level)
}

// unlessUnchecked withdraws the pass of a workload whose template could not be checked. Only a failed read does:
// the role view and most dumps lack Secrets, and the pods still prove that the workload runs.
func (v *Verdicts) unlessUnchecked(verdict finding.Verdict, id kinds.ObjectName) finding.Verdict {
	if verdict.Health != finding.Fine {
		return verdict
	}

	if gap := v.scanGaps[scanOf(id)]; gap.Level == coverage.Failed {
		return unknownWithout(gap)
	}
	if report := v.reportOn(id); report != nil && report.Gap.Level == coverage.Failed {
		return unlessMissing(verdict, report.Gap)
	}

	return verdict
}

func cannotStart(unmet []needs.Problem) Reason {
	return Reason{Cause: MissingReference, Short: unmet[0].Short, Why: "New pods cannot start: " + needs.Describe(unmet), Culprit: unmet[0].Object}
}

func leadsNowhere(addresses []needs.Problem) Reason {
	why := Reason{Cause: wrongAddressCause, Short: addresses[0].Short, Why: sentence(needs.Describe(addresses)), Culprit: addresses[0].Object}
	return why.and(quotaOf(addresses))
}

// quotaOf returns the zero reason unless a ResourceQuota prevents creating what is missing.
func quotaOf(problems []needs.Problem) Reason {
	for _, p := range problems {
		if p.Quota != "" {
			return Reason{Why: p.Quota}
		}
	}

	return Reason{}
}
