package status

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kstatus "sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"fathom/analysis/finding"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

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
func usual(o *unstructured.Unstructured, cs []condition) Reading {
	cause := strings.ToLower(o.GetKind())
	for _, c := range cs {
		switch {
		case c.status == "True" && slices.Contains(ill, c.kind):
			return c.says(finding.Critical, cause, "It reports "+strings.ToLower(c.kind))
		case c.status == "True" && c.kind == "NotReady":
			return c.says(finding.Critical, cause, "It is not ready")
		}
	}
	if isOff(o) {
		return is(finding.Resting, "suspended")
	}
	for _, kind := range healthy {
		for _, c := range cs {
			if c.kind == kind && c.status == "False" {
				return c.says(finding.Critical, cause, cmp.Or(unlike[kind], "It is not "+strings.ToLower(kind)))
			}
		}
	}
	says := func(said, what string) Reading {
		return (condition{message: mask.Message(said, kinds.MaxMessage)}).says(finding.Critical, cause, what)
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
	if r, err := kstatus.Compute(o); err == nil && r.Status == kstatus.FailedStatus {
		return fault(finding.Finding{Severity: finding.Critical, Cause: cause, Why: withPeriod(mask.Message(r.Message, kinds.MaxMessage))})
	}
	if slices.ContainsFunc(cs, func(c condition) bool { return c.status == "True" && slices.Contains(healthy, c.kind) }) {
		return is(finding.Fine, "")
	}
	return Reading{}
}
