package outage

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"fathom/cluster/discover"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/mask"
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
		add(Recovery, finding.Progressing, "started "+r.ago(r.Recovery.Began))
	}
	for _, c := range host.Components {
		health, facts := r.component(c)
		add(c, health, facts...)
	}
	switch p := r.Process(r.KubeletProgram()); {
	case !r.HasKubelet:
		add(r.Kubelet, finding.Unknown, "not configured on this node")
	case r.Health[r.Kubelet].OK():
		add(r.Kubelet, finding.Fine, "responding")
	case p != nil:
		add(r.Kubelet, finding.Unknown, fmt.Sprintf("running (PID %d), but not responding", p.PID))
	case r.kubeletStopped():
		add(r.Kubelet, finding.Down, "not running")
	default:
		add(r.Kubelet, finding.Unknown, r.Unknown[host.OfProcesses])
	}
	if r.Runtime.Down != "" {
		add(Runtime, finding.Down, "not responding")
	} else {
		unless(host.OfContainers, Runtime, r.Runtime.Version, r.podCount())
	}
	if r.HasKubelet {
		health, facts := r.endpointState()
		add(Endpoint, health, facts)
		health, facts = r.nodeState()
		add(Node, health, facts)
	}
	if r.Work != nil {
		for _, part := range []string{Network, DNS} {
			health, facts := r.addonState(part)
			add(part, health, facts)
		}
	}
	if r.Manifests == "" {
		add(Manifests, finding.Resting, r.Distribution+" has no static pods")
	} else {
		skipped := prefixed("; skipped (larger than 1 MiB): ", strings.Join(r.Oversized, ", "))
		unless(host.OfManifests, Manifests, figure.Plural(len(r.Files), "file")+" in "+r.Manifests+skipped)
	}
	var room []string
	for _, d := range r.Disks {
		room = append(room, figure.Bytes(d.Free)+" free in "+d.Path)
	}
	if add(Disks, finding.Fine, room...); len(room) == 0 {
		all[len(all)-1] = Part{Disks, finding.Unknown, "cannot read any of the default directories"}
	}
	unless(host.OfCertificates, Certificates, r.firstToEnd())
	add(Credentials, finding.Fine, prefixed("API server: ", base(r.Credentials.Kubeconfig)), prefixed("etcd: ", base(r.Credentials.Etcd)))
	if last := &all[len(all)-1]; last.Facts == "" {
		last.Health, last.Facts = finding.Unknown, "this node's credentials are not in use"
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
		return "none found"
	}
	first := slices.MinFunc(r.Certificates, func(a, b host.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	if first.NotAfter.Before(r.At) {
		return "a certificate expired " + r.ago(first.NotAfter)
	}
	return "next expiry in " + figure.Age(first.NotAfter.Sub(r.At))
}

func (r *Report) component(c string) (finding.Health, []string) {
	runs, answer := r.Runs(c), r.Health[c]
	var facts []string
	switch {
	case c == host.Etcd && r.EtcdUnit != nil:
		return r.etcdUnitState()
	case c == host.Etcd && r.Rancher.Datastore == discover.SQLite:
		return finding.Resting, []string{"not used: " + r.Distribution + " stores objects in SQLite (kine)"}
	case r.Manifests == "":
		return finding.Unknown, []string{"embedded in " + r.Distribution + "; no separate manifest or log"}
	case r.Unknown[host.OfManifests] != "":
		return finding.Unknown, []string{"manifest not read"}
	case r.Manifest(c) == nil && len(runs) == 0 && slices.ContainsFunc(r.Files, func(m host.Manifest) bool { return m.Component == c }):
		return finding.Down, []string{"its manifest is invalid"}
	case r.Manifest(c) == nil && len(runs) == 0:
		return finding.Resting, []string{"not on this node"}
	case len(runs) > 0 && runs[0].Running:
		facts = append(facts, "started "+r.ago(runs[0].Created))
	case len(runs) > 0 && !runs[0].Finished.IsZero():
		facts = append(facts, fmt.Sprintf("exited %s with exit code %d", r.ago(runs[0].Finished), runs[0].ExitCode))
	case r.containersKnown():
		facts = append(facts, "no container")
	}
	if len(runs) > 0 && runs[0].Attempt > 0 {
		facts = append(facts, figure.Plural(runs[0].Attempt, "restart"))
	}
	switch {
	case r.works(c):
		if slices.ContainsFunc(r.Causes, func(x Cause) bool { return x.Part == c && x.Severity > finding.Info }) {
			return finding.Fine, append([]string{"responding, but has a fault"}, facts...)
		}
		if probe := r.unconfirmedProbe(c); probe != "" {
			return finding.Unknown, append([]string{"responding, but " + probe + " could not be verified"}, facts...)
		}
		if waiting := len(r.backlogOf(c)); waiting > 0 {
			facts = append(facts, figure.Plural(waiting, "object")+" waiting")
		}
		if r.Work != nil && r.Work.Unread[c] != "" {
			return finding.Unknown, append([]string{"responding, but its backlog is unknown: " + mask.Text(r.Work.Unread[c])}, facts...)
		}
		return finding.Fine, append([]string{"responding"}, facts...)
	case answer.Code != 0:
		facts = append([]string{"not ready" + prefixed(": ", figure.Some(answer.Failing, 3))}, facts...)
	case answer.URL == "" && !r.containersKnown():
		return finding.Unknown, []string{"no probe that fathom can check"}
	case len(runs) == 0 || runs[0].Running:
		facts = append([]string{"not responding"}, facts...)
	}
	return finding.Down, facts
}

func (r *Report) endpointState() (finding.Health, string) {
	var servers []string
	for _, e := range r.Endpoints {
		if e.Invalid == "" && endpointProblem(e) != "" && !r.reachedByProxy(e) {
			return finding.Down, e.Server + " cannot be used"
		}
		if e.Answer.URL != "" {
			servers = append(servers, e.Server)
		}
	}

	if len(r.Endpoints) == 0 {
		return finding.Unknown, "not checked"
	}
	if own := r.Endpoints[0]; own.Answer.URL == "" {
		return finding.Unknown, "not checked: " + cmp.Or(own.Skipped, own.Invalid)
	}
	return finding.Fine, "responding at " + strings.Join(slices.Compact(servers), " and ")
}

func (r *Report) nodeState() (finding.Health, string) {
	switch node := r.Node; {
	case !r.RunsPods():
		return finding.Resting, "no kubelet on this server"
	case node.Missing:
		return finding.Down, node.Name + " is not registered"
	case !node.Registered:
		return finding.Unknown, "not read" + prefixed(": ", mask.Text(node.Err))
	case node.LeaseExpired:
		return finding.Down, "node Lease last renewed " + r.ago(node.Renewed)
	case !node.Ready():
		return finding.Down, node.Name + " is NotReady"
	case node.Renewed.IsZero(), r.failed[r.Kubelet]:
		return finding.Unknown, node.Name + " was Ready when the kubelet last reported"
	case len(node.NoSandbox) > 0:
		return finding.Progressing, node.Name + " is Ready; " + figure.Plural(len(node.NoSandbox), "pod") + " waiting for a sandbox"
	case node.Cordoned:
		return finding.Fine, node.Name + " is Ready and cordoned"
	}
	return finding.Fine, r.Node.Name + " is Ready"
}

// Verified reports whether the node was seen to work from end to end. Having no cause is not enough for that.
func (r *Report) Verified() bool {
	doubtful := func(p Part) bool {
		return p.Health != finding.Fine && p.Health != finding.Resting && p.Name != host.OfJournal
	}
	return r.Node.Ready() && !slices.ContainsFunc(r.Parts, doubtful)
}
