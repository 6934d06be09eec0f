package faults

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// job judges a job. One that has succeeded is no fault, even if some of its pods failed.
func (j *Judge) job(id kinds.ObjectName, job *kinds.JobRow, now time.Time) *Fault {
	if health := j.jobHealth(job).Health; health == finding.Resting || health == finding.Unknown || job.Status == "Terminating" {
		return nil
	}
	pods := j.podsOf(id)
	because := func(g group, why Reason, level finding.Severity) *Fault {
		f := j.fault(job, jobResource, level, &why)
		f.Pod, f.PodRow = g.pods[0].Name, g.pods[0]
		return f
	}
	failures := figure.Plural(int(max(job.Failed, 1)), "failed pod")
	if job.Status == "Failed" {
		if strings.Contains(job.Problem, "deadline") {
			why := fmt.Sprintf("DeadlineExceeded: the Job ran longer than activeDeadlineSeconds (%d).", job.DeadlineSeconds)
			short := fmt.Sprintf("activeDeadlineSeconds %d exceeded", job.DeadlineSeconds)
			return j.fault(job, jobResource, finding.Critical, &Reason{Cause: "job failed", Short: short, Why: why, Since: job.Finished})
		}
		if groups := append(j.failed(pods, time.Time{}, now), j.faulty(pods, now)...); len(groups) > 0 {
			why := groups[0].and(Reason{Why: "The Job stopped retrying after " + failures + "."})
			why.Since = job.Finished
			return because(groups[0], why, finding.Critical)
		}
		return j.fault(job, jobResource, finding.Critical, &Reason{Cause: "job failed", Why: cmp.Or(sentence(job.Problem), "The Job failed."), Since: job.Finished})
	}
	if groups := j.faulty(pods, now); len(groups) > 0 {
		return because(groups[0], *groups[0].Reason, partialIf(job.Active > int32(len(groups[0].pods))))
	}
	if groups := j.failed(pods, now.Add(-kinds.CrashLoop), now); len(groups) > 0 && job.Failed > 0 { // it waits six minutes at most
		why := groups[0].and(Reason{Why: "The Job is retrying after " + failures + "."})
		return because(groups[0], why, finding.Warning)
	}
	if e := j.notCreated(id, job); e != nil && job.Active == 0 {
		f := refusal(job.Namespace, e.Message)
		f.Since = e.First
		return j.fault(job, jobResource, finding.Critical, f)
	}
	return nil
}

// jobHealth returns the verdict on a job that has no fault.
func (j *Judge) jobHealth(job *kinds.JobRow) finding.Verdict {
	if j.lacksStatus(job) {
		return statusNotSaved
	}

	switch job.Status {
	case "Complete", "SuccessCriteriaMet":
		return finding.Is(finding.Resting, "completed")
	case "Suspended":
		return finding.Is(finding.Resting, "suspended")
	case "Running":
		return finding.Is(finding.Fine, "")
	case "Failed":
		for later := range j.runs[job.Owner] { // only the latest result of a cron job counts
			if later.Created.After(job.Created) && (later.Status == "Complete" || later.Status == "Failed") {
				return finding.Is(finding.Resting, "superseded")
			}
		}

		if gap := j.missing(job.Namespace, kinds.Jobs()); isGap(gap) && job.Owner.Kind == "CronJob" {
			return unknownWithout(gap)
		}
	}
	return finding.Is(finding.Progressing, strings.ToLower(job.Status))
}

// cronJob returns the fault of the newest run of a cron job that has one, or nil.
func (j *Judge) cronJob(id kinds.ObjectName, now time.Time) (found *Fault) {
	for run := range j.runs[id] {
		if f := j.job(ownerID(run), run, now); f != nil && (found == nil || f.Created.After(found.Created)) {
			found = f
		}
	}
	return found
}
