package faults

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// refused is why the API server does not accept new pods of a workload, such as an exceeded quota. A Deployment repeats what its ReplicaSet
// was told; the other workloads only say it in events.
func (j *Judge) refused(id kinds.ObjectName, w *kinds.WorkloadRow) *Reason {
	said := w.Problem
	var since time.Time
	told := j.notCreated(id, w)
	if told != nil {
		said, since = told.Message, told.First
	}
	i := strings.Index(said, "forbidden: ")
	if i < 0 && !strings.Contains(said, "denied the request") && !strings.Contains(said, "failed calling webhook") {
		if told == nil {
			return nil
		}
		return &Reason{Cause: "pods refused", Why: "New pods cannot be created: " + withPeriod(said), Since: since}
	}
	f := refusal(w.Namespace, said)
	if f.Since = since; told == nil && w.Kind == "Deployment" {
		f.Since = j.refusedSince(w)
	}
	return f
}

// notCreated returns the event that new pods of a workload are not accepted, unless one was created since, or it is about an earlier workload
// of the same name.
func (j *Judge) notCreated(id kinds.ObjectName, owner feed.Row) *kinds.EventRow {
	e := j.events[id]["FailedCreate"]
	if e == nil || !about(e, owner) {
		return nil
	}
	for _, p := range j.podsOf(id) {
		if p.Created.After(e.Last) {
			return nil
		}
	}
	return e
}

// about reports whether an event is about an object, and not about an earlier one of the same name.
func about(e *kinds.EventRow, r feed.Row) bool {
	if p, ok := r.(*kinds.PodRow); ok && p.Owner.Kind == "Node" {
		return true // see [watchers.PodRow.EventUID]
	}
	return e.ObjectUID == "" || e.ObjectUID == r.ID()
}

// refusedSince returns since when a ReplicaSet of a Deployment cannot create pods, or zero.
func (j *Judge) refusedSince(w *kinds.WorkloadRow) (since time.Time) {
	for id, r := range j.owners {
		if set, ok := r.(*kinds.WorkloadRow); ok && set.Owner == w.ObjectName() {
			if e := j.notCreated(id, set); e != nil {
				since = earlier(since, e.First)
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
func refusal(namespace, said string) *Reason {
	why := describeRefusal(said)
	why.Short = after(said, "forbidden: ")

	for _, refuser := range refusers {
		if m := refuser.pattern.FindStringSubmatch(said); m != nil {
			why.Short, why.Culprit = fmt.Sprintf(refuser.short, m[1]), coreObject(refuser.kind, "", m[1])
			if refuser.namespaced {
				why.Culprit.Namespace = namespace
			}
		}
	}

	return why
}

func describeRefusal(said string) *Reason {
	_, reason, _ := strings.Cut(said, "forbidden: ")
	switch {
	case strings.Contains(said, "exceeded quota"):
		quota, numbers, _ := strings.Cut(strings.TrimPrefix(reason, "exceeded quota: "), ", ")
		if m := quotaUse.FindStringSubmatch(numbers); m != nil {
			numbers = fmt.Sprintf("%s of %s %s in use", m[2], m[3], m[1])
		}
		return &Reason{Cause: "quota", Why: fmt.Sprintf("ResourceQuota %q is blocking new pods: %s.", quota, numbers)}
	case strings.Contains(said, "violates PodSecurity"):
		return &Reason{Cause: "pod security", Why: "Pod Security admission is rejecting the pods: " + withPeriod(reason)}
	case strings.Contains(said, "denied the request"):
		return &Reason{Cause: "admission", Why: "An admission webhook is rejecting the pods: " + withPeriod(said)}
	case strings.Contains(said, "failed calling webhook"):
		why := "Pods cannot be created because an admission webhook call failed: " + withPeriod(said)
		if m := deadWebhook.FindStringSubmatch(said); m != nil {
			why = "Pods cannot be created because the call to admission webhook " + m[1] + " failed: " + withPeriod(m[2])
		}
		return &Reason{Cause: "admission", Why: why}
	case strings.Contains(said, "error looking up service account"):
		return &Reason{Cause: "configuration", Why: "The ServiceAccount does not exist: " + withPeriod(reason)}
	}
	return &Reason{Cause: "pods refused", Why: "Pod creation is forbidden: " + withPeriod(cmp.Or(reason, said))}
}
