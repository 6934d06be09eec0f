package podrules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
)

var (
	missingKey       = regexp.MustCompile(`(?i)couldn't find key (\S+) in (configmap|secret) (\S+)`)
	missingObject    = regexp.MustCompile(`(configmap|secret)s? "([^"]+)" not found`)
	missingVolumeKey = regexp.MustCompile(`volume "([^"]+)" : .*references non-existent (config|secret) key: (\S+)`)
	podAndContainer  = regexp.MustCompile(` \(pod: "[^"]*", container: [^)]*\)`)
	mountTimeout     = regexp.MustCompile(`(timed out waiting for the condition|\]: context deadline exceeded)$`)
	sandboxLayers    = regexp.MustCompile(`^.*(container process: |network for sandbox "[^"]*": |desc = |pod sandbox: )`)
)

// missingReference returns nil unless the kubelet reports a missing ConfigMap, Secret or key.
func missingReference(namespace, said string) *rules.Reason {
	why := &rules.Reason{Cause: "configuration"}

	if m := missingKey.FindStringSubmatch(said); m != nil {
		why.Why = fmt.Sprintf("%s %s has no key %s.", properKind(m[2]), strings.TrimSuffix(m[3], "."), m[1])
		why.Culprit = rules.CoreObject(properKind(m[2]), namespace, rules.After(strings.TrimSuffix(m[3], "."), "/"))
		why.Short = "no key " + m[1] + " in " + why.Culprit.Kind + " " + why.Culprit.Name
	} else if m := missingObject.FindStringSubmatch(said); m != nil {
		why.Why = fmt.Sprintf("%s %s does not exist.", properKind(m[1]), m[2])
		why.Culprit = rules.CoreObject(properKind(m[1]), namespace, m[2])
		why.Short = "no " + why.Culprit.Kind + " " + m[2]
	} else if m := missingVolumeKey.FindStringSubmatch(said); m != nil {
		why.Why = fmt.Sprintf("The %s for volume %s has no key %s.", properKind(m[2]), m[1], m[3])
	} else {
		return nil
	}

	return why
}

func properKind(s string) string {
	if strings.EqualFold(s, "secret") {
		return "Secret"
	}

	return "ConfigMap"
}

// configuration explains CreateContainerConfigError.
func configuration(p *kinds.PodRow) *rules.Reason {
	if why := missingReference(p.Namespace, p.Message); why != nil {
		return why
	}

	why := describeContainer(p, p.Failing) + " cannot be created: " + rules.WithPeriod(podAndContainer.ReplaceAllString(p.Message, ""))
	outlook := rules.MayPass
	if rules.ContainsAny(p.Message, "has runAsNonRoot", "breaks non-root policy") {
		why, outlook = why+" Set securityContext.runAsUser to a UID other than 0.", rules.Definite
	}

	return &rules.Reason{Cause: "configuration", Short: podAndContainer.ReplaceAllString(p.Message, ""), Why: why, Outlook: outlook}
}

// starting explains why the containers of a pod have not been created, or why its init containers do not end.
// The kubelet mounts volumes, creates the sandbox and runs init containers, so each step makes earlier failures history.
func starting(p *kinds.PodRow, events podEvents, now time.Time) *rules.Reason {
	// The kubelet repeats a failure for as long as it lasts. The attach controller reports some only once.
	all := events
	events = slices.DeleteFunc(slices.Clone(all), func(e *kinds.EventRow) bool {
		return e.Reason != "FailedAttachVolume" && now.Sub(e.Last) > rules.RepeatedWithin
	})

	if !p.Initializing {
		sandbox, mount := events.latest("FailedCreatePodSandBox", ""), mountFailure(events)

		switch network := events.latest("NetworkNotReady", ""); {
		case sandbox != nil:
			return withMemoryLimit(p, all.dated(failedSandbox(p, sandbox), sandbox))
		case network != nil && (mount == nil || strings.HasSuffix(mount.Message, "not registered")):
			return &rules.Reason{Cause: "network", Short: "NetworkNotReady on " + p.Node, Culprit: rules.NodeNamed(p.Node),
				Why: "Node " + p.Node + " reports NetworkNotReady: " + rules.WithPeriod(rules.After(network.Message, "message:")), Since: rules.SeriesOf(all, network).First}
		case mount != nil:
			return withMemoryLimit(p, all.dated(failedMount(mount), mount))
		}
	}

	subject := describeContainer(p, p.Failing)
	if failure := events.ofContainer(p.Failing).probeFailure(startup); failure != nil && strings.HasPrefix(p.Status, "Init:") {
		return &rules.Reason{Cause: "probe", Short: startup.summarize(failure), Outlook: rules.Waiting,
			Why: subject + " is failing its startup probe" + describeProbeFailure(p, p.Failing, startup, failure)}
	}
	if p.Initializing && strings.HasPrefix(p.Status, "Init:") { // otherwise only sidecars run
		return &rules.Reason{Cause: "init container", Short: "waits for init container " + p.Failing, Outlook: rules.Waiting,
			Why: subject + " has not completed (" + p.Status + "). Check its log."}
	}

	if p.Message != "" {
		return &rules.Reason{Cause: rules.DoesNotStart, Short: p.Status + ": " + p.Message, Why: "The containers have not started: " + rules.WithPeriod(p.Message)}
	}

	return &rules.Reason{Cause: rules.DoesNotStart, Short: "containers not started", Outlook: rules.Waiting,
		Why: "The containers have not started, perhaps because an image is still being pulled.", Silent: "Node " + p.Node}
}

// mountFailure prefers an event with a cause to the timeout that the kubelet reports every two minutes.
func mountFailure(events podEvents) (timeout *kinds.EventRow) {
	for _, e := range events {
		if !slices.Contains([]string{"FailedMount", "FailedAttachVolume", "FailedMapVolume", "VolumeResizeFailed"}, e.Reason) {
			continue
		}
		if !mountTimeout.MatchString(e.Message) {
			return e
		}
		if timeout == nil {
			timeout = e
		}
	}

	return timeout
}

func failedMount(e *kinds.EventRow) *rules.Reason {
	why := missingReference(e.About.Namespace, e.Message)
	if why == nil {
		why = &rules.Reason{Cause: rules.Volume, Why: e.Reason + ": " + rules.WithPeriod(e.Message)}
	}

	return why
}

func failedSandbox(p *kinds.PodRow, e *kinds.EventRow) *rules.Reason {
	said := rules.WithPeriod(strings.TrimSuffix(sandboxLayers.ReplaceAllString(e.Message, ""), ": unknown"))
	why := &rules.Reason{Short: "no sandbox: " + strings.TrimSuffix(said, ".")}

	switch {
	case rules.ContainsAny(e.Message, "sandbox image", "failed pulling image"):
		why.Cause, why.Culprit = rules.ImagePullCause, rules.NodeNamed(p.Node)
		why.Why = "Node " + p.Node + " cannot pull the sandbox image: " + said
	case rules.ContainsAny(e.Message, "network for sandbox", "network sandbox", "network for pod", "networkPlugin", "NetworkPlugin"):
		why.Cause, why.Culprit = "network", rules.NodeNamed(p.Node)
		why.Why = "The pod network cannot be set up on node " + p.Node + ": " + said
	default:
		why.Cause = rules.DoesNotStart
		why.Why = "The container runtime on node " + p.Node + " cannot create the pod sandbox: " + said
	}

	return why
}

// withMemoryLimit names a limit that no pod starts with. The kubelet also gives it to the token's tmpfs, which is then full.
func withMemoryLimit(p *kinds.PodRow, why *rules.Reason) *rules.Reason {
	mayFollow := why.Cause == rules.DoesNotStart || strings.Contains(why.Why, "no space left on device")
	if limit := p.Limits.Memory; mayFollow && limit > 0 && limit < smallestMemoryLimit {
		size := figure.Plural(int(limit), "byte")
		why.Cause, why.Outlook, why.Short = rules.DoesNotStart, rules.Definite, "memory limit of "+size+" is too low"
		why.Why = "resources.limits.memory is " + size + ", too low to start the pod (the suffix m means milli; use Mi). " + why.Why
	}

	return why
}

// smallestMemoryLimit is less than any runtime needs for itself.
const smallestMemoryLimit = 1 << 20
