package networkrules

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/network"
	"fathom/analysis/status"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// routeObject is an Ingress, or a custom resource with routes.
type routeObject struct {
	kinds.Meta
	row     feed.Row // nil for a custom resource
	changed time.Time

	reported *rules.Suspect // by its own status; may be nil
}

func routeObjectOf(o *unstructured.Unstructured, row feed.Row) routeObject {
	return routeObject{Meta: kinds.MetaFrom(o), row: row, changed: status.LastChange(o)}
}

// serviceVerdicts returns the verdict on a Service, by its pods.
type serviceVerdicts func(kinds.ObjectName) finding.Verdict

// judgeRoutes adds what :routes knows about some objects. A problem that another object causes is their verdict, but
// the row in the list of faults is that object's.
func judgeRoutes(ctx context.Context, s *rules.Facts, k *rules.Scanned, of kinds.Resource, objects []routeObject, services serviceVerdicts) {
	if len(objects) == 0 {
		return
	}

	var shared *network.SharedRoutes
	if s.Comparison != nil {
		shared = s.Comparison.Routes
	}

	tracked, ledger := coverage.Track(ctx)
	diagnoses := shared.Diagnose(tracked, s.Hub, of, s.Namespace)

	for _, gap := range ledger.Gaps() { // a tenant is not warned of IngressClasses or shared Gateways
		if s.Namespace == "" || gap.Level != coverage.Forbidden || gap.Resource == kinds.EndpointSlices().GroupResource().String() {
			coverage.Record(ctx, gap)
		}
	}

	k.Problems = map[network.Problem]finding.Verdict{}
	k.Hosts = map[kinds.ObjectName][]string{}

	for _, o := range objects {
		diagnosis := diagnoses[of.NameOf(&o.Meta)]
		level := rules.PartialIf(diagnosis.Partial)

		for _, served := range diagnosis.Hosts {
			k.Hosts[served.By] = append(k.Hosts[served.By], served.Host)
		}

		verdict := k.Verdicts[o.ID()].Verdict
		if saysNothing := verdict.Equal(finding.Verdict{}); saysNothing && diagnosis.Works { // a Mapping has no status
			verdict = finding.Is(finding.Fine, "")
		}
		if diagnosis.Doubt != "" {
			verdict = finding.Verdict{Finding: finding.Finding{Why: diagnosis.Doubt}}
		}

		var suspects []*rules.Suspect
		for _, found := range diagnosis.Problems {
			problem, origin := found, finding.Verdict{Health: finding.Down}
			if problem.Cause == network.NoEndpoint {
				origin = services(problem.Origin)
				problem.Why = strings.TrimSpace(problem.Why + " " + cmp.Or(origin.Meaning, origin.Why))
			}

			own := origin
			own.Why = problem.Why

			switch hasRow := problem.Origin.Name != "" && watchers.Selects(s.Namespace, problem.Origin.Namespace); {
			case origin.Health.IsFault() && hasRow:
				own = rules.Reason{Cause: problem.Cause, Why: problem.Why, Since: origin.Since}.Verdict(level)
				verdict = own
			case origin.Health.IsFault(), origin.Cause == noPods, origin.Equal(finding.Verdict{}): // the last has no selector
				x := o.suspect(of, problem, level, s.Now)
				own = verdictAt(x, s.Now)
				suspects = append(suspects, x)
			case origin.Health == finding.Fine: // its pods are ready, and its EndpointSlices have yet to follow
				own = finding.Is(finding.Progressing, "")
				own.Why = found.Why
			case verdict.Health.IsFault(), origin.Health == finding.Resting && diagnosis.Partial:
			default: // its pods are starting, scaled to 0 or unread
				verdict = own
			}

			k.Problems[found] = o.withStatus(own, s.Now)
		}

		if o.reported != nil {
			continue
		}
		for _, x := range suspects {
			k.Suspects = add(k.Suspects, x)
		}

		k.Verdicts[o.ID()] = rules.Versioned{Verdict: verdict, Version: o.ResourceVersion}
		if verdict.Health.IsFault() {
			k.Victims = append(k.Victims, &rules.Suspect{Meta: o.Meta, Of: of})
		}
	}
}

// withStatus adds the object's own reason to that of a route. The status does not say which route it is about.
func (o routeObject) withStatus(route finding.Verdict, now time.Time) finding.Verdict {
	if o.reported == nil || !route.Health.IsFault() {
		return route
	}

	if status := verdictAt(o.reported, now); status.Health.IsFault() {
		route.Why += " Status: " + status.Why
	}
	return route
}

func (o routeObject) suspect(of kinds.Resource, problem network.Problem, level finding.Severity, now time.Time) *rules.Suspect {
	x := &rules.Suspect{Meta: o.Meta, Of: of, Row: o.row, Severity: level, ReadAt: now}
	x.Reason = rules.Reason{Cause: problem.Cause, Short: problem.Short, Why: problem.Why, MissingPort: problem.MissingPort}

	// When the problem began is unknown, unless the object has just changed.
	if now.Sub(o.changed) < problem.Grace {
		x.Grace = problem.Grace
		x.Reason.Since = o.changed
		x.Meanwhile = finding.Is(finding.Progressing, "")
		x.Meanwhile.Why = problem.Why
	}

	return x
}

// verdictsOn returns the verdicts that a scan has on its Services.
func verdictsOn(k rules.Scanned, services []*kinds.ServiceRow, now time.Time) serviceVerdicts {
	ids := map[kinds.ObjectName]string{}
	for _, service := range services {
		ids[rules.ServiceResource.NameOf(service)] = service.ID()
	}

	suspects := map[string]*rules.Suspect{}
	for _, x := range k.Suspects {
		if x.Of == rules.ServiceResource && suspects[x.ID()] == nil {
			suspects[x.ID()] = x
		}
	}

	return func(name kinds.ObjectName) finding.Verdict {
		switch x := suspects[ids[name]]; {
		case ids[name] == "":
			return rules.Checking
		case x == nil:
			return k.Verdicts[ids[name]].Verdict
		default:
			return verdictAt(x, now)
		}
	}
}

func verdictAt(x *rules.Suspect, now time.Time) finding.Verdict {
	if now.Sub(x.Reason.Since) < x.Grace {
		return x.Meanwhile
	}

	return x.Reason.Verdict(x.Severity)
}

// checkALBActions judges the backends of an Ingress that are actions of the AWS Load Balancer Controller.
func checkALBActions(in *kinds.IngressRow, exists func(service string) bool) *rules.Suspect {
	var reasons []string
	for _, name := range in.Undefined.Split() {
		reasons = append(reasons, "Backend "+name+" sets its port name to use-annotation, but annotation alb.ingress.kubernetes.io/actions."+name+" is missing.")
	}

	for _, name := range in.Services.Split() {
		if isBackend := strings.Contains(","+string(in.Backends), ","+name+":"); !isBackend && !exists(name) {
			reasons = append(reasons, "A load balancer action forwards to Service "+name+", which does not exist.")
		}
	}

	if reasons == nil {
		return nil
	}

	reason := rules.Reason{Cause: "no service", Why: strings.Join(reasons, " ")}
	return &rules.Suspect{Meta: in.Meta, Of: rules.IngressResource, Row: in, Severity: finding.Warning, Reason: reason}
}

// danglingAliases finds the ExternalName Services that name a Service of this cluster which does not exist.
func danglingAliases(ctx context.Context, s *rules.Facts, services []*kinds.ServiceRow) (found []*rules.Suspect) {
	ctx, record := s.BeyondSelection(ctx)
	defer record()

	absent := map[kinds.ObjectName]bool{}
	for _, service := range services {
		absent[rules.ServiceResource.NameOf(service)] = false
	}

	var unlisted []kinds.ObjectName
	for _, alias := range services {
		target, ok := network.AliasTarget(alias.External)
		if _, known := absent[target]; ok && alias.Type == "ExternalName" && !known {
			absent[target] = false
			unlisted = append(unlisted, target)
		}
	}

	var mu sync.Mutex
	run.Each(ctx, s.Hub.ListsAtOnce(), unlisted, func(_ int, target kinds.ObjectName) {
		lookup := s.Hub.Get(ctx, kinds.Services(), target.Namespace, target.Name)

		mu.Lock()
		defer mu.Unlock()
		absent[target] = lookup.Absent()
	})

	for _, alias := range services {
		if target, ok := network.AliasTarget(alias.External); ok && alias.Type == "ExternalName" && absent[target] {
			reason := rules.Reason{Cause: "no service", Why: network.DanglingAlias(rules.ServiceResource.NameOf(alias), target)}
			found = append(found, &rules.Suspect{Meta: alias.Meta, Of: rules.ServiceResource, Row: alias, Severity: finding.Warning, Reason: reason})
		}
	}

	return found
}
