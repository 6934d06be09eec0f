package doctor

import (
	"cmp"
	"slices"
	"strings"

	"fathom/analysis/raft"
	"fathom/cluster/discover"
	"fathom/internal/finding"
	"fathom/watchers/etcd"
)

// MemberReport is the verdict on one etcd member.
type MemberReport struct {
	Name     string `json:"name"`
	MemberID string `json:"memberId,omitempty"` // hexadecimal
	Role     string `json:"role"`
	Health   string `json:"health"`          // "fine", "progressing", "degraded", "down" or "unknown"
	Cause    string `json:"cause,omitempty"` // the kind of its finding, or its state
	Text     string `json:"text,omitempty"`
}

// FindingReport is a finding about etcd.
type FindingReport struct {
	Kind     string         `json:"kind"`
	Severity string         `json:"severity"`
	Members  []string       `json:"members"` // names
	Text     string         `json:"text"`
	Next     string         `json:"next"`
	Effects  []EffectReport `json:"effects"`

	isFailure bool
}

// EffectReport is what follows from a finding.
type EffectReport struct {
	Kind    string   `json:"kind"`
	Members []string `json:"members"` // names
	Text    string   `json:"text"`
}

// addHealth adds the judge's verdicts to what is known about the endpoints.
func (e *EtcdReport) addHealth(r *raft.Report) {
	e.Pending = r.Pending
	e.NotChecked = r.NotChecked
	if !r.Kine {
		e.Quorum = r.Quorum.Summary()
	}

	isUnknown := func(m *raft.Member) bool { return m.Verdict.Health == finding.Unknown }
	lacksVerdict := !r.Polled || slices.ContainsFunc(r.Members, isUnknown)
	e.isUndecided = len(r.Pending) > 0 && lacksVerdict

	for _, m := range r.Members {
		e.addMember(m)
	}

	for _, f := range r.Findings {
		isMissingLogin := len(f.Members) == 1 && e.needsLoginAt(r.Member(f.Members[0]).Endpoint)
		isOutage := f.IsOutage() && !isMissingLogin

		effects := []EffectReport{}
		for _, effect := range f.Effects {
			effects = append(effects, EffectReport{Kind: effect.Cause, Members: append([]string{}, r.Names(effect.Members)...), Text: effect.Why})
		}

		e.Findings = append(e.Findings, FindingReport{
			Kind: f.Cause, Severity: f.Severity.String(), Members: append([]string{}, r.Names(f.Members)...), Text: f.Why, Next: f.Next,
			Effects: effects, isFailure: isOutage || f.HasExpiredCertificate(),
		})
	}
}

func (e *EtcdReport) needsLoginAt(endpoint string) bool {
	return slices.ContainsFunc(e.Endpoints, func(p EndpointReport) bool { return p.needsLogin && p.Endpoint == endpoint })
}

func (e *EtcdReport) addMember(m *raft.Member) {
	report := MemberReport{
		Name: m.GetName(), Role: string(m.Role), Health: m.Verdict.Health.String(), Cause: m.Verdict.Cause, Text: m.Verdict.Why,
	}
	if m.MemberID != 0 {
		report.MemberID = m.ID()
	}
	e.Members = append(e.Members, report)

	hasEndpoint := false
	for i := range e.Endpoints {
		if p := &e.Endpoints[i]; p.leadsTo(m) {
			hasEndpoint = true
			p.describe(m)
		}
	}
	if hasEndpoint || len(m.ClientURLs) == 0 {
		return
	}

	e.Endpoints = append(e.Endpoints, EndpointReport{
		Endpoint: m.ClientURLs[0], Learned: true, MemberID: report.MemberID, Name: m.Name, Learner: m.IsLearner,
		Peers: m.Hearsay, Error: m.Name + " advertises this address, which does not lead to it from this machine",
	})
}

// leadsTo goes by who has answered at the endpoint or, if nobody has, by the address.
func (p *EndpointReport) leadsTo(m *raft.Member) bool {
	if p.MemberID != "" && m.Role != etcd.Kine {
		return p.MemberID == m.ID()
	}

	return p.Endpoint == m.Endpoint || slices.ContainsFunc(m.ClientURLs, func(u string) bool { return discover.Same(u, p.Endpoint) })
}

func (p *EndpointReport) describe(m *raft.Member) {
	p.Name = cmp.Or(m.Name, p.Name)

	isOnlyLate := !p.Reachable && !p.Denied && m.Reachable && p.Endpoint == m.Endpoint
	if isOnlyLate { // the judge's deadlines follow the member's latency
		p.Reachable = true
		p.Error = ""
		p.LatencyMS = milliseconds(m.StatusRTT)
		p.Version = m.Version
		p.Learner = m.IsLearner
		p.MemberID = m.ID()
	}

	switch {
	case p.Reachable && m.Reachable:
		p.Role, p.Leader = string(m.Role), m.Role == etcd.Leader
	case !p.Reachable && !p.Denied:
		p.Peers = m.Hearsay
	}
}

func (e *EtcdReport) healthSection() section {
	s := section{rows: [][]string{{"ETCD MEMBER", "ROLE", "STATUS", "REASON"}}}
	for _, m := range e.Members {
		s.row(m.Name, m.Role, m.Health, m.Cause)
	}

	s.note("", e.Quorum)
	for _, f := range e.Findings {
		s.note(strings.ToUpper(f.Severity)+": ", f.Text)
		for _, effect := range f.Effects {
			s.note("  effect: ", effect.Text)
		}
		s.note("  next: ", f.Next)
	}
	s.note("not checked: ", strings.Join(e.NotChecked, "; "))

	return s
}

// Pending names the measurements of etcd that had not ended at the timeout.
func (r Report) Pending() []string {
	if r.Etcd == nil {
		return nil
	}

	return r.Etcd.Pending
}

// IsUndecided reports whether the timeout came before the verdict on an etcd member.
func (r Report) IsUndecided() bool { return r.Etcd != nil && r.Etcd.isUndecided }
