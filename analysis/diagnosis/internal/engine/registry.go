package engine

import (
	"reflect"
	"slices"
	"sync"

	"k8s.io/client-go/kubernetes/scheme"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/networkrules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/diagnosis/internal/rules/storagerules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// allRules are in the order in which their passes finish.
var allRules = []rules.Rule{
	podrules.PodRule, podrules.NodeRule, statusrules.NamespaceRule,
	workloadrules.WorkloadRule, workloadrules.DeploymentRule, workloadrules.JobRule, workloadrules.CronJobRule,
	statusrules.StatusRule, workloadrules.ControllerRule, networkrules.WebhookRule, networkrules.ConversionRule, workloadrules.TemplateRule, storagerules.ClaimRule, networkrules.RouteRule,
	networkrules.ServiceRule, networkrules.IngressRule, networkrules.LoadBalancerRule, networkrules.DNSPolicyRule,
	workloadrules.QuotaRule, workloadrules.BudgetRule,
}

// judgeRow returns the first fault that a rule finds in a watched row, or nil.
func judgeRow(index *rules.Index, row feed.Row, clock *rules.Clock) *rules.Fault {
	for i := range allRules {
		if onRow := allRules[i].OnRow; onRow != nil {
			if fault := onRow(index, row, clock); fault != nil {
				return fault
			}
		}
	}

	return nil
}

// hasOwnRule reports whether a resource is judged by more than its status.
func hasOwnRule(of kinds.Resource) bool {
	return slices.ContainsFunc(allRules, func(r rules.Rule) bool { return r.Names(of) })
}

// scannedWith returns the resource whose scan judges the objects of a resource.
func scannedWith(of kinds.Resource) string {
	for i := range allRules {
		if r := &allRules[i]; r.ScannedWith != "" && r.Names(of) {
			return r.ScannedWith
		}
	}

	return rules.FullName(of)
}

// planFor returns the inputs of all rules that judge some resources.
func planFor(resources ...kinds.Resource) (all rules.Inputs) {
	for _, of := range resources {
		for _, r := range allRules {
			if !r.AppliesTo(of) {
				continue
			}

			if all.Include(r.Inputs); r.Start != nil {
				all.Scans = append(all.Scans, scannedWith(of))
			}
		}

		if slices.Contains(rules.Workloads, of.GVR) || of.GVR == kinds.Namespaces() {
			all.Watches = append(all.Watches, of.GVR)
		}
	}

	return all
}

// Judged reports whether the objects of a resource can have a verdict other than that their deletion hangs.
func Judged(of kinds.Resource) bool {
	known, ok := judgedKinds.Load(of)
	if !ok {
		known, _ = judgedKinds.LoadOrStore(of, isJudged(of))
	}

	return known.(bool)
}

// judgedKinds has the answers of [Judged], which is asked for each row.
var judgedKinds sync.Map

func isJudged(of kinds.Resource) bool {
	if slices.Contains(rules.NeverScanned, of.GVR.GroupResource().String()) {
		return kinds.Of(of.GVR) != nil && of.GVR != kinds.Events() && of.GVR != kinds.EndpointSlices()
	}
	builtin, err := scheme.Scheme.New(of.GVR.GroupVersion().WithKind(of.Kind))
	return err != nil || hasOwnRule(of) || reflect.ValueOf(builtin).Elem().FieldByName("Status").IsValid()
}
