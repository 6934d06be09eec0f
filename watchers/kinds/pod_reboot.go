package kinds

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// lostExitCode is what containerd, CRI-O and Docker report for a container that is gone when they start.
const lostExitCode = 255

// wasRebooted reports whether a container's previous run has ended with its node. Only containerd has a reason of its own for
// that: CRI-O and Docker say Error, as they do for a process that exits with 255.
func wasRebooted(o *corev1.Pod, cs *corev1.ContainerStatus) bool {
	last := cs.LastTerminationState.Terminated

	switch last.Reason {
	case "Unknown", "ContainerStatusUnknown": // the latter is the kubelet's, if the runtime has wiped its containers
		return true
	case "Error", "Completed":
	default:
		return false
	}

	isLost := last.ExitCode == lostExitCode
	ranSteadily := runTime(last) >= Recovered

	// A crash leaves the sandbox alone. An orderly shutdown stops it too, and the process then chooses its exit code.
	for _, c := range o.Status.Conditions {
		if c.Type == corev1.PodReadyToStartContainers {
			return isBetweenRuns(c.LastTransitionTime.Time, cs) && (isLost || ranSteadily)
		}
	}

	// Kubelets before 1.29 have no such condition.
	return isLost && ranSteadily && (restartsRarely(o, cs) || wasRestartedLate(cs))
}

func isBetweenRuns(at time.Time, cs *corev1.ContainerStatus) bool {
	const statusDelay = time.Minute

	isAfterStart := cs.State.Running != nil && at.Sub(cs.State.Running.StartedAt.Time) > statusDelay
	return !at.Before(cs.LastTerminationState.Terminated.FinishedAt.Time) && !isAfterStart
}

func restartsRarely(o *corev1.Pod, cs *corev1.ContainerStatus) bool {
	age := cs.LastTerminationState.Terminated.FinishedAt.Sub(o.CreationTimestamp.Time)
	return age > time.Duration(cs.RestartCount)*loopInterval
}

// wasRestartedLate relies on the kubelet restarting a container at once after a long run. After a reboot, it has to start first.
func wasRestartedLate(cs *corev1.ContainerStatus) bool {
	const atOnce = 15 * time.Second

	last := cs.LastTerminationState.Terminated
	return runTime(last) >= CrashLoop && cs.State.Running != nil && cs.State.Running.StartedAt.Sub(last.FinishedAt.Time) > atOnce
}
