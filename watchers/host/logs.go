package host

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"fathom/watchers/podlogs"
)

const (
	podLogs  = "/var/log/pods"
	logTail  = 64 << 10 // bytes at the end of a log
	lineMost = 1000     // bytes of a line
)

// Log is the end of a component's log. While the component is not well, the run before comes first.
type Log []Line

// Line is a line of a log.
type Line struct {
	At   time.Time
	Text string
}

// Last returns the last line that contains one of some texts, or nil.
func (l Log) Last(texts ...string) *Line {
	for i := range slices.Backward(l) {
		if slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(l[i].Text, t) }) {
			return &l[i]
		}
	}
	return nil
}

// Since returns the lines from a time on.
func (l Log) Since(t time.Time) Log {
	if i := slices.IndexFunc(l, func(l Line) bool { return !l.At.Before(t) }); i >= 0 {
		return l[i:]
	}
	return nil
}

// logs finds the folders of pods, which the kubelet calls NAMESPACE_NAME_UID, and reads the logs of the components.
func (l *looking) logs() {
	l.PodLogs, l.Logs = map[string]string{}, map[string]Log{}
	entries, err := os.ReadDir(l.Path(podLogs))
	if err != nil && (l.HasKubelet || !errors.Is(err, fs.ErrNotExist)) {
		l.unknown(OfLogs, err)
	}
	newest := map[string]time.Time{}
	for _, entry := range entries {
		parts, dir := strings.Split(entry.Name(), "_"), l.Path(path.Join(podLogs, entry.Name()))
		if len(parts) != 3 {
			continue
		}
		if pod, at := parts[0]+"/"+parts[1], podlogs.LastWritten(dir); !at.Before(newest[pod]) {
			l.PodLogs[pod], newest[pod] = dir, at
		}
	}
	for _, c := range Components {
		pod := l.PodOf(c)
		if pod == "" {
			continue
		}
		files, n := podlogs.Runs(path.Join(l.PodLogs[pod], c)), 1
		if !l.Health[c].OK() { // the newest run may have begun a moment ago
			n = 2
		}
		for _, file := range files[max(0, len(files)-n):] {
			lines, err := tail(file)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				l.unknown(OfLogs, err)
			}
			l.Logs[c] = append(l.Logs[c], lines...)
		}
	}
}

// PodOf returns the pod of a component as namespace/name, or "" if it has no logs.
func (e *Evidence) PodOf(component string) (pod string) {
	for _, p := range e.Pods { // the newest last
		if name := p.Namespace + "/" + p.Name; p.Static && strings.HasPrefix(p.Name, component+"-") && e.PodLogs[name] != "" &&
			slices.ContainsFunc(p.Containers, func(c Container) bool { return c.Name == component }) {
			pod = name
		}
	}
	if usual := "kube-system/" + component + "-" + e.Name; pod == "" && e.PodLogs[usual] != "" {
		return usual
	}
	return pod
}

func tail(file string) (lines Log, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if _, err := f.Seek(-logTail, io.SeekEnd); err != nil { // it is shorter
		_, _ = f.Seek(0, io.SeekStart)
	}
	text, err := io.ReadAll(io.LimitReader(f, logTail))
	for line := range bytes.Lines(text) {
		if at, text, _, ok := podlogs.ParseCRI(bytes.TrimSuffix(line, []byte("\n"))); ok {
			lines = append(lines, Line{at, string(text[:min(len(text), lineMost)])})
		}
	}
	return lines, err
}

// journal reads what the kubelet and the runtime have said, if one of them or a component does not run.
func (l *looking) journal(ctx context.Context) {
	var units []string
	absent := func(c string) bool { return l.Manifest(c) != nil && l.Process(c) == nil && !l.Health[c].OK() }
	if l.HasKubelet && (!l.Health[l.Host.Kubelet].OK() || slices.ContainsFunc(Components, absent)) {
		units = append(units, l.Host.Kubelet)
	}
	if l.Runtime.Down != "" && l.Host.Distribution == Kubeadm {
		units = append(units, l.Runtime.Unit())
	}
	if len(units) > 0 && l.cluster.ReadOnly() {
		l.unknown(OfJournal, errors.New("read-only mode does not start journalctl"))
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	l.Journal = map[string][]string{}
	for _, unit := range units {
		args := []string{"--unit", unit, "--lines", "100", "--output", "cat", "--no-pager", "--quiet"}
		if !l.Own() {
			args = append(args, "--root", l.root)
		}
		out, err := exec.CommandContext(ctx, Program("journalctl"), args...).Output()
		if err != nil {
			l.unknown(OfJournal, errors.New("journalctl: "+err.Error()))
		}
		for line := range strings.Lines(string(out)) {
			l.Journal[unit] = append(l.Journal[unit], strings.TrimSpace(line[:min(len(line), lineMost)]))
		}
	}
}

// Program returns the path of one of the system's programs, also without a PATH.
func Program(name string) string {
	for _, try := range []string{name, "/usr/bin/" + name, "/bin/" + name} {
		if found, err := exec.LookPath(try); err == nil {
			return found
		}
	}
	return name
}
