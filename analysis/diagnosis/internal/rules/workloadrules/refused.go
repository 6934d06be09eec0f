package workloadrules

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// refusedPods is why the API server does not accept new pods of a workload, such as an exceeded quota. A Deployment repeats what its ReplicaSet
// was told; the other workloads only say it in events.
func refusedPods(j *rules.Index, id kinds.ObjectName, w *kinds.WorkloadRow) *rules.Reason {
	said := w.Problem
	var since time.Time
	told, isTold := notCreated(j, id, w)
	if isTold {
		said, since = told.Latest.Message, told.First
	}
	i := strings.Index(said, "forbidden: ")
	if i < 0 && !strings.Contains(said, "denied the request") && !strings.Contains(said, "failed calling webhook") {
		if !isTold {
			return nil
		}
		return &rules.Reason{Cause: "pods refused", Why: "New pods cannot be created: " + rules.WithPeriod(said), Since: since}
	}
	f := refusal(w.Namespace, said)
	f.Since = since
	if !isTold && w.Kind == "Deployment" {
		f.Since = refusedSince(j, w)
	}
	return f
}

// notCreated returns the events that new pods of a workload are not accepted, unless one was created since, or they are about an earlier workload
// of the same name.
func notCreated(j *rules.Index, id kinds.ObjectName, owner feed.Row) (rules.Series, bool) {
	series, ok := j.SeriesAbout(id, owner, "FailedCreate")
	if !ok {
		return series, false
	}
	for _, p := range j.PodsOf(id) {
		if p.Created.After(series.Latest.Last) {
			return series, false
		}
	}
	return series, true
}

// refusedSince returns since when a ReplicaSet of a Deployment cannot create pods, or zero.
func refusedSince(j *rules.Index, w *kinds.WorkloadRow) (since time.Time) {
	for id, r := range j.Owners {
		if set, ok := r.(*kinds.WorkloadRow); ok && set.Owner == w.ObjectName() {
			if series, ok := notCreated(j, id, set); ok {
				since = rules.Earlier(since, series.First)
			}
		}
	}
	return since
}

var quotaUse = regexp.MustCompile(`used: ([^=, ]+)=([^, ]+), limited: [^=, ]+=([^, ]+)$`) // if only one resource is short

var deadWebhook = regexp.MustCompile(`failed calling webhook "([^"]+)": (?:failed to call webhook: )?(?:Post "[^"]*": )?(.+)`)

// refusers find the object in the API server's message that has refused a pod, or that the pod lacks.
var refusers = []struct {
	pattern    *regexp.Regexp
	kind       string
	namespaced bool
	short      string
}{
	{regexp.MustCompile(`exceeded quota: ([\w.-]+)`), "ResourceQuota", true, "ResourceQuota %s exceeded"},
	{regexp.MustCompile(`failed quota: ([\w.-]+)`), "ResourceQuota", true, "ResourceQuota %s requires resources"},
	{regexp.MustCompile(`looking up service account [\w-]+/([\w.-]+)`), "ServiceAccount", true, "no ServiceAccount %s"},
	{regexp.MustCompile(`no PriorityClass with name ([\w.-]+)`), "PriorityClass", false, "no PriorityClass %s"},
	{regexp.MustCompile(`RuntimeClass "([^"]+)" not found`), "RuntimeClass", false, "no RuntimeClass %s"},
	{regexp.MustCompile(`failed calling webhook "([^"]+)"`), "Webhook", false, "webhook %s fails"},
	{regexp.MustCompile(`admission webhook "([^"]+)" denied`), "Webhook", false, "denied by webhook %s"},
	{regexp.MustCompile(`ValidatingAdmissionPolicy '([^']+)'`), "ValidatingAdmissionPolicy", false, "denied by policy %s"},
}

// refusal explains why the API server refused to create a pod.
func refusal(namespace, said string) *rules.Reason {
	why := describeRefusal(said)
	why.Short = rules.After(said, "forbidden: ")

	for _, refuser := range refusers {
		if m := refuser.pattern.FindStringSubmatch(said); m != nil {
			why.Short, why.Culprit = fmt.Sprintf(refuser.short, m[1]), rules.CoreObject(refuser.kind, "", m[1])
			if refuser.namespaced {
				why.Culprit.Namespace = namespace
			}
		}
	}

	return why
}

func describeRefusal(said string) *rules.Reason {
	_, reason, _ := strings.Cut(said, "forbidden: ")
	switch {
	case strings.Contains(said, "exceeded quota"):
		quota, numbers, _ := strings.Cut(strings.TrimPrefix(reason, "exceeded quota: "), ", ")
		if m := quotaUse.FindStringSubmatch(numbers); m != nil {
			numbers = fmt.Sprintf("%s of %s %s in use", m[2], m[3], m[1])
		}
		return &rules.Reason{Cause: "quota", Why: fmt.Sprintf("ResourceQuota %q is blocking new pods: %s.", quota, numbers)}
	case strings.Contains(said, "violates PodSecurity"):
		return &rules.Reason{Cause: "pod security", Outlook: rules.Definite,
			Why: "Pod Security admission is rejecting the pods: " + rules.WithPeriod(reason)}
	case strings.Contains(said, "denied the request"):
		return &rules.Reason{Cause: "admission", Why: "An admission webhook is rejecting the pods: " + rules.WithPeriod(said)}
	case strings.Contains(said, "failed calling webhook"):
		why := "Pods cannot be created because an admission webhook call failed: " + rules.WithPeriod(said)
		if m := deadWebhook.FindStringSubmatch(said); m != nil {
			why = "Pods cannot be created because the call to admission webhook " + m[1] + " failed: " + rules.WithPeriod(m[2])
		}
		return &rules.Reason{Cause: "admission", Why: why}
	case strings.Contains(said, "error looking up service account"):
		return &rules.Reason{Cause: "configuration", Why: "The ServiceAccount does not exist: " + rules.WithPeriod(reason)}
	}
	return &rules.Reason{Cause: "pods refused", Why: "Pod creation is forbidden: " + rules.WithPeriod(cmp.Or(reason, said))}
}
