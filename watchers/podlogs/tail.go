package podlogs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/cluster/typed"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

const (
	maxTail     = 16 << 20 // bytes of the end of a log
	maxTailLine = 4 << 10  // bytes of one of its lines
)

// TellingContainer returns the container whose log is most likely to explain what is wrong with a pod, or the first
// container if nothing is wrong. The name is empty if no container has started yet. crashed is when the container last
// crashed, or zero. previous is true if that was in the previous run, because the container has been restarted since.
func TellingContainer(pod *corev1.Pod, now time.Time) (name string, previous bool, crashed time.Time) {
	best := 0
	for _, list := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range list {
			cs := &list[i]
			last, bad := cs.LastTerminationState.Terminated, false
			if t := cs.State.Terminated; t != nil {
				last, bad = t, t.ExitCode != 0
			} else if last != nil && last.ExitCode != 0 {
				bad = cs.State.Running == nil || !cs.Ready || cs.RestartCount > 1 && now.Sub(last.FinishedAt.Time) < kinds.CrashLoop
			}
			n := 0
			switch {
			case bad:
				n = 4
			case cs.State.Running != nil && !cs.Ready:
				n = 3
			case cs.State.Running != nil:
				n = 2
			case last != nil:
				n = 1
			}
			if n <= best {
				continue
			}
			best, name, previous, crashed = n, cs.Name, bad && cs.State.Running != nil, time.Time{}
			if bad {
				crashed = last.FinishedAt.Time
			}
		}
	}
	return name, previous, crashed
}

// Tail returns the last n lines of a container's log. It also masks what [mask.KnownIn] ctx has learned.
// A note among the lines is an error of the kubelet.
func Tail(ctx context.Context, h *watchers.Hub, namespace, pod, container string, previous bool, n int64) ([]Line, error) {
	if archive := ArchiveOf(h); archive != nil {
		log := savedLog{line: Line{Namespace: namespace, Pod: pod, Container: container}, previous: previous}
		log.secrets.Known = mask.KnownIn(ctx)
		return log.readTail(ctx, archive, n)
	}

	kube := h.Client()
	if kube == nil {
		return nil, watchers.ErrOnlyAPI
	}
	body, err := typed.CoreV1(kube).Pods(namespace).GetLogs(pod, &corev1.PodLogOptions{
		Container: container, Previous: previous, TailLines: &n, Timestamps: true}).MaxRetries(0).Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	var lines []Line
	secrets := mask.Stream{Known: mask.KnownIn(ctx)}
	limited := &io.LimitedReader{R: body, N: maxTail + 1}
	for r := newLineReader(limited); ; {
		line, cut, err := r.next()
		if errors.Is(err, io.EOF) && limited.N == 0 {
			return lines, fmt.Errorf("the last %d log lines exceed %d MiB: open the log to read them", n, maxTail>>20)
		}
		if errors.Is(err, io.EOF) {
			return lines, nil
		}
		if err != nil {
			return lines, err
		}
		at, text := splitTimestamp(line)
		masked := mask.Message(string(secrets.Line(text)), maxTailLine)

		stamped := len(lines) > 0 && !lines[0].Time.IsZero()
		if at.IsZero() && isKubeletError(masked, r.open, stamped) {
			lines = append(lines, Line{Container: container, Text: masked, Note: true})
			continue
		}
		lines = append(lines, Line{Container: container, Time: at, Text: masked, Cut: cut})
	}
}
