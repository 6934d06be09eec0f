package outage

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"fathom/analysis/finding"
	"fathom/internal/figure"
	"fathom/watchers/host"
)

// Part is a part of a node, and how it is doing.
type Part struct {
	Name   string
	Health finding.Health
	Facts  string // untrusted
}

func (r *Report) parts() (all []Part) {
	add := func(name string, health finding.Health, facts ...string) {
		if i := slices.IndexFunc(r.Causes, func(c Cause) bool { return c.Part == name && c.Severity > finding.Info }); i >= 0 {
			health = finding.Faulty(r.Causes[i].Finding).Health
		}
		all = append(all, Part{name, health, strings.Join(slices.DeleteFunc(facts, func(f string) bool { return f == "" }), "; ")})
	}
	unless := func(unknown, name string, facts ...string) {
		if why := r.Unknown[unknown]; why != "" {
			add(name, finding.Unknown, why)
		} else {
			add(name, finding.Fine, facts...)
		}
	}
	if r.Recovery != nil {
		add(Recovery, finding.Progressing, "begun "+r.ago(r.Recovery.Began))
	}
	for _, c := range host.Components {
		health, facts := r.component(c)
		add(c, health, facts...)
	}
	switch p := r.Process(r.KubeletProgram()); {
	case !r.HasKubelet:
		add(r.Kubelet, finding.Unknown, "none is set up here")
	case r.Health[r.Kubelet].OK():
		add(r.Kubelet, finding.Fine, "answers")
	case p != nil:
		add(r.Kubelet, finding.Unknown, fmt.Sprintf("runs as process %d, but does not answer", p.PID))
	default:
		unless(host.OfProcesses, r.Kubelet, "does not run")
	}
	unless(host.OfContainers, Runtime, cmp.Or(r.Runtime.Version, "does not answer"), prefixed("", r.podCount()))
	if r.Manifests == "" {
		add(Manifests, finding.Resting, r.Distribution+" has no static pods")
	} else {
		unless(host.OfManifests, Manifests, figure.Plural(len(r.Files), "file")+" in "+r.Manifests)
	}
	var room []string
	for _, d := range r.Disks {
		room = append(room, figure.Bytes(d.Free)+" free in "+d.Path)
	}
	if add(Disks, finding.Fine, room...); len(room) == 0 {
		all[len(all)-1] = Part{Disks, finding.Unknown, "none of the usual folders can be read"}
	}
	unless(host.OfCertificates, Certificates, r.firstToEnd())
	add(Credentials, finding.Fine, prefixed("API server: ", base(r.Credentials.Kubeconfig)), prefixed("etcd: ", base(r.Credentials.Etcd)))
	if last := &all[len(all)-1]; last.Facts == "" {
		last.Health, last.Facts = finding.Unknown, "none of this node is in use"
	}
	for _, what := range []string{host.OfLogs, host.OfJournal} {
		if why := r.Unknown[what]; why != "" {
			add(what, finding.Unknown, why)
		}
	}
	return all
}

func base(file string) string { return strings.TrimPrefix(path.Base(file), ".") }

func (r *Report) podCount() string {
	if r.Runtime.Version == "" {
		return ""
	}
	n := 0
	for _, p := range r.Pods {
		if slices.ContainsFunc(p.Containers, func(c host.Container) bool { return c.Running }) {
			n++
		}
	}
	return figure.Plural(n, "pod") + " running"
}

func (r *Report) firstToEnd() string {
	if len(r.Certificates) == 0 {
		return "none was found"
	}
	first := slices.MinFunc(r.Certificates, func(a, b host.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	if first.NotAfter.Before(r.At) {
		return "the first ended " + r.ago(first.NotAfter)
	}
	return "the first ends in " + figure.Age(first.NotAfter.Sub(r.At))
}

func (r *Report) component(c string) (finding.Health, []string) {
	runs, answer := r.Runs(c), r.Health[c]
	var facts []string
	switch {
	case r.Manifests == "":
		return finding.Unknown, []string{"runs inside " + r.Distribution + ", which has no manifest or log for it"}
	case r.Unknown[host.OfManifests] != "":
		return finding.Unknown, []string{"its manifest was not read"}
	case r.Manifest(c) == nil && len(runs) == 0:
		return finding.Resting, []string{"does not run here"}
	case len(runs) > 0 && runs[0].Running:
		facts = append(facts, "started "+r.ago(runs[0].Created))
	case len(runs) > 0 && !runs[0].Finished.IsZero():
		facts = append(facts, fmt.Sprintf("ended %s with exit code %d", r.ago(runs[0].Finished), runs[0].ExitCode))
	case r.Runtime.Version != "":
		facts = append(facts, "no container")
	}
	if len(runs) > 0 && runs[0].Attempt > 0 {
		facts = append(facts, figure.Plural(runs[0].Attempt, "restart"))
	}
	switch {
	case r.works(c):
		if slices.ContainsFunc(r.Causes, func(x Cause) bool { return x.Part == c && x.Severity > finding.Info }) {
			return finding.Fine, append([]string{"answers, but has a fault"}, facts...)
		}
		return finding.Fine, append([]string{"answers"}, facts...)
	case answer.Code != 0:
		facts = append([]string{"not ready" + prefixed(": ", figure.Some(answer.Failing, 3))}, facts...)
	case answer.URL == "" && r.Runtime.Version == "":
		return finding.Unknown, []string{"it has no probe that fathom asks"}
	case len(runs) == 0 || runs[0].Running:
		facts = append([]string{"no answer"}, facts...)
	}
	return finding.Down, facts
}
