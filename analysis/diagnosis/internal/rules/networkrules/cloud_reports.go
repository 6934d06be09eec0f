package networkrules

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/status"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

var syncFailures = rules.LoadBalancerFailures()

// failingToSync suspects an object whose load balancer has an address. Its status then shows no failure of a later change.
func failingToSync(of kinds.Resource, row feed.Row, otherwise finding.Verdict, now time.Time) *rules.Suspect {
	return &rules.Suspect{
		Meta: *kinds.MetaOf(row), Of: of, Row: row, Severity: finding.Warning, ReadAt: now,
		OnlyIfWarned: true, WarnedOf: syncFailures, Meanwhile: otherwise,
		Reason: rules.Reason{Cause: rules.LoadBalancer, Why: "The load balancer is not up to date.", Silent: "Its controller"},
	}
}

const (
	backendsAnnotation = "ingress.kubernetes.io/backends"
	// healthCheckTime is how long GKE may call a new backend unhealthy.
	healthCheckTime = 10 * time.Minute
)

// addCloudReports adds what the controllers of clouds say of the Ingresses in which the rules have found nothing.
func addCloudReports(s *rules.Facts, k *rules.Scanned, ingresses []*unstructured.Unstructured) {
	var found []*rules.Suspect

	for _, o := range ingresses {
		row, _ := kinds.RowOf(o, rules.IngressResource)
		in, ok := row.(*kinds.IngressRow)
		if !ok || in.Address == "" || k.Verdicts[in.ID()].Health != finding.Fine {
			continue
		}

		isOfCloud := o.GetAnnotations()[backendsAnnotation] != "" || strings.HasSuffix(in.Address, ".amazonaws.com")
		if x := unhealthyBackends(o, in, s.Now); x != nil {
			found = append(found, x)
		} else if isOfCloud {
			found = append(found, failingToSync(rules.IngressResource, in, k.Verdicts[in.ID()].Verdict, s.Now))
		}
	}

	k.AddUnlessSuspected(found)
}

// unhealthyBackends reads GKE's annotation. It returns nil if that has no failure.
func unhealthyBackends(o *unstructured.Unstructured, in *kinds.IngressRow, now time.Time) *rules.Suspect {
	var health map[string]string
	_ = json.Unmarshal([]byte(o.GetAnnotations()[backendsAnnotation]), &health) // other controllers have none

	var names []string
	anyServes := false

	for _, backend := range slices.Sorted(maps.Keys(health)) {
		if health[backend] == "UNHEALTHY" {
			names = append(names, describeBackend(backend, in))
		} else if !strings.Contains(backend, "default-http-backend") {
			anyServes = true
		}
	}
	if len(names) == 0 {
		return nil
	}

	failing := figure.Some(names, 2)
	return &rules.Suspect{
		Meta: in.Meta, Of: rules.IngressResource, Row: in, Severity: rules.PartialIf(anyServes), ReadAt: now,
		Grace: healthCheckTime, Meanwhile: finding.Is(finding.Progressing, ""),
		Reason: rules.Reason{
			Cause: rules.LoadBalancer, Short: "health check fails for " + failing, Since: cmp.Or(status.LastChange(o), in.Created),
			Why:  "The load balancer's health check fails for " + failing + ": UNHEALTHY in the annotation " + backendsAnnotation + ".",
			Next: "The check needs status 200 from / or the readiness probe's path, unless a BackendConfig sets another.",
		},
	}
}

// describeBackend finds the Service in a name like k8s1-16742a51-shop-web-8080-70b5ddce.
func describeBackend(backend string, in *kinds.IngressRow) string {
	name := ""
	for _, service := range in.Services.Split() {
		if strings.Contains(backend, "-"+in.Namespace+"-"+service+"-") && len(service) > len(name) {
			name = service
		}
	}

	if name == "" {
		return "backend " + backend
	}
	return "Service " + name
}
