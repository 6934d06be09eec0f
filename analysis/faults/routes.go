package faults

import (
	"cmp"
	"context"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/network"
	"fathom/analysis/status"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// routeObject is an Ingress, or a custom resource with routes.
type routeObject struct {
	kinds.Meta
	row     feed.Row // nil for a custom resource
	changed time.Time
}

func routeObjectOf(o *unstructured.Unstructured, row feed.Row) routeObject {
	return routeObject{Meta: kinds.MetaFrom(o), row: row, changed: status.LastChange(o)}
}

// serviceVerdicts returns the verdict on a Service, by its pods.
type serviceVerdicts func(kinds.ObjectName) finding.Verdict

// judgeRoutes adds what :routes knows about some objects. A problem that another object causes is their verdict, but
// the row in the list of faults is that object's.
func (s *sweep) judgeRoutes(ctx context.Context, k *Scanned, of kinds.Resource, objects []routeObject, services serviceVerdicts) {
	if len(objects) == 0 {
		return
	}

	tracked, ledger := coverage.Track(ctx)
	diagnoses := network.Diagnose(tracked, s.Hub, of, s.Namespace)

	for _, gap := range ledger.Gaps() { // a tenant is not warned of IngressClasses or shared Gateways
		if s.Namespace == "" || gap.Level != coverage.Forbidden || gap.Resource == kinds.EndpointSlices().GroupResource().String() {
			coverage.Record(ctx, gap)
		}
	}

	for _, o := range objects {
		diagnosis := diagnoses[of.NameOf(&o.Meta)]
		level := partialIf(diagnosis.Partial)

		verdict := k.others[o.ID()].Verdict
		if diagnosis.Doubt != "" {
			verdict = finding.Verdict{Finding: finding.Finding{Why: diagnosis.Doubt}}
		}

		for _, problem := range diagnosis.Problems {
			origin := finding.Verdict{Health: finding.Down}
			if problem.Cause == network.NoEndpoint {
				origin = services(problem.Origin)
				problem.Why = strings.TrimSpace(problem.Why + " " + cmp.Or(origin.Meaning, origin.Why))
			}

			switch hasRow := problem.Origin.Name != "" && watchers.Selects(s.Namespace, problem.Origin.Namespace); {
			case origin.Health.IsFault() && hasRow:
				verdict = Reason{Cause: problem.Cause, Why: problem.Why, Since: origin.Since}.verdict(level)
			case origin.Health.IsFault(), origin.Cause == noPods, origin.Equal(finding.Verdict{}): // the last has no selector
				k.suspects = add(k.suspects, o.suspect(of, problem, level, s.Hub.Now()))
			case origin.Health == finding.Fine, verdict.Health.IsFault(), origin.Health == finding.Resting && diagnosis.Partial:
			default: // its pods are starting, scaled to 0 or unread
				verdict = origin
				verdict.Why = problem.Why
			}
		}

		if s.KeepAll {
			k.others[o.ID()] = calm{verdict, o.ResourceVersion}
		}
	}
}

func (o routeObject) suspect(of kinds.Resource, problem network.Problem, level finding.Severity, now time.Time) *suspect {
	x := &suspect{Meta: o.Meta, of: of, row: o.row, level: level, readAt: now, saw: Reason{Cause: problem.Cause, Short: problem.Short, Why: problem.Why}}

	// When the problem began is unknown, unless the object has just changed.
	if now.Sub(o.changed) < problem.Grace {
		x.grace = problem.Grace
		x.saw.Since = o.changed
		x.meanwhile = finding.Is(finding.Progressing, "")
		x.meanwhile.Why = problem.Why
	}

	return x
}

// verdictsOn returns the verdicts that a scan has on its Services.
func (k Scanned) verdictsOn(services []*kinds.ServiceRow, now time.Time) serviceVerdicts {
	ids := map[kinds.ObjectName]string{}
	for _, service := range services {
		ids[serviceResource.NameOf(service)] = service.ID()
	}

	suspects := map[string]*suspect{}
	for _, x := range k.suspects {
		if x.of == serviceResource && suspects[x.ID()] == nil {
			suspects[x.ID()] = x
		}
	}

	return func(name kinds.ObjectName) finding.Verdict {
		switch x := suspects[ids[name]]; {
		case ids[name] == "":
			return checking
		case x == nil:
			return k.others[ids[name]].Verdict
		case now.Sub(x.saw.Since) < x.grace:
			return x.meanwhile
		default:
			return x.saw.verdict(x.level)
		}
	}
}

// checkALBActions judges the backends of an Ingress that are actions of the AWS Load Balancer Controller.
func checkALBActions(in *kinds.IngressRow, exists func(service string) bool) *suspect {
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

	reason := Reason{Cause: "no service", Why: strings.Join(reasons, " ")}
	return &suspect{Meta: in.Meta, of: ingressResource, row: in, level: finding.Warning, saw: reason}
}

// danglingAliases finds the ExternalName Services that name a Service of this cluster which does not exist.
func (s *sweep) danglingAliases(ctx context.Context, services []*kinds.ServiceRow) (found []*suspect) {
	ctx, record := s.beyondSelection(ctx)
	defer record()

	absent := map[kinds.ObjectName]bool{}
	for _, service := range services {
		absent[serviceResource.NameOf(service)] = false
	}

	for _, alias := range services {
		target, ok := network.AliasTarget(alias.External)
		if !ok || alias.Type != "ExternalName" {
			continue
		}

		if _, known := absent[target]; !known {
			absent[target] = s.Hub.Get(ctx, kinds.Services(), target.Namespace, target.Name).Absent()
		}
		if absent[target] {
			reason := Reason{Cause: "no service", Why: network.DanglingAlias(serviceResource.NameOf(alias), target)}
			found = append(found, &suspect{Meta: alias.Meta, of: serviceResource, row: alias, level: finding.Warning, saw: reason})
		}
	}

	return found
}
