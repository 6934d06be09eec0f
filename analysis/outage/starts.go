package outage

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

// This file explains why a static pod has no running container. Only the kubelet knows.

var (
	podField = regexp.MustCompile(` pod="([^"]+)"|pod \\*"([^"\\]+)\\*" \(UID`)
	// refusal matches the lines in which the kubelet gives up on a pod (pod_workers.go, config/file.go, the volume manager).
	refusal      = regexp.MustCompile(`Error syncing pod|Could not process manifest|MountVolume\.\w+ failed|Failed to admit pod|Pod admission denied`)
	syncWrapping = regexp.MustCompile(`^failed to "\w+" for "[^"]*" with (\w+): "(?:Failed to (?:create sandbox|generate sandbox config) for pod "[^"]*": )?(.*)"$`)
)

// podError returns the kubelet's reason, such as ErrImagePull, and the error beneath it.
func podError(line *host.Line) (reason, text string) {
	text = componentlog.ErrorText(line.Text)
	if x := syncWrapping.FindStringSubmatch(text); x != nil {
		return x[1], x[2]
	}
	if i := strings.Index(text, "MountVolume."); i >= 0 {
		text = text[i:]
	}
	return "", text
}

// refusalOf returns the running kubelet's last reason not to start a component, or nil. It has to be newer than the
// manifest, the runtime's process and the last container.
func (r *Report) refusalOf(component string) *host.Line {
	m := r.Manifest(component)
	if _, running := r.runningSince(component); running || !r.fails(component) {
		return nil
	}

	log := r.kubeletLog().Since(m.Changed)
	if runtime := r.Process(r.Runtime.Program()); runtime != nil {
		log = log.Since(runtime.Started)
	}
	if runs := r.Runs(component); len(runs) > 0 {
		log = log.Since(runs[0].Created).Since(runs[0].Finished)
	}

	namespace, _, _ := strings.Cut(m.Pod, "/")
	said := lastWhere(log, func(text string) bool {
		if !strings.Contains(text, component) || !refusal.MatchString(text) || strings.Contains(text, "unmounted volumes=") {
			return false
		}
		pod := podField.FindStringSubmatch(text)
		return strings.Contains(text, m.File+`"`) || pod != nil && (r.IsPodOf(m, pod[1]) || r.IsPodOf(m, namespace+"/"+pod[2]))
	})
	if said != nil && (strings.Contains(said.Text, "CrashLoopBackOff") || strings.Contains(said.Text, "RunContainerError")) {
		return nil // the container's own exit says more
	}
	return said
}

const sandboxError = "CreatePodSandboxError"

func (r *Report) checkStaticSandboxes() {
	for _, component := range host.Components {
		said := r.refusalOf(component)
		if pod := r.StaticPod(component); said == nil || pod != nil && !pod.Stopped && pod.SandboxCreated.After(said.At) {
			continue
		}
		if reason, text := podError(said); reason == sandboxError {
			r.reportSandbox(component, text, said).allowsRecovery = isController(component)
			return
		}
	}
}

func (r *Report) reportSandbox(pod, text string, said *host.Line) *Cause {
	part := r.Kubelet
	service := r.kubeletService()
	if strings.Contains(said.Text, "rpc error") { // the kubelet only passes on the runtime's error
		part = Runtime
		service = r.Runtime.Unit()
	}

	why := "Cannot create the pod sandbox for " + pod + ": " + sentence(shortened(text))
	return r.add(finding.Critical, NoSandbox, part, why, r.advise(text, r.readMore(service)),
		"logged by the kubelet "+r.ago(said.At))
}

// checkRefusal reports why the kubelet does not start a component, and returns whether it says so.
func (r *Report) checkRefusal(component string) bool {
	said := r.refusalOf(component)
	if said == nil || r.cannotStartPods() {
		return false
	}

	m := r.Manifest(component)
	switch reason, text := podError(said); {
	case reason == sandboxError: // overtaken, or the link before would have failed
		return false
	case strings.Contains(reason, "Image"): // the reason alternates between the pull and its back-off
		r.add(finding.Critical, NotStarted, component, "The kubelet cannot pull image "+m.Image+" for "+component+".",
			"Correct the image name in "+m.File+", or pull or import the image on this node.", reason+": "+shortened(text))
	default:
		r.add(finding.Critical, NotStarted, component, "The kubelet cannot start "+component+": "+sentence(shortened(text)),
			"Check "+m.File+" and the paths it references. "+r.readMore(r.kubeletService()),
			"logged by the kubelet "+r.ago(said.At)).allowsRecovery = needsAPI.MatchString(text)
	}
	return true
}

// reportWaiting reports a component without a running container and without a current error.
func (r *Report) reportWaiting(m *host.Manifest) {
	c := m.Component
	why := "The kubelet has not started " + c
	next := r.readMore(r.kubeletService())
	evidence := "the runtime has no running container with image " + m.Image

	if pod := r.StaticPod(c); pod == nil || pod.Stopped {
		evidence = "the runtime has no ready sandbox for its pod"
	}

	last := r.lastAttempt(c)
	if last != nil {
		evidence = r.describeAttempt(last)
		next = "The kubelet will restart the container after a back-off of up to 5 minutes."
	}

	stuck := r.kubeletLog().Since(r.At.Add(-10*time.Second)).Last("Skipping pod synchronization", "Unable to read config path")
	switch {
	case stuck != nil:
		why += ": " + gist(stuck.Text)
		next = r.readMore(r.kubeletService())
	case last != nil && last.killed():
		why = c + " was stopped by a signal, and has not been restarted yet"
		if slices.ContainsFunc(m.Probes, func(p host.Probe) bool { return r.killedAtDeadline(c, p) }) {
			next = "The kubelet may have killed the container after repeated probe failures. " + readLog + " " + next
		}
		if m.MemoryLimit != "" && last.ExitCode == 137 { // runtimes miss some OOM events
			next = "Check dmesg to see whether the container exceeded its memory limit of " + m.MemoryLimit + ". " + next
		}
	case last != nil:
		why = c + " exited while a dependency was down, and has not been restarted yet"
	case r.At.Sub(m.Changed) < settles:
		why += ": its manifest was changed " + r.ago(m.Changed)
		next = "Wait a minute."
	case r.Unknown[host.OfJournal] != "":
		why += ". The reason is unknown: " + r.Unknown[host.OfJournal]
	default:
		why += ". Recent kubelet logs show no cause"
	}
	r.add(finding.Critical, NotStarted, c, sentence(why), next, evidence).allowsRecovery = true
}
