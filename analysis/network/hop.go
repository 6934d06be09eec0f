package network

import (
	"cmp"
	"slices"
	"strings"

	"fathom/analysis/netpol"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// State is what a hop does to a connection.
type State uint8

// The states, worst last.
const (
	Passes State = iota
	Unknown
	Suspect // unknown, but it probably blocks
	BlocksSome
	Blocks
)

// String returns the state in a word or two.
func (s State) String() string {
	return [...]string{"passes", "unknown", "unknown", "blocks some", "blocks"}[s]
}

// Health returns how good that news is.
func (s State) Health() finding.Health {
	return [...]finding.Health{finding.Fine, finding.Unknown, finding.Degraded, finding.Degraded, finding.Down}[s]
}

// The stages of a path.
const (
	atClient      = "client"
	atDNS         = "DNS"
	atName        = "name"
	atEntry       = "entry"
	atCertificate = "certificate"
	atRoute       = "route"
	atService     = "service"
	atProxy       = "kube-proxy"
	atEndpoints   = "endpoints"
	atEgress      = "egress policy"
	atIngress     = "ingress policy"
	atOthers      = "other policies"
	atMesh        = "mesh"
	atPod         = "pod"
)

// What a client sees.
const (
	refusal      = "a refused connection"
	timeout      = "a timeout"
	reset        = "a reset connection"
	failedLookup = "a failed lookup"
)

// Hop is a step on the way of a connection. Its texts are untrusted.
type Hop struct {
	scan.Line
	Stage   string
	State   State
	Why     string
	Sees    string // what the client sees if it blocks
	Fix     string // the smallest change that would help
	Branch  bool   // it begins one of several ways that a route has
	Decides bool   // it is the answer

	isNodeLocal bool // it blocks because of internalTrafficPolicy
}

// fails says how the hop stops connections.
func (h *Hop) fails(state State, sees, fix string) { h.State, h.Sees, h.Fix = state, sees, fix }

// tracer follows one connection.
type tracer struct {
	*cluster
	from   *pod // nil: it comes from outside, or from a controller whose pods are not known
	client netpol.End
	dialed server // the address and port of the service, before kube-proxy changes them
	vague  bool   // the client may be a pod after all
	leaves bool   // it goes to an address that is no service or pod
	byNode bool   // for a client on another node, the answer may differ, even with the same [nodeTraits]
	hops   []*Hop
}

func (c *cluster) tracer(from *pod) *tracer {
	t := &tracer{cluster: c, from: from}
	if from != nil {
		t.client = c.end(from)
	}
	return t
}

// branch returns a tracer for the same client, without hops.
func (t *tracer) branch() *tracer {
	b := *t
	b.hops = nil
	return &b
}

// hop adds one that passes.
func (t *tracer) hop(stage string, of kinds.ObjectName, why string) *Hop {
	h := &Hop{Line: scan.Line{Object: of}, Stage: stage, Why: why}
	t.hops = append(t.hops, h)
	return h
}

// worst returns the first of the worst hops. Of those that are unknown, DNS comes last: it is seldom what was asked about.
func worst(hops []*Hop) *Hop {
	aside := func(h *Hop) bool { return h.State == Unknown && h.Stage == atDNS }
	return slices.MaxFunc(hops, func(a, b *Hop) int { return cmp.Or(cmp.Compare(a.State, b.State), before(aside(a), aside(b))) })
}

// verdict returns the answer that a hop gives, if none is worse.
func (h *Hop) verdict() string {
	at := map[string]string{atDNS: atDNS, atProxy: atProxy, atOthers: atOthers}[h.Stage]
	at = cmp.Or(at, "the "+h.Stage)
	lead := [...]string{
		Passes: "The configuration allows this connection.", Unknown: "Inconclusive.",
		Suspect:    "Probably fails at " + at + " with " + h.Sees + ".",
		BlocksSome: "Some connections fail at " + at + " with " + h.Sees + ".",
		Blocks:     "Fails at " + at + " with " + h.Sees + ".",
	}[h.State]
	if h.State == Passes {
		return lead
	}
	return strings.TrimSpace(lead + " " + h.Why + " " + h.Fix)
}

// behind says what else is in the way, so that nobody takes the first fix for the only one.
func behind(first *Hop, hops []*Hop) string {
	var stages []string
	for _, h := range hops {
		if h.State >= Suspect && h.Stage != first.Stage && !slices.Contains(stages, h.Stage) {
			stages = append(stages, h.Stage)
		}
	}
	return when(stages != nil, " Also check: "+strings.Join(stages, ", ")+".")
}
