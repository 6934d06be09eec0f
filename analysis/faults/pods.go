package faults

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

// podReason says what is wrong with a pod, or returns nil.
func (j *Judge) podReason(p *kinds.PodRow, now time.Time) *Reason {
	events := j.events[podResource.NameOf(p)]
	for reason, e := range events {
		if !about(e, p) {
			events = maps.Clone(events)
			delete(events, reason)
		}
	}
	f := podFault(p, events, now)
	if n := j.nodes[kinds.ObjectName{Kind: "Node", Name: p.Node}]; f != nil && n != nil && !n.Ready {
		switch {
		case f.Cause == StuckDeletion:
			f.Cause, f.Why = NodeLost, "It cannot be deleted, because node "+p.Node+" does not answer."
		case p.Message == kinds.NotConfirmed:
			f.Cause, f.Why = NodeLost, "Its node "+p.Node+" does not answer."
		}
	}
	if f != nil && f.Cause == NodeLost {
		f.node = p.Node
	}
	if f != nil && f.Since.IsZero() {
		f.Since = cmp.Or(p.Since, p.Created)
	}
	return f
}

// Pod says what is wrong with a pod, also if its workload has the fault. It returns an empty text if nothing is.
func (j *Judge) Pod(p *kinds.PodRow, now time.Time) string {
	if f := j.podReason(p, now); f != nil {
		return f.Why
	}
	return ""
}

type warnings = map[string]*kinds.EventRow

// podFault knows the statuses of pods.
func podFault(p *kinds.PodRow, events warnings, now time.Time) *Reason {
	late := now.Sub(cmp.Or(p.Since, p.Created)) > patience
	switch status := strings.TrimPrefix(p.StatusAt(now), "Init:"); {
	case p.Class == kinds.PodTerminating:
		return terminating(p, now)
	case p.Class == kinds.PodUnknown:
		return &Reason{Cause: NodeLost, Why: "Its node " + p.Node + " does not answer."}
	case status == "CrashLoopBackOff":
		return crash(p, events)
	case status == "ImagePullBackOff", status == "ErrImagePull", status == "InvalidImageName", status == "ErrImageNeverPull", status == "ImageInspectError",
		status == "RegistryUnavailable", status == "SignatureValidationFailed":
		return imagePull(p, events)
	case status == "CreateContainerConfigError":
		return configuration(p.Message)
	case status == "CreateContainerError", status == "RunContainerError", status == "StartError", status == "ContainerCannotRun", status == "PostStartHookError",
		status == "PreCreateHookError", status == "PreStartHookError":
		return &Reason{Cause: "does not start", Why: "Its container cannot be started: " + withPeriod(p.Message)}
	case p.Class == kinds.PodPending && status == "SchedulingGated":
		return nil // on purpose
	case p.Class == kinds.PodPending:
		if p.Unscheduled == "" || !late {
			return nil
		}
		return unscheduled(p)
	case p.Class == kinds.PodStarting:
		if !late {
			return nil
		}
		return starting(p, events)
	case p.Class == kinds.PodNotReady:
		if !late {
			return nil
		}
		return notReady(p, events)
	case status == "Evicted":
		return &Reason{Cause: "evicted", Why: "Its node has evicted it: " + withPeriod(p.Message)}
	case p.Class == kinds.PodFailing:
		return ended(p)
	case p.Killed > 0 && now.Sub(p.LastRestart) < stillKilled:
		why := outOfMemory(p, "uses", "is")
		why.Why = strings.TrimSuffix(why.Why, ".") + fmt.Sprintf(" again and again: it was restarted %d times.", p.Killed)
		return why
	}
	return nil
}

// stillKilled is how long after the last time a container counts as killed again and again, although it runs for a while each time.
const stillKilled = time.Hour

// terminating is a fault if the pod should have been gone for a while. Since is then the end of its grace period.
func terminating(p *kinds.PodRow, now time.Time) *Reason {
	if p.Since.IsZero() || now.Sub(p.Since) < patience {
		return nil
	}
	if p.Message != "" {
		return &Reason{Cause: StuckDeletion, Why: "It cannot be deleted, because nobody has removed its " + withPeriod(p.Message)}
	}
	return &Reason{Cause: StuckDeletion, Why: "It is being deleted, but its containers do not end, or its node does not say that they have."}
}

// container names the only container of a pod, or returns "a container".
func container(p *kinds.PodRow) string {
	if p.Containers.Len() == 1 && p.InitContainers == "" {
		return "Container " + string(p.Containers)
	}
	return "A container"
}

// crash explains why a container is restarted again and again.
func crash(p *kinds.PodRow, events warnings) *Reason {
	f := crashCause(p, events)
	if e := events["BackOff"]; e != nil { // between two crashes, the pod is ready
		f.Since = e.First
	}
	return f
}

func crashCause(p *kinds.PodRow, events warnings) *Reason {
	how, said, _ := strings.Cut(p.Message, ": ") // "exit code 1", or "StartError, exit code 128"
	word, code, exits := strings.Cut(how, "exit code ")
	probe := events["Unhealthy"]
	switch {
	case strings.HasPrefix(how, "OOMKilled"):
		return outOfMemory(p, "uses", "is")
	case probe != nil && slices.Contains([]string{"", "0", "137", "143"}, code): // exit codes of a program that the kubelet has stopped
		for _, kind := range []string{"Liveness", "Startup"} {
			if name := strings.ToLower(kind) + " probe"; strings.HasPrefix(probe.Message, kind) {
				return &Reason{Cause: name, Why: "It is restarted again and again, because its " + name + " fails: " + withPeriod(after(probe.Message, "failed: "))}
			}
		}
	}
	if exits {
		return exited(p, "ends", code, cmp.Or(said, strings.TrimSuffix(word, ", ")), " soon after each start")
	}
	return &Reason{Cause: "crash loop", Why: container(p) + " ends soon after each start. Its log says why."}
}

func outOfMemory(p *kinds.PodRow, uses, is string) *Reason {
	limit := "the node has left"
	if p.Limits.Memory > 0 {
		limit = "its limit"
		if p.Containers.Len() == 1 {
			limit += " of " + string(figure.AppendMemory(nil, p.Limits.Memory))
		}
	}
	return &Reason{Cause: "out of memory", Why: fmt.Sprintf("%s %s more memory than %s, and %s killed.", container(p), uses, limit, is)}
}

// exited explains an exit code, if it has a known meaning.
func exited(p *kinds.PodRow, ends, code, said, when string) *Reason {
	why := fmt.Sprintf("%s %s with exit code %s%s", container(p), ends, code, when)
	switch code {
	case "126", "127":
		return &Reason{Cause: "does not start", Why: why + ": its command does not exist in the image, or cannot be run."}
	case "137":
		why += ": it is killed from outside"
	case "139":
		why += ": its program crashes (segmentation fault)"
	}
	if said != "" {
		return &Reason{Cause: "crash loop", Why: why + ": " + withPeriod(said)}
	}
	return &Reason{Cause: "crash loop", Why: why + "."}
}

// ended explains a pod that has failed and is not started again.
func ended(p *kinds.PodRow) *Reason {
	code, coded := strings.CutPrefix(p.Message, "exit code ")
	switch status := strings.TrimPrefix(p.Status, "Init:"); {
	case coded:
		f := exited(p, "ended", code, "", "")
		f.Cause = "failed"
		return f
	case status == "OOMKilled":
		return outOfMemory(p, "used", "was")
	case strings.HasPrefix(status, "ExitCode:"):
		return &Reason{Cause: "failed", Why: container(p) + " ended with exit code " + strings.TrimPrefix(status, "ExitCode:") + "."}
	case p.Message != "":
		return &Reason{Cause: "failed", Why: "It has failed: " + withPeriod(p.Message)}
	case status == "Error" || status == "Failed":
		return &Reason{Cause: "failed", Why: container(p) + " ended with an error. Its log says more."}
	default:
		return &Reason{Cause: strings.ToLower(status), Why: "Its status is " + status + "."}
	}
}

var quotedImage = regexp.MustCompile(`image "([^"]+)"`)

// names matches the names of images and registries in an error, which may contain any word: those in quotes, those with a slash, a
// dot or a tag, and the tag that CRI-O names on its own.
var names = regexp.MustCompile(`"[^"]*"|\S+[/.:]\w\S*|manifest \S+ in `)

// imagePull explains why an image cannot be pulled. The first error of the registry says more than what the kubelet repeats later.
func imagePull(p *kinds.PodRow, events warnings) *Reason {
	said := p.Message
	if e := events["Failed"]; e != nil && strings.Contains(e.Message, "pull") && !strings.HasPrefix(e.Message, "Error: ") {
		said = e.Message
	}
	image := "its image"
	if m := quotedImage.FindStringSubmatch(said); m != nil {
		image = "image " + m[1]
	} else if m := quotedImage.FindStringSubmatch(p.Message); m != nil {
		image = "image " + m[1]
	}
	low := strings.ToLower(names.ReplaceAllString(said, ""))
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(s string) bool { return strings.Contains(low, s) })
	}
	f := &Reason{Cause: "image pull"}
	switch {
	case p.Status == "InvalidImageName" || has("invalid reference format"):
		f.Why = "The name of " + image + " is not valid."
	case p.Status == "ErrImageNeverPull":
		f.Why = "Its node does not have " + image + ", and it may not be pulled (imagePullPolicy Never)."
	case has("unauthorized", "denied", "forbidden", "authentication required", "no basic auth"):
		f.Why = "The registry refuses to give " + image + ". Either it does not exist there, or the pod has no valid pull secret."
	case has("toomanyrequests", "rate limit", "too many requests"):
		f.Why = "The registry has limited how often images can be pulled: " + image + " has to wait."
	case has("not found", "manifest unknown", "notfound", "does not exist"):
		f.Why = "The registry does not have " + image + "."
	case has("x509", "certificate"):
		f.Why = "The node does not trust the certificate of the registry of " + image + "."
	case has("no such host", "connection refused", "timeout", "deadline exceeded", "unreachable", "dial tcp"):
		f.Why = "The node cannot reach the registry of " + image + "."
	case has("no space left"):
		f.Cause, f.Why = "disk full", "Node "+p.Node+" has no room left for "+image+"."
	default:
		f.Why = "Pulling " + image + " fails: " + withPeriod(said)
	}
	return f
}

var missingKey = regexp.MustCompile(`(?i)couldn't find key (\S+) in (configmap|secret) (\S+)`)

// configuration explains what a container refers to and cannot get.
func configuration(said string) *Reason {
	f := &Reason{Cause: "configuration"}
	if m := missingKey.FindStringSubmatch(said); m != nil {
		f.Why = fmt.Sprintf("It needs the key %s of %s %s, which does not exist.", m[1], properKind(m[2]), strings.TrimSuffix(m[3], "."))
		return f
	}
	for _, kind := range []string{"configmap", "secret"} {
		if rest, ok := strings.CutPrefix(said, kind+" \""); ok {
			name, _, _ := strings.Cut(rest, "\"")
			f.Why = fmt.Sprintf("It needs %s %s, which does not exist.", properKind(kind), name)
			return f
		}
	}
	f.Why = "Its configuration is not valid: " + withPeriod(said)
	return f
}

func properKind(s string) string {
	if strings.EqualFold(s, "configmap") {
		return "ConfigMap"
	}
	return "Secret"
}

// starting explains why the containers of a pod have not been created, or why its init containers do not end.
func starting(p *kinds.PodRow, events warnings) *Reason {
	for _, reason := range []string{"FailedMount", "FailedAttachVolume", "FailedMapVolume", "VolumeResizeFailed"} {
		if e := events[reason]; e != nil {
			said := e.Message
			for _, kind := range []string{"configmap", "secret"} {
				if i := strings.Index(said, kind+" \""); i >= 0 && strings.HasSuffix(strings.TrimSpace(said), "not found") {
					f := configuration(said[i:])
					f.Since = e.First
					return f
				}
			}
			return &Reason{Cause: volume, Why: "A volume cannot be attached or mounted: " + withPeriod(said), Since: e.First}
		}
	}
	if e := events["FailedCreatePodSandBox"]; e != nil {
		return &Reason{Cause: "network", Why: "Its network cannot be set up on node " + p.Node + ": " + withPeriod(after(e.Message, "failed to setup network for sandbox")), Since: e.First}
	}
	if strings.HasPrefix(p.Status, "Init:") {
		if e := events["Unhealthy"]; e != nil {
			return &Reason{Cause: "probe", Why: "A sidecar does not start: " + withPeriod(e.Message)}
		}
		return &Reason{Cause: "init container", Why: "An init container has been running since the start (" + p.Status + "). The pod waits for it."}
	}
	return &Reason{Cause: "does not start", Why: "Node " + p.Node + " has not started its containers, and does not say why."}
}

// notReady explains why a running pod gets no requests.
func notReady(p *kinds.PodRow, events warnings) *Reason {
	if p.Message == kinds.NotConfirmed {
		return &Reason{Cause: "not ready", Why: sentence(p.Message)}
	}
	if p.GatesReady < p.Gates {
		return &Reason{Cause: "readiness gate", Why: "Its containers are ready, but somebody else has not confirmed a readiness gate."}
	}
	if e := events["Unhealthy"]; e != nil {
		probe, said, _ := strings.Cut(e.Message, " failed: ")
		if strings.HasPrefix(probe, "Startup") {
			return &Reason{Cause: "startup probe", Why: "It has not finished starting: its startup probe fails: " + withPeriod(said)}
		}
		return &Reason{Cause: "readiness probe", Why: "It gets no requests, because its " + strings.ToLower(cmp.Or(probe, "readiness probe")) + " fails: " + withPeriod(said)}
	}
	if p.Status == "Completed" || p.Status == "NotReady" {
		return &Reason{Cause: "ended", Why: "One of its containers has ended, and the others still run."}
	}
	return &Reason{Cause: "not ready", Why: fmt.Sprintf("%d of %s not ready.", p.ContainerCount-p.ReadyCount, figure.IsAre(int(p.ContainerCount), "container"))}
}

var unfit = regexp.MustCompile(`(\d+) ([^,.]+(?:\.[^ ][^,.]*)*)`)

var claim = regexp.MustCompile(`unbound immediate PersistentVolumeClaims|persistentvolumeclaim "([^"]+)" not found`)

// unscheduled puts the scheduler's message into words: how many nodes do not fit, and why.
func unscheduled(p *kinds.PodRow) *Reason {
	f := &Reason{Cause: NoNodeFits}
	head, reasons, ok := strings.Cut(p.Unscheduled, " nodes are available: ")
	if !ok || !strings.HasPrefix(head, "0/") {
		f.Why = "No node was chosen: " + withPeriod(p.Unscheduled)
		return f
	}
	if m := claim.FindStringSubmatch(reasons); m != nil {
		if m[1] != "" {
			return &Reason{Cause: volume, Why: "It needs volume claim " + m[1] + ", which does not exist."}
		}
		return lacksVolume("Its volume claim", ".") // the claim says more, see [Fault.with]
	}
	reasons, _, _ = strings.Cut(reasons, ". no new claims")
	reasons, _, _ = strings.Cut(reasons, " preemption:")
	var parts []string
	for _, m := range unfit.FindAllStringSubmatch(reasons, -1) {
		parts = append(parts, m[1]+" "+schedulerWords(m[2]))
	}
	if len(parts) == 0 {
		f.Why = "No node fits: " + withPeriod(schedulerWords(strings.TrimSuffix(strings.TrimSpace(reasons), ".")))
		return f
	}
	f.Why = fmt.Sprintf("None of the %s nodes fits: %s.", strings.TrimPrefix(head, "0/"), strings.Join(parts, ", "))
	return f
}

// schedulerWords rewrites the scheduler's reasons that people meet most.
func schedulerWords(s string) string {
	s = strings.TrimSpace(strings.TrimPrefix(s, "node(s) "))
	if what, ok := strings.CutPrefix(s, "Insufficient "); ok {
		return "without enough free " + what
	}
	for said, better := range map[string]string{
		"were unschedulable":                                 "cordoned",
		"had untolerated taint(s)":                           "with a taint that it does not tolerate",
		"didn't match Pod's node affinity/selector":          "excluded by its node selector or affinity",
		"didn't match pod anti-affinity rules":               "with pods that it must avoid",
		"didn't match pod affinity rules":                    "without the pods that it must be near",
		"didn't match pod topology spread constraints":       "excluded because its pods have to be spread",
		"didn't have free ports for the requested pod ports": "where its port is taken",
		"had volume node affinity conflict":                  "from which its volume cannot be reached",
		"cannot allocate all claims":                         "without the devices that it claims",
		"Too many pods":                                      "full (too many pods)",
	} {
		if strings.HasPrefix(s, said) {
			return better + strings.TrimPrefix(s, said)
		}
	}
	return s
}

// after returns what follows a part of a text, or the whole text.
func after(s, part string) string {
	if _, rest, ok := strings.Cut(s, part); ok {
		return strings.TrimSpace(rest)
	}
	return s
}
