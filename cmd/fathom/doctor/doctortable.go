package doctor

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/plain"
	"fathom/internal/safe"
)

// section is a table of the report with its notes.
type section struct {
	rows  [][]string
	notes []string
}

func (s *section) row(cells ...string) { s.rows = append(s.rows, cells) }

// note adds a note, unless text is empty.
func (s *section) note(before, text string) {
	if text != "" {
		s.notes = append(s.notes, before+text)
	}
}

// WriteTable writes the report as tables for people. It passes all text through package safe, because names, errors and
// certificates are untrusted.
func (r Report) WriteTable(w io.Writer) error {
	var b strings.Builder
	for _, s := range r.sections() {
		b.WriteString(plain.Table(s.rows...))
		for _, n := range s.notes {
			fmt.Fprintf(&b, "  %s\n", safe.String(n))
		}
		b.WriteString("\n")
	}
	if r.Problem != "" {
		fmt.Fprintf(&b, "No cluster available: %s\n", safe.String(r.Problem))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func (r Report) sections() []section {
	mode := "read-write"
	if r.ReadOnly {
		mode = "read-only"
	}
	id := r.Identity
	all := []section{{rows: [][]string{{"MODE", mode}, {"CONTEXT", cmp.Or(id.Context, "none")}, {"CLUSTER", cmp.Or(id.Cluster, "none")},
		{"USER", cmp.Or(id.User, "none")}, {"NAMESPACE", cmp.Or(id.Namespace, "none")}}}}
	all[0].note("WARNING: ", id.Override)
	if r.Kubernetes != nil {
		all = append(all, r.Kubernetes.section())
	}
	if r.Kubernetes != nil && len(r.Kubernetes.Components) > 0 {
		all = append(all, r.Kubernetes.componentSection())
	}
	if r.Etcd != nil {
		all = append(all, r.Etcd.section())
	}
	if r.Etcd != nil && len(r.Etcd.Members) > 0 {
		all = append(all, r.Etcd.healthSection())
	}
	if r.EtcdPods != nil {
		all = append(all, r.EtcdPods.section())
	}
	if len(r.Certificates) > 0 {
		s := section{rows: [][]string{{"CERTIFICATE", "WHERE", "EXPIRES", "DAYS LEFT", "STATUS"}}}
		for _, c := range r.Certificates {
			s.row(c.Use, c.Source, c.NotAfter.UTC().Format(time.DateOnly), fmt.Sprint(c.DaysLeft), c.Status)
		}
		all = append(all, s)
	}
	if len(r.Access) > 0 {
		s := section{rows: [][]string{{"CAN I", "", "IN NAMESPACE", "", "FOR"}}}
		if !slices.ContainsFunc(r.Access, func(a AccessReport) bool { return a.Error == "" }) {
			s.note("permission checks failed: ", r.Access[0].Error)
		} else {
			for _, a := range r.Access {
				s.row(a.Verb, a.Resource, a.where(), a.answer(), a.For)
			}
		}
		all = append(all, s)
	}
	for _, m := range r.Missing {
		s := section{rows: [][]string{{"MISSING", m.What}, {"  why", m.Why}, {"  fix", m.Fix}}}
		if len(m.Tried) > 0 {
			s.row("  tried", strings.Join(m.Tried, ", "))
		}
		all = append(all, s)
	}
	return all
}

func (k *KubeReport) section() section {
	s := section{rows: [][]string{{"API SERVER", "FROM", "STATUS", "LATENCY", "VERSION", "RESOURCES"}}}
	if k.Reachable {
		state := "reachable"
		if k.Failure != "" && k.Failure != cluster.Forbidden { // a proxy answers for a server that is down
			state = string(k.Failure)
		}
		s.row(k.Server, k.Source, state, latency(k.LatencyMS), cmp.Or(k.Version, "unknown"), fmt.Sprint(k.Resources))
	} else {
		s.row(k.Server, k.Source, string(cmp.Or(k.Failure, cluster.Unreachable)))
	}
	failing := func(what string, checks []cluster.Check) {
		for _, c := range checks {
			if !c.OK {
				s.note(what+" ", c.Name+" fails: "+c.Why)
			}
		}
	}
	failing("livez", k.Livez)
	failing("readyz", k.Readyz)
	s.note("NOTE: ", k.Changed)
	for _, p := range k.Partial {
		s.note("API discovery failed: ", p)
	}
	s.note("", k.Error)
	switch k.Failure {
	case cluster.Down: // its own next step is this command
		s.note("", "Run sudo fathom on a control-plane node to find the cause.")
	case cluster.NotServed:
		s.note("", "Check that the kubeconfig's server is an API server.")
	}
	return s
}

func (e *EtcdReport) section() section {
	s := section{rows: [][]string{{"ETCD", "NAME", "STATUS", "LATENCY", "VERSION", "ROLE"}}}
	for _, p := range e.Endpoints {
		switch {
		case p.Reachable:
			s.row(p.Endpoint, p.Name, "reachable", latency(p.LatencyMS), p.Version, p.Role)
		case p.Denied:
			s.row(p.Endpoint, cmp.Or(p.Name, "?"), "denied")
		case p.Peers == raft.Connected:
			s.row(p.Endpoint, p.Name, "connected to its peers")
		case p.Peers == raft.Unknowable:
			s.row(p.Endpoint, p.Name, "unknown")
		default:
			s.row(p.Endpoint, cmp.Or(p.Name, "?"), "unreachable")
		}
		for _, x := range append([]string{p.Error}, p.Errors...) {
			s.note(p.Endpoint+": ", x)
		}
	}
	s.note("discovered from ", e.Source)
	if len(e.Unverified) > 0 {
		s.note("WARNING: ", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY is set: certificates are not verified for "+strings.Join(e.Unverified, ", ")+
			". Other members are still verified.")
	}
	if !slices.ContainsFunc(e.Findings, func(f FindingReport) bool { return f.Kind == raft.Elsewhere }) {
		s.note("WARNING: ", e.Elsewhere)
	}
	if e.Elsewhere == "" && e.SameCluster == "yes" {
		s.note("", "the API server uses this etcd")
	}
	return s
}

// where returns the namespace that the question was about.
func (a AccessReport) where() string {
	if a.AllNamespaces {
		return "(all)"
	}
	return cmp.Or(a.Namespace, "-")
}

func (a AccessReport) answer() string {
	switch {
	case a.Error != "":
		return "unknown: " + a.Error
	case !a.Allowed:
		return "no"
	case a.Blocked:
		return "yes, but blocked by read-only mode"
	default:
		return "yes"
	}
}

func latency(ms float64) string { return fmt.Sprintf("%.1f ms", ms) }
