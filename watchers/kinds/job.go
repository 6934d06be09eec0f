package kinds

import (
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
)

var (
	jobKind = declare(Kind{
		Resource: Resource{GVR: batchv1.SchemeGroupVersion.WithResource("jobs"), Kind: "Job", Namespaced: true},
	}, (*Projector).job)
	cronJobKind = declare(Kind{
		Resource: Resource{GVR: batchv1.SchemeGroupVersion.WithResource("cronjobs"), Kind: "CronJob", Namespaced: true},
	}, (*Projector).cronJob)
)

// Jobs returns the resource of JobRow.
func Jobs() schema.GroupVersionResource { return jobKind.GVR }

// CronJobs returns the resource of CronJobRow.
func CronJobs() schema.GroupVersionResource { return cronJobKind.GVR }

// JobRow is a job.
type JobRow struct {
	Meta
	Judged
	Status      string // Running, Complete, Failed, Suspended, ... as kubectl prints it
	Completions int32  // how many should complete; -1 if any one is enough (a work queue)
	Parallelism int32
	Succeeded   int32
	Active      int32
	Failed      int32
	Started     time.Time
	Finished    time.Time     // time of completion or failure; zero while the job runs
	TTL         time.Duration // ttlSecondsAfterFinished; -1 if the job is kept
	Owner       ObjectName
	Selector    string
	Problem     string // the message of the Failed condition

	DeadlineSeconds int64 // activeDeadlineSeconds; 0 if there is none
}

func (p *Projector) job(o *batchv1.Job) *JobRow {
	spec, s := &o.Spec, &o.Status
	r := &JobRow{
		Meta: p.Meta(&o.ObjectMeta), Completions: ptr.Deref(spec.Completions, -1), Parallelism: ptr.Deref(spec.Parallelism, 1),
		Succeeded: s.Succeeded, Active: s.Active, Failed: s.Failed, TTL: -1, Owner: p.controller(&o.ObjectMeta),
		Started: ptr.Deref(s.StartTime, metav1.Time{}).Time, Finished: ptr.Deref(s.CompletionTime, metav1.Time{}).Time,
		Selector: p.selector(spec.Selector), DeadlineSeconds: ptr.Deref(spec.ActiveDeadlineSeconds, 0),
	}
	if spec.TTLSecondsAfterFinished != nil {
		r.TTL = time.Duration(*spec.TTLSecondsAfterFinished) * time.Second
	}
	cond := func(t batchv1.JobConditionType) bool {
		for i := range s.Conditions {
			if c := &s.Conditions[i]; c.Type == t && c.Status == corev1.ConditionTrue {
				if t == batchv1.JobFailed {
					r.Problem = quoted(c.Message, o)
					r.Finished = c.LastTransitionTime.Time
				}
				return true
			}
		}
		return false
	}
	switch { // checked in the same order as for kubectl's column
	case cond(batchv1.JobComplete):
		r.Status = "Complete"
	case cond(batchv1.JobFailed):
		r.Status = "Failed"
	case o.DeletionTimestamp != nil:
		r.Status = "Terminating"
	case cond(batchv1.JobSuspended):
		r.Status = "Suspended"
	case cond(batchv1.JobFailureTarget):
		r.Status = "FailureTarget"
	case cond(batchv1.JobSuccessCriteriaMet):
		r.Status = "SuccessCriteriaMet"
	default:
		r.Status = "Running"
	}
	return r
}

// CronJobRow is a cron job.
type CronJobRow struct {
	Meta
	Judged
	Schedule    string
	TimeZone    string
	Suspended   bool
	Active      int32
	LastRun     time.Time
	LastSuccess time.Time
	Images      Names
}

func (p *Projector) cronJob(o *batchv1.CronJob) *CronJobRow {
	return &CronJobRow{
		Meta: p.Meta(&o.ObjectMeta), Schedule: p.share(o.Spec.Schedule), TimeZone: p.share(ptr.Deref(o.Spec.TimeZone, "")),
		Suspended: ptr.Deref(o.Spec.Suspend, false), Active: int32(len(o.Status.Active)),
		LastRun:     ptr.Deref(o.Status.LastScheduleTime, metav1.Time{}).Time,
		LastSuccess: ptr.Deref(o.Status.LastSuccessfulTime, metav1.Time{}).Time,
		Images:      p.images(o.Spec.JobTemplate.Spec.Template.Spec.Containers),
	}
}
