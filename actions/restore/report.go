package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/kube/manifests"
	"fathom/internal/kube/nested"
	"fathom/internal/run"
)

// readyTimeout is how long the last step waits for the restored objects.
const readyTimeout = 20 * time.Second

// readiness is the state of a restored object. It has no text if existing is all there is to it.
type readiness struct {
	ready bool
	text  string
}

func (e *execution) reportStep() actions.Step {
	return actions.Step{
		Title:   "Wait for the restored objects to become ready",
		Verb:    "get",
		Timeout: readyTimeout + time.Minute,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			restored := slices.DeleteFunc(slices.Clone(e.items), func(it *item) bool { return !it.hasSteps() || slices.Contains(e.skipped, it) })
			return e.describeResult(restored, awaitReady(ctx, c, r, restored)), nil
		},
	}
}

func awaitReady(ctx context.Context, c *cluster.Cluster, r actions.Request, items []*item) []readiness {
	states := make([]readiness, len(items))

	for deadline := time.Now().Add(readyTimeout); ; {
		run.Each(context.Background(), run.MostAtOnce, items, func(i int, it *item) {
			if !states[i].ready {
				states[i] = readReadiness(ctx, c, it)
			}
		})

		waiting := slices.IndexFunc(states, func(state readiness) bool { return !state.ready })
		if waiting < 0 || r.Stopping() || time.Now().After(deadline) {
			return states
		}

		r.Tell(items[waiting].target.String()+": "+states[waiting].text, 0, 0)
		if !run.Sleep(ctx, time.Second, nil) {
			return states
		}
	}
}

// describeResult returns a summary, and below it a line for each object that has a state.
func (e *execution) describeResult(items []*item, states []readiness) string {
	var ready, unready []string

	for i, state := range states {
		line := items[i].target.String() + ": " + state.text
		if !state.ready {
			unready = append(unready, "NOT ready  "+line)
		} else if state.text != "" {
			ready = append(ready, "Ready      "+line)
		}
	}

	summary := "all restored objects exist"
	if len(unready) > 0 {
		summary = fmt.Sprintf("%d ready, %d NOT ready", len(ready), len(unready))
	} else if len(ready) > 0 {
		summary = fmt.Sprintf("%d of %d ready", len(ready), len(ready))
	}

	if len(e.surprises) > 0 {
		summary += ", " + figure.Plural(len(e.surprises), "warning")
	}

	return strings.Join(slices.Concat([]string{summary}, e.surprises, unready, ready), "\n")
}

func readReadiness(ctx context.Context, c *cluster.Cluster, it *item) readiness {
	o, err := readObject(ctx, c, it.target)

	switch {
	case err != nil:
		return readiness{text: "unknown: " + cluster.Explain(err)}
	case o == nil || o.GetDeletionTimestamp() != nil:
		return readiness{text: "does not exist"}
	case it.isRevision():
		return readiness{ready: true}
	}

	phase := cmp.Or(nested.String(o, "status", "phase"), "Pending")

	switch it.resource() {
	case claims:
		return claimReadiness(it, o, phase)
	case volumes:
		return readiness{phase == "Bound" || phase == nested.String(it.saved, "status", "phase"), phase}
	case pods:
		return readiness{phase == "Succeeded" || hasTrueCondition(o, "Ready"), phase}
	case deployments, statefulSets, replicaSets, "replicationcontrollers":
		return workloadReadiness(o, intAt(o, "status", "readyReplicas"), intAt(o, "spec", "replicas"))
	case daemonSets:
		return workloadReadiness(o, intAt(o, "status", "numberReady"), intAt(o, "status", "desiredNumberScheduled"))
	case services:
		return serviceReadiness(ctx, c, o)
	default:
		return conditionReadiness(it, o)
	}
}

func claimReadiness(it *item, claim *unstructured.Unstructured, phase string) readiness {
	switch saved := volumeName(it.saved); {
	case phase != "Bound":
		return readiness{text: phase}
	case saved != "" && saved != volumeName(claim):
		return readiness{text: "Bound to " + volumeName(claim) + ", WITHOUT the data from " + saved}
	default:
		return readiness{true, "Bound to " + volumeName(claim)}
	}
}

func workloadReadiness(o *unstructured.Unstructured, ready, desired int64) readiness {
	if intAt(o, "status", "observedGeneration") < o.GetGeneration() {
		return readiness{text: "not yet observed by its controller"}
	}

	text := fmt.Sprintf("%d/%d pods ready", ready, desired)

	outdated := int64(0)
	switch o.GetKind() {
	case "Deployment", "StatefulSet":
		outdated = intAt(o, "status", "replicas") - intAt(o, "status", "updatedReplicas")
	case "DaemonSet":
		outdated = desired - intAt(o, "status", "updatedNumberScheduled")
	}
	if outdated > 0 {
		return readiness{text: fmt.Sprintf("%s, %d not updated", text, outdated)}
	}

	return readiness{ready >= desired, text}
}

func serviceReadiness(ctx context.Context, c *cluster.Cluster, service *unstructured.Unstructured) readiness {
	serviceType := corev1.ServiceType(nested.String(service, "spec", "type"))
	if serviceType == corev1.ServiceTypeExternalName {
		return readiness{ready: true}
	}

	kind := actions.Target{Group: discoveryv1.GroupName, Version: "v1", Resource: "endpointslices", Namespace: service.GetNamespace()}
	all, err := actions.ListObjects(ctx, c, kind.Resource, kind, discoveryv1.LabelServiceName+"="+service.GetName())
	if err != nil {
		return readiness{text: "endpoints unknown: " + cluster.Explain(err)}
	}

	served := slices.ContainsFunc(all, func(slice *unstructured.Unstructured) bool {
		return slices.ContainsFunc(manifests.Elements(slice, "endpoints"), func(endpoint *unstructured.Unstructured) bool {
			return !hasField(endpoint, "conditions", "ready") || boolAt(endpoint, "conditions", "ready")
		})
	})

	switch {
	case !served:
		return readiness{text: "no ready endpoints"}
	case serviceType == corev1.ServiceTypeLoadBalancer && !hasField(service, "status", "loadBalancer", "ingress"):
		return readiness{text: "external address pending"}
	default:
		return readiness{true, "has ready endpoints"}
	}
}

// conditionReadiness expects the condition that the saved object had.
func conditionReadiness(it *item, o *unstructured.Unstructured) readiness {
	types := []string{"Ready", "Available", "Established"}
	now := findCondition(o, types...)

	switch expected := findCondition(it.saved, types...).Type; {
	case now.Type != "":
		return readiness{now.Status == "True", strings.TrimSpace(now.Type + "=" + now.Status + " " + now.Reason)}
	case expected != "":
		return readiness{text: "no " + expected + " condition yet"}
	default:
		return readiness{ready: true}
	}
}
