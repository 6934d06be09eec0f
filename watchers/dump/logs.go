package dump

import (
	"bytes"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// unassignedLog is a log whose container is only known once the pods have been read.
type unassignedLog struct {
	file string
	at   place
	attachment
}

// istioctl writes both logs of a container that has restarted to one file. Its time filter drops the header.
var (
	istioHeader    = []byte("========= Previous log present (appended at the end) =========\n\n")
	istioSeparator = []byte("\n\n========= Previous log =========\n")
)

func (l *loader) readLog(f file, at place) error {
	if at.twoLogs {
		return l.readIstioLogs(f, at)
	}

	head, _ := f.Peek(1) // the next read repeats an error

	// If a log request fails, oc leaves an empty file, and tries again into another.
	if _, known := l.logs[at.logName()]; known && len(head) == 0 {
		return nil
	}

	log, err := l.attachFile(f)
	l.addLog(f, at, log)

	return err
}

func (l *loader) readIstioLogs(f file, at place) error {
	if head, _ := f.Peek(len(istioHeader)); bytes.Equal(head, istioHeader) { // the next read repeats an error
		_, _ = f.Discard(len(head))
	}

	hasPrevious := true

	current, err := l.attach(func(w io.Writer) error {
		err := copyUntil(w, f.Reader, istioSeparator)
		if err == errTruncated {
			hasPrevious = false
			_, err = io.Copy(w, f)
		}
		return err
	})
	if l.addLog(f, at, current); err != nil || !hasPrevious {
		return err
	}

	f.inRoot = false // only its rest is wanted
	at.previous = true

	previous, err := l.attachFile(f)
	l.addLog(f, at, previous)

	return err
}

func (l *loader) addLog(f file, at place, log attachment) {
	if at.role == containerLog {
		l.logs[at.logName()] = log
	} else {
		l.unassigned = append(l.unassigned, unassignedLog{f.name, at, log})
	}
}

// mayBeCollectorLog reports whether troubleshoot.sh's logs collector may have written a file. Its user names the
// directory, and in an archive that may come before anything proves the format.
func (l *loader) mayBeCollectorLog(f file) bool {
	return path.Ext(f.name) == ".log" && (l.format == "" || l.format == Troubleshoot)
}

// possibleNames returns the ways to read a log's path. An empty namespace or container is not in it.
func (u unassignedLog) possibleNames(format Format) (names []LogName) {
	switch {
	case format == Troubleshoot: // POD/CONTAINER.log, or POD.log for a pod with one container
		base, previous := strings.CutSuffix(strings.TrimSuffix(path.Base(u.file), ".log"), "-previous")
		return []LogName{{Pod: path.Base(path.Dir(u.file)), Container: base, Previous: previous}, {Pod: base, Previous: previous}}
	case u.at.joinsNames: // both may have dashes
		for i, c := range u.at.pod {
			if c == '-' {
				names = append(names, LogName{Pod: u.at.pod[:i], Container: u.at.pod[i+1:], Previous: u.at.previous})
			}
		}
		return names
	default:
		return []LogName{u.at.logName()}
	}
}

// assignLogs gives each log to the one container that fits, unless that has a log already.
func (l *loader) assignLogs(pods []Object) {
	if len(l.unassigned) == 0 {
		return
	}

	byName := map[string][]Object{}
	for _, pod := range pods {
		byName[pod.Name] = append(byName[pod.Name], pod)
	}

	slices.SortStableFunc(l.unassigned, func(a, b unassignedLog) int { return strings.Compare(a.file, b.file) })

	for _, log := range l.unassigned {
		var found []LogName
		for _, name := range log.possibleNames(l.Format) {
			found = append(found, l.matchContainers(name, byName[name.Pod])...)
		}

		isContainerLog := log.at.role == podLog && slices.Contains([]Format{Rancher, Insights, Cilium, Istio}, l.Format)
		switch {
		case len(found) > 1:
			l.Problems = append(l.Problems, Problem{log.file, "the log's path fits several containers: read the file directly"})
		case len(found) == 1:
			if _, known := l.logs[found[0]]; !known {
				l.logs[found[0]] = log.attachment
			}
		case isContainerLog:
			l.Problems = append(l.Problems, Problem{log.file, "the log's pod was not collected: read the file directly"})
		}
	}
}

func (l *loader) matchContainers(name LogName, pods []Object) (found []LogName) {
	for _, pod := range pods {
		if name.Namespace != "" && name.Namespace != pod.Namespace {
			continue
		}

		text, _ := l.Read(nil, pod) // an unreadable pod has no containers
		containers := gjson.GetBytes(text, "spec.containers.#.name").Array()
		if name.Container != "" {
			containers = append(containers, gjson.GetBytes(text, "spec.initContainers.#.name").Array()...)
		}

		for _, container := range containers {
			if name.Container == "" || name.Container == container.Str {
				found = append(found, LogName{pod.Namespace, pod.Name, container.Str, name.Previous})
			}
		}
	}

	return found
}
