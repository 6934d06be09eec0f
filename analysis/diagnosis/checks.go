package diagnosis

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"fathom/analysis/diagnosis/internal/engine"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/analysis/network"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// What a comparison of two states sees of the rules.
type (
	Check      = rules.Check
	Comparison = rules.Comparison
)

// PodsRefused is the cause of a workload whose pods admission rejects.
const PodsRefused = rules.PodsRefused

// bySettings are the resources whose faults follow from settings, and not only from what a controller has reported.
var bySettings = slices.Concat(rules.WithTemplates, rules.AffectWorkloads,
	[]string{"resourcequotas", "poddisruptionbudgets.policy", rules.FullName(rules.NetworkPolicies)})

func isJudgedBySettings(r cluster.Resource) bool {
	return slices.Contains(bySettings, r.FullName()) || r.Kind != "Ingress" && network.HasRoutes(kinds.Discovered(r))
}

func extendsAPIServer(r cluster.Resource) bool {
	return r.Kind == "ValidatingWebhookConfiguration" || r.Kind == "MutatingWebhookConfiguration" || r.Kind == "APIService"
}

// Checks runs the diagnosis once on a state that does not change, and returns what the rules have found in some namespaces.
// The namespace "" stands for admission webhooks and aggregated APIs. It records the gaps in the context's ledger.
func Checks(ctx context.Context, hub *watchers.Hub, namespaces []string, comparison *Comparison) (all []Check) {
	own := engine.New(hub)
	if len(namespaces) > rules.FewNamespaces {
		comparison = new(*comparison)
		comparison.Routes = &network.SharedRoutes{}
	}

	var mu sync.Mutex
	run.Each(ctx, rules.FewNamespaces, namespaces, func(_ int, namespace string) {
		demand := Demand{Namespace: namespace, Workloads: true, Local: true, Kinds: isJudgedBySettings}
		if namespace == "" {
			demand = Demand{Kinds: extendsAPIServer}
		}
		demand.Requested = func() Request { return Request{Comparison: comparison} }

		found := awaitChecks(ctx, hub.Group(), own.Subscribe(demand))

		mu.Lock()
		defer mu.Unlock()
		all = append(all, found...)
	})

	slices.SortFunc(all, func(a, b Check) int {
		return cmp.Or(
			cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name),
			cmp.Compare(a.Object.Kind, b.Object.Kind), cmp.Compare(a.Why, b.Why), cmp.Compare(a.Subject, b.Subject),
		)
	})
	return all
}

func awaitChecks(ctx context.Context, group *run.Group, s *Subscription) []Check {
	defer group.Stop()

	changed := make(chan struct{}, 1)
	group.Go("checking a state", func(ctx context.Context) { s.Run(ctx, func() { run.Wake(changed) }) })

	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}

		switch progress := s.Progress(); {
		case progress.Done:
			coverage.Record(ctx, progress.Gaps...)
			return s.Checks()
		case progress.Err != nil:
			coverage.Record(ctx, watchers.GapOf("API resources", progress.Err))
			return nil
		}
	}
}

// JudgesVariable reports whether one of the [Checks] can depend on the literal value of an environment variable.
func JudgesVariable(name, value string) bool { return workloadrules.JudgesVariable(name, value) }
