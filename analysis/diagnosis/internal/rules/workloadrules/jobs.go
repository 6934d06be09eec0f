package workloadrules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// JobRule judges a Job by its pods, and by the later runs of its CronJob.
var JobRule = rules.Rule{
	Judges:  []string{"jobs.batch"},
	Inputs:  WorkloadInputs,
	ReadFor: readForJob,
	OnRow: rules.ForRows(func(j *rules.Index, job *kinds.JobRow, clock *rules.Clock) *rules.Fault {
		id := rules.JobResource.NameOf(job)
		notePodsOf(j, id, patience{}, clock)

		return jobFault(j, id, job, clock.Now).Involving(rules.PodAndNodeNames(j.PodsOf(id)))
	}),
}

// CronJobRule declares what the verdicts on a CronJob's Jobs need; see [CronJobFault].
var CronJobRule = rules.Rule{Judges: []string{"cronjobs.batch"}, ReadFor: readForCronJob, Inputs: rules.Inputs{
	Watches:   append(slices.Clone(WorkloadInputs.Watches), kinds.Jobs()),
	Scans:     WorkloadInputs.Scans,
	DecidedBy: WorkloadInputs.DecidedBy,
}}

// jobFault judges a job. One that has succeeded is no fault, even if some of its pods failed.
func jobFault(j *rules.Index, id kinds.ObjectName, job *kinds.JobRow, now time.Time) *rules.Fault {
	if health := JobHealth(j, job).Health; health == finding.Resting || health == finding.Unknown || job.Status == "Terminating" {
		return nil
	}
	pods := j.PodsOf(id)
	because := func(g group, why rules.Reason, level finding.Severity) *rules.Fault {
		f := rules.FaultOfRow(job, rules.JobResource, level, &why)
		f.Pod, f.PodRow = g.pods[0].Name, g.pods[0]
		return f
	}
	failures := figure.Plural(int(max(job.Failed, 1)), "failed pod")
	if job.Status == "Failed" {
		if strings.Contains(job.Problem, "deadline") {
			why := fmt.Sprintf("DeadlineExceeded: the Job ran longer than activeDeadlineSeconds (%d).", job.DeadlineSeconds)
			short := fmt.Sprintf("activeDeadlineSeconds %d exceeded", job.DeadlineSeconds)
			return rules.FaultOfRow(job, rules.JobResource, finding.Critical, &rules.Reason{Cause: "job failed", Short: short, Why: why, Since: job.Finished})
		}
		if groups := append(failedGroups(j, pods, time.Time{}, now), faultyGroups(j, pods, patience{}, now)...); len(groups) > 0 {
			why := groups[0].And(rules.Reason{Why: "The Job stopped retrying after " + failures + "."})
			why.Since = job.Finished
			return because(groups[0], why, finding.Critical)
		}
		return rules.FaultOfRow(job, rules.JobResource, finding.Critical, &rules.Reason{Cause: "job failed", Why: cmp.Or(rules.Sentence(job.Problem), "The Job failed."), Since: job.Finished})
	}
	if groups := faultyGroups(j, pods, patience{}, now); len(groups) > 0 {
		return because(groups[0], *groups[0].Reason, rules.PartialIf(job.Active > int32(len(groups[0].pods))))
	}
	if groups := failedGroups(j, pods, now.Add(-kinds.CrashLoop), now); len(groups) > 0 && job.Failed > 0 { // it waits six minutes at most
		why := groups[0].And(rules.Reason{Why: "The Job is retrying after " + failures + "."})
		return because(groups[0], why, finding.Warning)
	}
	if series, ok := notCreated(j, id, job); ok && job.Active == 0 {
		f := refusal(job.Namespace, series.Latest.Message)
		f.Since = series.First
		return rules.FaultOfRow(job, rules.JobResource, finding.Critical, f)
	}
	return nil
}

// JobHealth returns the verdict on a job that has no fault.
func JobHealth(j *rules.Index, job *kinds.JobRow) finding.Verdict {
	if j.LacksStatus(job) {
		return rules.StatusNotSaved
	}

	switch job.Status {
	case "Complete", "SuccessCriteriaMet":
		return finding.Is(finding.Resting, "completed")
	case "Suspended":
		return finding.Is(finding.Resting, "suspended")
	case "Running":
		return finding.Is(finding.Fine, "")
	case "Failed":
		for later := range j.Runs[job.Owner] { // only the latest result of a cron job counts
			if later.Created.After(job.Created) && (later.Status == "Complete" || later.Status == "Failed") {
				return finding.Is(finding.Resting, "superseded")
			}
		}

		if gap := j.Missing(job.Namespace, kinds.Jobs()); rules.IsGap(gap) && job.Owner.Kind == "CronJob" {
			return rules.UnknownWithout(gap)
		}
	}
	return finding.Is(finding.Progressing, strings.ToLower(job.Status))
}

// CronJobFault returns the fault of the newest run of a cron job that has one, or nil.
func CronJobFault(j *rules.Index, id kinds.ObjectName, now time.Time) (found *rules.Fault) {
	for run := range j.Runs[id] {
		if f := jobFault(j, rules.OwnerID(run), run, now); f != nil && (found == nil || f.Created.After(found.Created)) {
			found = f
		}
	}
	return found
}
