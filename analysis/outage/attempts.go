package outage

import (
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/kube/componentlog"
	"fathom/watchers/host"
)

// This file decides which evidence of a component is current. Rules read its log only through it.

const (
	// recently is for how long a running process's error counts without being repeated.
	recently = time.Minute
	// startup is how long a process may take to serve.
	startup = 20 * time.Second
	// unknownExit stands for the exit code if the runtime has not given one.
	unknownExit = -1
)

// attempt is a run of a container that has ended, with the lines that it wrote.
type attempt struct {
	host.Container
	log host.Log
}

func attemptOf(run host.Container, log host.Log) *attempt {
	log = log.Since(run.Created)
	later := log.Since(run.Finished.Add(time.Second)) // the runtime stamps lines as it reads them
	return &attempt{run, log[:len(log)-len(later)]}
}

func (a *attempt) lasted() time.Duration { return a.Finished.Sub(a.Created) }

func (a *attempt) outOfMemory() bool { return a.Reason == "OOMKilled" }

// mayBeLost is true of a long run with the exit code that CRI-O and Docker give to a container which is gone when they start.
func (a *attempt) mayBeLost() bool { return a.ExitCode == 255 && a.lasted() > settles }

// killed reports whether the run was ended from outside. Its log then does not say why.
func (a *attempt) killed() bool {
	switch {
	case a.outOfMemory():
		return false
	case a.ExitCode > 128 && a.ExitCode < 160, a.Reason == "Unknown": // a signal; a reboot
		return true
	case a.log.Last("received signal; shutting down", "Shutting down kubernetes service endpoint reconciler") != nil:
		return true
	case a.ExitCode == 0:
		return a.log.Last(removal...) == nil
	}

	// As process 1, a Go program without a handler exits with 2 on SIGTERM. A panic does too, but leaves a trace.
	return a.ExitCode == 2 && len(a.log) > 0 && componentlog.Parse(a.log[len(a.log)-1].Text).Level != componentlog.Unstructured && fatalLine(a.log) == nil
}

// outlives reports whether a run has clearly got further than a failed one. Until then, it counts as the next turn
// of a crash loop, which keeps the answer stable.
func outlives(age, failedAfter time.Duration) bool {
	return age > failedAfter+min(failedAfter, time.Minute)+10*time.Second
}

// containersKnown reports whether a container that is not listed does not exist.
func (r *Report) containersKnown() bool {
	return r.Runtime.Version != "" && r.Unknown[host.OfContainers] == ""
}

// runningSince returns when a component's running process started.
func (r *Report) runningSince(component string) (started time.Time, running bool) {
	if runs := r.Runs(component); len(runs) > 0 && runs[0].Running {
		return runs[0].Created, true
	}
	if p := r.Process(component); p != nil && !r.containersKnown() {
		return p.Started, true
	}
	return time.Time{}, false
}

// isStarting reports whether a component runs, but only since a moment.
func (r *Report) isStarting(component string) bool {
	started, running := r.runningSince(component)
	return running && r.At.Sub(started) < startup
}

// currentLog returns what a component's running process has written recently.
func (r *Report) currentLog(component string) host.Log {
	started, running := r.runningSince(component)
	if !running && (r.containersKnown() || r.Health[component].Refused) {
		return nil
	}
	return r.Logs[component].Since(started).Since(r.At.Add(-recently)).Since(r.dependencyRestarted(component))
}

// dependencyRestarted returns when the server that a component or the kubelet needs was back from its last start.
// Earlier errors may only follow from its absence.
func (r *Report) dependencyRestarted(client string) time.Time {
	server := host.APIServer
	switch client {
	case host.Etcd:
		return time.Time{}
	case host.APIServer:
		server = host.Etcd
	}

	started, _ := r.runningSince(server)
	return started.Add(startup / 2)
}

// lastAttempt returns a component's last ended run. It is nil if that says nothing about the present: the manifest or
// the sandbox is newer, or the run after it has got further.
func (r *Report) lastAttempt(component string) *attempt {
	m := r.Manifest(component)
	if m == nil {
		return nil
	}
	if unnoticed := r.exitInLog(m); unnoticed != nil {
		return unnoticed
	}

	pod := r.StaticPod(component)
	if pod == nil {
		return nil
	}
	i := slices.IndexFunc(pod.Containers, func(c host.Container) bool { return c.Name == component && !c.Finished.IsZero() })
	if i < 0 {
		return nil
	}
	last := attemptOf(pod.Containers[i], r.Logs[component])

	if pod.Stopped && (last.killed() || last.mayBeLost()) { // it went down with its sandbox, as in a reboot
		return nil
	}

	// A manifest that was only touched keeps its sandbox.
	onlyTouched := r.At.Sub(m.Changed) > settles && !pod.Stopped && !r.cannotStartPods()
	if last.Created.Before(m.Changed) && !onlyTouched || last.Created.Before(pod.SandboxCreated) {
		return nil
	}

	if started, running := r.runningSince(component); running {
		const longestLoop = 6 * time.Minute // kubeadm's startup probes allow four
		if age := r.At.Sub(started); outlives(age, last.lasted()) || last.lasted() > longestLoop && age > startup {
			return nil
		}
		last.log = last.log[:len(last.log)-len(last.log.Since(started))]
	}
	return last
}

// exitInLog finds an exit of which only the log tells, because there is no runtime or it has not noticed yet.
func (r *Report) exitInLog(m *host.Manifest) *attempt {
	started, running := r.runningSince(m.Component)
	if r.Process(m.Component) != nil || !r.Health[m.Component].Refused || r.containersKnown() && !running {
		return nil
	}

	log := r.Logs[m.Component].Since(started).Since(m.Changed)
	if fatalLine(log) == nil && log.Last(removal...) == nil {
		return nil
	}
	return &attempt{host.Container{Created: log[0].At, Finished: log[len(log)-1].At, ExitCode: unknownExit}, log}
}

// describeAttempt says how a run ended, and whether another has begun.
func (r *Report) describeAttempt(a *attempt) string {
	if a.ExitCode == unknownExit {
		return "last log entry " + r.ago(a.Finished)
	}

	text := fmt.Sprintf("attempt %d exited %s after running for %s, with exit code %d",
		a.Attempt+1, r.ago(a.Finished), figure.Age(max(0, a.lasted())), a.ExitCode)
	if started, running := r.runningSince(a.Name); running {
		text += "; restarted " + r.ago(started)
	}
	return text
}
