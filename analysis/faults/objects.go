package faults

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"fathom/analysis/finding"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// suspect is an object that is not as it should be. It only counts as a fault after a while, because most objects are not ready at once.
type suspect struct {
	kinds.Meta
	of      kinds.Resource
	row     feed.Row // nil if it has no typed row
	level   finding.Severity
	saw     Reason
	readAt  time.Time
	grace   time.Duration      // how long it may stay like this
	partOf  []kinds.ObjectName // watched objects: if one of them has a fault, it is the same one
	affects []kinds.ObjectName // see [Fault]
}

// reason returns why it is a fault, or nil if it is too early to tell. events are the warnings about the object.
func (s *suspect) reason(events warnings, now time.Time) *Reason {
	f := s.saw
	if now.Sub(f.Since) < s.grace {
		return nil
	}
	var latest *kinds.EventRow
	for _, e := range events {
		if about(e, s) && (latest == nil || e.Last.After(latest.Last)) {
			latest = e
		}
	}
	f.addEvent(latest)
	return &f
}

// condition is an entry of status.conditions.
type condition struct {
	kind, status, reason, message string
	since                         time.Time
}

func conditions(o *unstructured.Unstructured) (all []condition) {
	list := watchers.ObjectsAt(o.Object, "status", "conditions")
	for _, parts := range []string{"parents", "listeners", "ancestors"} { // in the Gateway API: of a route, a gateway and a policy
		for _, part := range watchers.ObjectsAt(o.Object, "status", parts) {
			list = append(list, watchers.ObjectsAt(part, "conditions")...)
		}
	}
	for _, m := range list {
		text := func(key string) string { s, _ := m[key].(string); return s }
		at, _ := time.Parse(time.RFC3339, text("lastTransitionTime"))
		if at.After(time.Now()) { // a controller's wrong clock must not hide a fault
			at = time.Time{}
		}
		all = append(all, condition{text("type"), text("status"), text("reason"), mask.Message(text("message"), kinds.MaxMessage), at})
	}
	return all
}

// says returns a reason with what the condition says about it.
func (c condition) says(cause, what string) *Reason {
	if said := cmp.Or(c.message, c.reason); said != "" {
		return &Reason{Cause: cause, Why: what + ": " + withPeriod(said), Since: c.since}
	}
	return &Reason{Cause: cause, Why: what + ".", Since: c.since, silent: "Its controller"}
}

// suspicion judges an object of a kind that is not watched. Built-in kinds that do not use the usual conditions have rules
// of their own.
func suspicion(o *unstructured.Unstructured, of kinds.Resource) *suspect {
	s := &suspect{Meta: kinds.MetaFrom(o), of: of, level: finding.Critical, grace: patience}
	if gone := o.GetDeletionTimestamp(); gone != nil {
		s.level, s.grace = finding.Info, 2*patience
		s.saw = Reason{Cause: StuckDeletion, Since: gone.Time, Why: "It is being deleted, but a finalizer keeps it: " + strings.Join(o.GetFinalizers(), ", ") + "."}
		s.partOf = []kinds.ObjectName{{Kind: "Namespace", Name: s.Namespace}}
		return s
	}
	judge := usual
	if rule, ok := rules[of.GVR.GroupResource().String()]; ok {
		judge = rule
	}
	f, level := judge(o, conditions(o))
	if f == nil {
		return nil
	}
	s.saw, s.level = *f, level
	s.saw.Since = cmp.Or(f.Since, s.Created)
	if to, ok := refs.ScaleTarget(o); ok {
		s.affects = []kinds.ObjectName{to}
	}
	return s
}

// Object judges an object of a kind that is not watched. It returns nil if nothing is known to be wrong.
func Object(o *unstructured.Unstructured, of kinds.Resource, now time.Time) *Fault {
	s := suspicion(o, of)
	if s == nil {
		return nil
	}
	f := s.reason(nil, now)
	if f == nil {
		return nil
	}
	out := f.fault(s.Meta, of, s.level)
	out.ReadAt = now
	return out
}

// noMetrics is what the API server tells an autoscaler if nobody serves the metrics.
var noMetrics = regexp.MustCompile(`the server (could not find|is currently unable to handle) the .*\((?:get|list) [^ )]*?\.((?:[a-z]+\.)?metrics\.k8s\.io)[ )]`)

// rules are the kinds whose status needs to be known.
var rules = map[string]func(*unstructured.Unstructured, []condition) (*Reason, finding.Severity){
	"persistentvolumeclaims": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		phase := watchers.TextAt(o.Object, "status", "phase")
		class := watchers.TextAt(o.Object, "spec", "storageClassName")
		switch {
		case phase == "Lost":
			return &Reason{Cause: volume, Why: "Its volume no longer exists. The data is lost, unless there is a backup."}, finding.Critical
		case phase == "Pending" && class == "":
			return lacksVolume("It", ": it names no storage class, there is no default one, and no existing volume fits."), finding.Critical
		case phase == "Pending":
			r := lacksVolume("It", " yet.")
			r.silent = "The provisioner of storage class " + class
			if by := o.GetAnnotations()["volume.kubernetes.io/storage-provisioner"]; by != "" {
				r.silent = "Its provisioner, " + by + ","
			}
			return r, finding.Critical
		}
		for _, c := range cs {
			if strings.HasSuffix(c.kind, "ResizeError") && c.status == "True" {
				return c.says(volume, "It cannot be resized"), finding.Warning
			}
		}
		return nil, 0
	},
	"persistentvolumes": func(o *unstructured.Unstructured, _ []condition) (*Reason, finding.Severity) {
		phase := watchers.TextAt(o.Object, "status", "phase")
		said := watchers.TextAt(o.Object, "status", "message")
		if phase != "Failed" {
			return nil, 0
		}
		return &Reason{Cause: volume, Why: "It was released, but could not be reclaimed: " + withPeriod(mask.Message(said, kinds.MaxMessage))}, finding.Info
	},
	"horizontalpodautoscalers.autoscaling": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		for _, c := range cs {
			switch {
			case c.status == "False" && c.kind == "ScalingActive" && c.reason == "ScalingDisabled": // scaled to zero by hand
			case c.status == "False" && (c.kind == "ScalingActive" || c.kind == "AbleToScale"):
				f := c.says("autoscaler", "It does not scale")
				if m := noMetrics.FindStringSubmatch(c.message); m != nil {
					f.Why = "It does not scale, because it gets no metrics: the API " + m[2] + map[bool]string{true: " does not exist", false: " does not answer"}[m[1] == "could not find"] + "."
					if m[2] == "metrics.k8s.io" {
						f.Why += " Usually metrics-server provides it."
					}
				}
				if c.reason == "FailedGetScale" && strings.HasSuffix(c.message, "not found") {
					f.Why = fmt.Sprintf("Its target, %s %s, does not exist.", watchers.TextAt(o.Object, "spec", "scaleTargetRef", "kind"), watchers.TextAt(o.Object, "spec", "scaleTargetRef", "name"))
				}
				return f, finding.Warning
			case c.status == "True" && c.kind == "ScalingLimited" && c.reason == "TooManyReplicas":
				most, _, _ := unstructured.NestedInt64(o.Object, "spec", "maxReplicas")
				return &Reason{Cause: "autoscaler", Why: fmt.Sprintf("It needs more than the %s that it may have.", figure.Plural(int(most), "replica")), Since: c.since}, finding.Info
			}
		}
		return nil, 0
	},
	"cronjobs.batch": func(o *unstructured.Unstructured, _ []condition) (*Reason, finding.Severity) {
		running, _, _ := unstructured.NestedSlice(o.Object, "status", "active")
		suspended, _, _ := unstructured.NestedBool(o.Object, "spec", "suspend")
		if len(running) == 0 || suspended || watchers.TextAt(o.Object, "spec", "concurrencyPolicy") != "Forbid" {
			return nil, 0
		}
		last, _ := time.Parse(time.RFC3339, watchers.TextAt(o.Object, "status", "lastScheduleTime"))
		schedule, err := cron.ParseStandard("TZ=" + cmp.Or(watchers.TextAt(o.Object, "spec", "timeZone"), "UTC") + " " + watchers.TextAt(o.Object, "spec", "schedule"))
		if err != nil || last.IsZero() || schedule.Next(last).IsZero() {
			return nil, 0
		}
		job, _ := running[0].(map[string]any)
		name, _ := job["name"].(string)
		// Since is when the next run is due. As long as that is in the future, no run has been skipped, and it does not count as a fault.
		return &Reason{Cause: "job hangs", Since: schedule.Next(last),
			Why: "It starts no new jobs, because " + name + " has not ended, and only one may run at a time (concurrencyPolicy Forbid)."}, finding.Warning
	},
	"poddisruptionbudgets.policy": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		status := func(field string) int64 { n, _, _ := unstructured.NestedInt64(o.Object, "status", field); return n }
		for _, c := range cs {
			switch {
			case c.kind != "DisruptionAllowed" || c.status != "False":
			case c.reason == "SyncFailed":
				return c.says("drain blocked", "No pod can be evicted, because it cannot be evaluated"), finding.Info
			case status("expectedPods") > 0 && status("desiredHealthy") >= status("expectedPods"):
				return &Reason{Cause: "drain blocked", Since: c.since, Why: fmt.Sprintf(
					"It never lets a pod be evicted, because %s must stay healthy. A drain will hang.", allOf(status("expectedPods")))}, finding.Info
			}
		}
		return nil, 0
	},
	// A rollout that waits for somebody is not healthy by its conditions.
	"rollouts.argoproj.io": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		if phase := watchers.TextAt(o.Object, "status", "phase"); phase != "" && phase != "Degraded" {
			return nil, 0
		}
		return usual(o, cs)
	},
	// The conditions of an Argo CD application have no status: they are there while they are true.
	"applications.argoproj.io": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		if f, level := usual(o, cs); f != nil {
			return f, level
		}
		for _, c := range cs {
			if strings.HasSuffix(c.kind, "Error") {
				return c.says("application", "It cannot be synced"), finding.Warning
			}
		}
		return nil, 0
	},
	"certificates.cert-manager.io": func(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		if f, level := usual(o, cs); f != nil {
			return f, level
		}
		at := func(field string) time.Time {
			s := watchers.TextAt(o.Object, "status", field)
			t, _ := time.Parse(time.RFC3339, s)
			return t
		}
		due, end := at("renewalTime"), at("notAfter")
		if due.IsZero() || end.IsZero() {
			return nil, 0
		}
		// Renewing takes a while. It only counts as a fault once Since has passed.
		return &Reason{Cause: "certificate", Since: due.Add(time.Hour), Why: "It should have been renewed, and expires on " + end.UTC().Format("2006-01-02 15:04") + " UTC."}, finding.Warning
	},
	"certificatesigningrequests.certificates.k8s.io": func(_ *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
		for _, c := range cs {
			if c.kind == "Failed" || c.kind == "Denied" {
				return c.says("certificate", "It was "+strings.ToLower(c.kind)), finding.Info
			}
		}
		if len(cs) == 0 {
			return &Reason{Cause: "certificate", Why: "Nobody has approved it yet."}, finding.Info
		}
		return nil, 0
	},
}

func allOf(pods int64) string {
	if pods == 1 {
		return "its only pod"
	}
	return fmt.Sprintf("all %d", pods)
}

// healthy are conditions that are true if all is well, and ill those that are true if it is not.
var (
	healthy = []string{"Ready", "Available", "Healthy", "Synced", "Established", "Accepted", "Programmed", "ResolvedRefs", "Succeeded", "Reconciled", "Valid"}
	ill     = []string{"Stalled", "Degraded", "Failed", "Failure", "Error"}
	phases  = []string{"Failed", "PartiallyFailed", "Error", "Degraded", "Unhealthy", "Missing", "FailedValidation", "red",
		"CreateFailed", "UpdateFailed", "SyncFailed", "SUBMISSION_FAILED", "CrashLoopBackOff", "ImagePullBackOff", "ErrImagePull", "ErrorUnschedulable", "ErrorPvcNotFound", "DataVolumeError"}
	// states are where controllers keep such a word in the status, and the text that explains it. The last four are those of Spark, Flink,
	// Zalando's PostgreSQL and KubeVirt.
	states = []struct{ name, word, message string }{
		{"phase", "phase", "message"}, {"state", "state", "message"}, {"health", "health", "message"},
		{"phase", "phase.status", "phase.message"}, {"state", "state.status", "state.message"}, {"health", "health.status", "health.message"},
		{"state", "applicationState.state", "applicationState.errorMessage"}, {"state", "lifecycleState", "error"}, {"status", "PostgresClusterStatus", "message"},
		{"status", "printableStatus", "message"},
	}
	// unlike are conditions whose names do not fit into "It is not …".
	unlike = map[string]string{"ResolvedRefs": "It refers to something that cannot be used", "Programmed": "It has not taken effect", "Synced": "It is not in sync"}
)

// isOff reports whether an object is not meant to run, such as a virtual machine that somebody has stopped.
func isOff(o *unstructured.Unstructured) bool {
	spec, _ := o.Object["spec"].(map[string]any)
	return spec["suspend"] == true || spec["paused"] == true || spec["running"] == false || spec["runStrategy"] == "Halted" || spec["replicas"] == int64(0)
}

// usual judges an object by the conventions for conditions. An object without conditions, or whose conditions are unknown, is not a fault: nobody
// has said anything about it.
func usual(o *unstructured.Unstructured, cs []condition) (*Reason, finding.Severity) {
	cause := strings.ToLower(o.GetKind())
	for _, c := range cs {
		switch {
		case c.status == "True" && slices.Contains(ill, c.kind):
			return c.says(cause, "It reports "+strings.ToLower(c.kind)), finding.Critical
		case c.status == "True" && c.kind == "NotReady":
			return c.says(cause, "It is not ready"), finding.Critical
		}
	}
	if isOff(o) {
		return nil, 0
	}
	for _, kind := range healthy {
		for _, c := range cs {
			if c.kind == kind && c.status == "False" {
				return c.says(cause, cmp.Or(unlike[kind], "It is not "+strings.ToLower(kind))), finding.Critical
			}
		}
	}
	says := func(said, what string) (*Reason, finding.Severity) {
		return (condition{message: mask.Message(said, kinds.MaxMessage)}).says(cause, what), finding.Critical
	}
	inStatus := func(path string) string { return watchers.TextAt(o.Object, strings.Split("status."+path, ".")...) }
	for _, s := range states {
		word := inStatus(s.word)
		if slices.ContainsFunc(phases, func(bad string) bool { return strings.EqualFold(bad, word) }) {
			return says(cmp.Or(inStatus(s.message), inStatus("message")), "Its "+s.name+" is "+word)
		}
	}
	if said := watchers.TextAt(o.Object, "status", "error", "message"); said != "" {
		return says(said, "It reports an error")
	}
	if r, err := status.Compute(o); err == nil && r.Status == status.FailedStatus {
		return &Reason{Cause: cause, Why: sentence(mask.Message(r.Message, kinds.MaxMessage))}, finding.Critical
	}
	return nil, 0
}
