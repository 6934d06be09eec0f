package outage

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"fathom/internal/finding"
	"fathom/internal/kube/componentlog"
	"fathom/internal/logline"
	"fathom/watchers/host"
)

const (
	startsAgain = " The kubelet then restarts the pod."
	readLog     = "Press l in :host to view the logs."
)

var (
	unknownFlag = regexp.MustCompile(`unknown flag: --([\w.-]+)|flag provided but not defined: -+([\w.-]+)`)
	noFile      = regexp.MustCompile(`(/[^\s:"\\]+)"?: (no such file or directory|permission denied|is a directory)`)
	otherHost   = regexp.MustCompile(`listen tcp (\S+):\d+: bind: cannot assign requested address`)
	takenPort   = regexp.MustCompile(`:(\d+): bind: address already in use`)
	// lostDependency matches the errors with which a component exits if the server that it needs is away.
	lostDependency = regexp.MustCompile(`(?i)leaderelection lost|storage factory|connection refused|deadline exceeded|timed out|timeout|PostStartHook`)
)

// explainExit says why a component exited. It is nil if there is no current exit, or the run was killed.
func (r *Report) explainExit(component string) *Cause {
	last := r.lastAttempt(component)
	if last == nil || last.killed() {
		return nil
	}

	m := r.Manifest(component)
	cause := r.classifyExit(m, last)
	cause.Evidence = append(cause.Evidence, r.describeAttempt(last))
	if cause.Cause == BadFlag {
		cause.Since = m.Changed
	}
	return cause
}

// classifyExit quotes the component's error. Recognising it only adds a more specific cause and a fix.
func (r *Report) classifyExit(m *host.Manifest, last *attempt) *Cause {
	c := m.Component
	said := exitLine(last.log)
	exits := func(why, next string) *Cause { return newCause(finding.Critical, Exits, c, why, next) }

	switch {
	case last.outOfMemory() && m.MemoryLimit != "":
		return exits(c+" was OOM-killed; its memory limit is "+m.MemoryLimit+".", "Raise or remove the memory limit in "+m.File+"."+startsAgain)
	case last.outOfMemory():
		return exits(c+" was OOM-killed: the node ran out of memory.", "Free up memory on the node; dmesg shows memory usage by process.")
	case last.Message != "" && len(last.log) == 0:
		return exits("The runtime cannot start "+c+": "+sentence(shortened(last.Message)), "Check the container spec in "+m.File+".")
	}

	if c == host.Etcd {
		if cause := r.explainEtcdData(last.log, said); cause != nil {
			return cause
		}
	}
	if missing := r.missingLog(c); missing != "" {
		return exits(c+" failed, and "+sentence(missing), r.adviseOnMissingLog())
	}
	if said == nil {
		return exits(c+" failed, and its last log lines show no cause.", readLog)
	}
	if cause := r.explainConfiguration(m, said); cause != nil {
		return cause
	}

	// The API server's last line is the same for every problem with etcd.
	if dial := etcdDialError(last.log); c == host.APIServer && dial != nil && lostDependency.MatchString(said.Text) {
		return r.explainEtcdConnection(Exits, dial)
	}
	if componentlog.LostLease.MatchString(said.Text) {
		if failures := leaseErrors(last.log.Since(said.At.Add(-recently))); len(failures) > 0 {
			return exits(c+" lost its leader Lease: "+sentence(gist(failures[len(failures)-1].Text)), readLog)
		}
	}
	return exits(c+" failed: "+sentence(gist(said.Text)), r.advise(componentlog.ErrorText(said.Text), readLog))
}

// explainConfiguration ties an error to a flag, a file or a port of the manifest. It is nil if it names none.
func (r *Report) explainConfiguration(m *host.Manifest, said *host.Line) *Cause {
	c := m.Component
	text := componentlog.ErrorText(said.Text)
	cause := func(kind, why, next string) *Cause {
		return newCause(finding.Critical, kind, c, why, next, quote(c, said))
	}

	if x := unknownFlag.FindStringSubmatch(text); x != nil {
		flag := cmp.Or(x[1:]...)
		why := fmt.Sprintf("%s exits on startup: unknown flag --%s (%s).", c, flag, place(m, flag))
		return cause(BadFlag, why, "Correct or remove the flag."+startsAgain)
	}
	if x := componentlog.BadValue.FindStringSubmatch(text); x != nil {
		why := fmt.Sprintf("%s exits on startup: --%s has invalid value %q (%s)%s", c, x[2], x[1], place(m, x[2]), shortened(x[3]))
		return cause(BadFlag, sentence(why), "Correct the value."+startsAgain)
	}
	if x := takenPort.FindStringSubmatch(text); x != nil {
		if p, ok := r.Ports[x[1]]; ok {
			why := fmt.Sprintf("%s cannot listen: port %s is in use by %s (PID %d).", c, x[1], p.Name, p.PID)
			return cause(PortTaken, why, "Stop that process, or change its port."+startsAgain)
		}
		return cause(PortTaken, fmt.Sprintf("%s could not listen: port %s was in use.", c, x[1]),
			"Find the process with ss -ltnp. If the port is free now, the next restart will succeed.")
	}
	if x := otherHost.FindStringSubmatch(text); x != nil {
		why := fmt.Sprintf("%s cannot listen: %s (set in %s) is not an address of this node.", c, x[1], path.Base(m.File))
		return cause(BadFlag, why,
			"Restore that address on the node, or update the manifests, kubeconfigs and certificates with the new one.")
	}

	flag := flagNamedIn(text, m)
	onPath := r.adviseOnPath(logline.Classify(said.Text), m)
	if x := noFile.FindStringSubmatch(text); x != nil {
		flag = flagNamedIn(x[1], m)
		where := ""
		if flag != "" {
			where = fmt.Sprintf(" (--%s in %s)", flag, place(m, flag))
		}
		if slices.Contains(m.Unmounted, flag) {
			return cause(NoFile, fmt.Sprintf("%s failed: %s is on the node, but not mounted in its pod%s.", c, x[1], where),
				"Add a hostPath volume and a volumeMount for that path to the manifest."+startsAgain)
		}
		return cause(NoFile, fmt.Sprintf("%s cannot open %s: %s%s.", c, x[1], x[2], where),
			cmp.Or(onPath, "Make the file available at that path, or correct the path.")+startsAgain)
	}
	if onPath != "" {
		return newCause(finding.Critical, Exits, c, c+" failed: "+sentence(shortened(text)), onPath+startsAgain)
	}
	if flag == "" || lostDependency.MatchString(strings.ReplaceAll(text, flag, "")) {
		return nil
	}
	return newCause(finding.Critical, BadFlag, c, fmt.Sprintf("%s failed: %s (%s).", c, shortened(text), place(m, flag)),
		"Check --"+flag+prefixed(" and ", m.Paths[flag])+"."+startsAgain)
}

var errorWord = regexp.MustCompile(`[\w/][\w/.-]*\w`)

// flagNamedIn returns the first flag whose name or file appears in an error, or "".
func flagNamedIn(text string, m *host.Manifest) string {
	flags := slices.Sorted(maps.Keys(m.Flags))
	for _, word := range errorWord.FindAllString(text, -1) {
		for _, flag := range flags {
			if flag == "data-dir" { // an error about the data is not one of the configuration
				continue
			}
			if word == flag && strings.Contains(flag, "-") || word == m.Flags[flag] && path.IsAbs(word) {
				return flag
			}
		}
	}
	return ""
}

// missingLog says that there is no log of a component. It returns "" if there is one.
func (r *Report) missingLog(component string) string {
	if len(r.Logs[component]) > 0 {
		return ""
	}
	return "no log was found in " + r.PodLogsDir() + prefixed(": ", r.Unknown[host.OfLogs])
}

func (r *Report) adviseOnMissingLog() string {
	return "Check the kubelet's podLogsDir, or try crictl logs. " + r.readMore(r.kubeletService())
}
