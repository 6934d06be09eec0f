package outage

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/finding"
	"fathom/watchers/host"
)

// works reports whether a component is known to work.
func (r *Report) works(component string) bool {
	if a := r.Health[component]; a.URL != "" {
		return a.OK()
	}
	if own := r.Local(); component == host.Etcd && own != nil {
		return own.Answers
	}
	runs := r.Runs(component)
	return len(runs) > 0 && runs[0].Running
}

// explained reports whether a cause that was found so far takes a component down: one of its own, of what it needs, or of the machine.
func (r *Report) explained(component string) bool {
	needs := []string{component, host.Etcd, Recovery, Disks, Certificates}
	if component != host.Etcd {
		needs = append(needs, host.APIServer)
	}
	return slices.ContainsFunc(r.Causes, func(c Cause) bool { return c.Down() && slices.Contains(needs, c.Part) })
}

// components says why each that does not work does not.
func (r *Report) components() {
	for _, c := range host.Components {
		m, runs, answer := r.Manifest(c), r.Runs(c), r.Health[c]
		if m == nil || r.works(c) || answer.URL == "" && r.Runtime.Version == "" {
			continue
		}
		exit, p := r.exit(c), r.Process(c)
		switch {
		case p != nil && p.Frozen:
			r.frozen(c, p)
		case exit != nil && exit.Cause != Exits && !r.twice(*exit):
			r.Causes = append(r.Causes, *exit)
		case r.explained(c):
		case exit != nil:
			r.Causes = append(r.Causes, *exit)
		case r.Has(RuntimeDown, KubeletDown) != nil && p == nil:
		case r.Runtime.Version != "" && (len(runs) == 0 || !runs[0].Running):
			r.notStarted(m)
		default:
			r.unanswered(c)
		}
	}
}

// twice reports whether the reason for an exit is part of a cause that was found before.
func (r *Report) twice(exit Cause) bool {
	return slices.ContainsFunc(r.Causes, func(c Cause) bool {
		return c.Down() && (c.Part == exit.Part && c.Cause == Shadowed || c.Cause == DiskFull && exit.Cause == DataDamaged)
	})
}

// notStarted explains a manifest without a container, by what the kubelet says.
func (r *Report) notStarted(m *host.Manifest) {
	why, next := "it does not say why", "Look at journalctl -u "+r.Kubelet+". Restarting the kubelet ends a back-off."
	if r.At.Sub(m.Changed) < settles {
		why, next = "its manifest was changed "+r.ago(m.Changed), "Wait a minute."
	} else if unknown := r.Unknown[host.OfJournal]; unknown != "" {
		why = "its journal was not read (" + unknown + ")"
	}
	for _, line := range r.Journal[r.Kubelet] {
		said := kubeletError.FindStringSubmatch(line)
		if said != nil && (strings.Contains(line, m.File) || strings.Contains(line, m.Pod+"-")) && !aboutOthers.MatchString(line) {
			why, next = shortened(unescape(cmp.Or(said[1:]...))), "Correct "+m.File+", or provide what it names. The kubelet tries again by itself."
		}
	}
	r.add(finding.Critical, NotStarted, m.Component, fmt.Sprintf("The kubelet has not started %s: %s", m.Component, sentence(why)), next, "the runtime has no container for "+path.Base(m.File))
}

var (
	kubeletError = regexp.MustCompile(`^E\d{4} .*?(?:err="((?:[^"\\]|\\.)*)|Error: (.*))`)
	aboutOthers  = regexp.MustCompile(`mirror pod|status for pod|write event|CrashLoopBackOff`) // what follows from an outage
)

// unanswered reports a component of which only that is known.
func (r *Report) unanswered(c string) {
	a, why := r.Health[c], c+" does not answer"
	evidence := a.URL + ": " + a.Err
	if a.Code != 0 {
		why, evidence = c+" is not ready", fmt.Sprintf("%s: %d%s", a.URL, a.Code, prefixed(", failing: ", strings.Join(a.Failing, ", ")))
	}
	next := "Read its log: l in :host."
	if runs := r.Runs(c); len(runs) > 0 {
		why += "; it was started " + r.ago(runs[0].Created)
	} else if unknown := r.Unknown[host.OfContainers]; unknown != "" {
		why, next = why+", and fathom cannot see why: "+unknown, ""
	}
	if m, p := r.Manifest(c), r.Process(c); p != nil && r.At.Sub(m.Changed) < settles && differing(m.Flags, p.Flags) != "" { // the old one takes half a minute to end
		r.add(finding.Critical, Unanswered, c, fmt.Sprintf("%s, because %s was changed %s: %s.", c+beingReplaced, path.Base(m.File), r.ago(m.Changed), differing(m.Flags, p.Flags)),
			"Check these flags. The new one starts when the old one has ended.", evidence)
		return
	}
	said := lastError(r.Logs[c].Since(r.At.Add(-time.Minute)))
	if c == host.Etcd && r.Logs[c].Since(r.At.Add(-time.Minute)).Last("failed to publish local member", "prober detected unhealthy status", "is starting a new election") != nil {
		r.add(finding.Critical, NoQuorum, c, "etcd runs, but does not reach enough other members for a quorum.",
			"Bring the others back, which loses nothing. If they are gone for good, run fathom recover.", quote(c, said))
		return
	}
	r.add(finding.Critical, Unanswered, c, why+".", next, evidence, quote(c, said))
}

var (
	unknownFlag = regexp.MustCompile(`unknown flag: --([\w.-]+)|flag provided but not defined: -+([\w.-]+)`)
	badValue    = regexp.MustCompile(`invalid (?:argument|value|boolean value) "(.*)" for (?:flag -|"--|-)([\w-]+)`)
	noFile      = regexp.MustCompile(`(/[^\s:"\\]+)\\?"?: (no such file or directory|permission denied|is a directory)`)
	otherHost   = regexp.MustCompile(`listen tcp (\S+):\d+: bind: cannot assign requested address`)
	takenPort   = regexp.MustCompile(`:(\d+): bind: address already in use`)
	// damage is what etcd and bbolt say of data that they cannot read.
	damage = []string{"failed to find database snapshot file", "snapshot file doesn't exist", "assertion failed", "freepages: failed to get all reachable pages",
		"invalid page type", "invalid freelist page", "page 0 already freed", "crc mismatch", "invalid database", "checksum error", "data inconsistency", "wal: ",
		"Was the raft log corrupted", "failed to open database", "failed to recover v3 backend", "unexpected fault address", "failed to unmarshal mvccpb", "file size too small"}
)

// exit explains why a component has last ended. It is nil if it has not, or if that was with an earlier manifest.
func (r *Report) exit(c string) *Cause {
	m, runs := r.Manifest(c), r.Runs(c)
	i := slices.IndexFunc(runs, func(c host.Container) bool { return !c.Finished.IsZero() })
	var run host.Container
	log := r.Logs[c]
	switch {
	case m == nil || r.works(c):
		return nil
	case i >= 0 && runs[i].Created.After(m.Changed) && (i == 0 || runs[0].Created.Sub(runs[i].Finished) < 10*time.Minute && r.At.Sub(runs[0].Created) < settles):
		run, log = runs[i], log.Since(runs[i].Created)
		log = log[:len(log)-len(log.Since(run.Finished.Add(time.Second)))]
	case len(runs) > 0 && runs[0].Running && r.Health[c].Refused && gaveUp(log.Since(runs[0].Created)): // the runtime has not noticed yet
		run.ExitCode, log = -1, log.Since(runs[0].Created)
	case r.Runtime.Version == "" && r.Health[c].Refused && len(log) > 0 && log[len(log)-1].At.After(m.Changed): // only the log is left
		run.Finished, run.ExitCode = log[len(log)-1].At, -1
	default:
		return nil
	}
	one := &Report{Evidence: r.Evidence}
	cause := one.exitOf(m, run, log)
	if cause.Since = m.Changed; cause.Cause != BadFlag {
		cause.Since = time.Time{}
	}
	if run.ExitCode >= 0 {
		cause.Evidence = append(cause.Evidence, fmt.Sprintf("it ended %s with exit code %d, in attempt %d", r.ago(run.Finished), run.ExitCode, run.Attempt+1))
	}
	return cause
}

const startsAgain = " The kubelet then starts the pod again."

func (r *Report) exitOf(m *host.Manifest, run host.Container, log host.Log) *Cause {
	c := m.Component
	add := func(kind, why, next string, said *host.Line) *Cause {
		return r.add(finding.Critical, kind, c, why, next, quote(c, said))
	}
	if said, x := matching(log, unknownFlag); said != nil {
		flag := cmp.Or(x[1:]...)
		return add(BadFlag, fmt.Sprintf("%s exits at once: unknown flag --%s (%s).", c, flag, place(m, flag)), "Correct or remove the flag."+startsAgain, said)
	}
	if said, x := matching(log, badValue); said != nil {
		return add(BadFlag, fmt.Sprintf("%s exits at once: --%s cannot be %q (%s).", c, x[2], x[1], place(m, x[2])), "Correct the value."+startsAgain, said)
	}
	if said, x := matching(log, takenPort); said != nil {
		if p, ok := r.Ports[x[1]]; ok {
			return add(PortTaken, fmt.Sprintf("%s cannot listen: port %s is taken by %s (process %d).", c, x[1], p.Name, p.PID), "End that process, or give it another port."+startsAgain, said)
		}
		return add(PortTaken, fmt.Sprintf("%s could not listen: port %s was taken.", c, x[1]), "See who has it with ss -ltnp. If nobody does, the next attempt will work.", said)
	}
	if said, x := matching(log, otherHost); said != nil {
		return add(BadFlag, fmt.Sprintf("%s cannot listen: %s, which %s names, is not an address of this node.", c, x[1], path.Base(m.File)),
			"Give the node that address back. A new one has to go into the manifests, the kubeconfigs and the certificates.", said)
	}
	last := lastError(log)
	if c == host.Etcd {
		if said := log.Last("permanently removed from the cluster", "has already been bootstrapped"); said != nil {
			return add(Removed, "etcd exits: the other members no longer take this one with the data that it has.", toRecover, said)
		}
		if said := log.Last(damage...); said != nil && log.Last("no space left on device", "permission denied", "read-only file system") == nil {
			what := "its data in " + r.DataDir() + " is damaged"
			if log.Last(damage[:2]...) != nil {
				what = "its database is missing, or older than its log (" + r.DataDir() + "/member/snap/db)"
			}
			return add(DataDamaged, "etcd exits: "+what+".", toRecover, said)
		}
	}
	if last == nil {
		last = &host.Line{}
	}
	if x := noFile.FindStringSubmatch(last.Text); x != nil {
		return r.missingFile(m, x[1], x[2], last)
	}
	switch {
	case run.Reason == "OOMKilled":
		return add(Exits, c+" was killed because it ran out of memory.", "Raise or remove its memory limit in "+m.File+", or free memory on the node.", nil)
	case run.Message != "":
		return add(Exits, c+" cannot be started: "+sentence(shortened(run.Message)), "Correct "+m.File+"."+startsAgain, nil)
	case last.Text == "":
		return add(Exits, c+" has ended, and its log does not say why.", "Look at journalctl -u "+r.Kubelet+": a probe may have failed. Restarting the kubelet ends a back-off.", nil)
	case strings.Contains(last.Text, "storage factory") && log.Last("Err: ") != nil: // the last line is the same for all troubles with etcd
		said := log.Last("Err: ")
		return add(Exits, c+" exits because it cannot connect to etcd: "+sentence(gist(said.Text)), "Compare its flags that begin with --etcd with those of etcd.", said)
	}
	for _, flag := range slices.Sorted(maps.Keys(m.Flags)) {
		if regexp.MustCompile(`(--|^|[^\w/.-])`+regexp.QuoteMeta(flag)+`[^\w-]`).MatchString(gist(last.Text)+" ") && strings.Contains(flag, "-") {
			return add(BadFlag, fmt.Sprintf("%s exits: %s (%s).", c, gist(last.Text), place(m, flag)), "Correct --"+flag+"."+startsAgain, last)
		}
	}
	return add(Exits, c+" exits: "+sentence(gist(last.Text)), "Read its log: l in :host.", last)
}

// missingFile explains a file that a component could not open.
func (r *Report) missingFile(m *host.Manifest, file, why string, said *host.Line) *Cause {
	c, next := m.Component, "Put the file there, or correct the flag."
	what := fmt.Sprintf("%s exits: it cannot open %s: %s", c, file, why)
	for _, flag := range slices.Sorted(maps.Keys(m.Flags)) {
		if m.Flags[flag] != file {
			continue
		}
		if slices.Contains(m.Unmounted, flag) {
			what, next = fmt.Sprintf("%s exits: %s is on the node, but not mounted in its pod", c, file), "Add a hostPath volume and a volumeMount for it to the manifest."
		}
		what += fmt.Sprintf(" (--%s in %s)", flag, place(m, flag))
		break
	}
	return r.add(finding.Critical, NoFile, c, what+".", next+startsAgain, quote(c, said))
}
