// Package webhooks finds the admission and conversion webhooks that make requests fail, because they fail closed and
// the API server cannot reach their Service.
package webhooks

import (
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"fathom/internal/figure"
	"fathom/watchers"
)

// Hook is a webhook that fails closed, and is served by a Service.
type Hook struct {
	Name    string // empty for a conversion
	Field   string // where its object declares it: "webhooks[check.example.com]"
	Service types.NamespacedName
	Port    int32
	Rules   []admissionv1.RuleWithOperations // nil for a conversion

	title, effect string
}

// FailClosed returns the hooks of a ValidatingWebhookConfiguration, a MutatingWebhookConfiguration or a CRD.
// Any other object has none.
func FailClosed(o *unstructured.Unstructured) []Hook {
	switch o.GroupVersionKind().Group {
	case admissionv1.GroupName:
		return admissionHooks(o)
	case "apiextensions.k8s.io":
		return conversionHooks(o)
	default:
		return nil
	}
}

func admissionHooks(o *unstructured.Unstructured) (hooks []Hook) {
	for _, fields := range watchers.ObjectsAt(o.Object, "webhooks") {
		var w admissionv1.ValidatingWebhook // a mutating one has the same fields, and one more
		if runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &w) != nil {
			continue
		}

		failsClosed := ptr.Deref(w.FailurePolicy, admissionv1.Fail) == admissionv1.Fail
		if !failsClosed || w.ClientConfig.Service == nil || len(w.Rules) == 0 || isDeactivated(w) {
			continue
		}

		hook := hookAt(w.ClientConfig.Service)
		hook.Field = "webhooks[" + w.Name + "]"
		hook.Name = w.Name
		hook.Rules = w.Rules
		hook.title = "Webhook " + w.Name + " (failurePolicy Fail)"
		hook.effect = describeRejected(w.Rules)
		hooks = append(hooks, hook)
	}

	return hooks
}

// isDeactivated recognizes the webhooks that istioctl leaves in place, but turns off.
func isDeactivated(w admissionv1.ValidatingWebhook) bool {
	return w.ObjectSelector != nil && w.ObjectSelector.MatchLabels["istio.io/deactivated"] == "never-match"
}

func conversionHooks(crd *unstructured.Unstructured) []Hook {
	var service admissionv1.ServiceReference

	fields, found, _ := unstructured.NestedMap(crd.Object, "spec", "conversion", "webhook", "clientConfig", "service")
	if !found || runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &service) != nil {
		return nil
	}

	stored, _, _ := unstructured.NestedStringSlice(crd.Object, "status", "storedVersions")
	versions := sets.New(stored...)
	for _, version := range watchers.ObjectsAt(crd.Object, "spec", "versions") {
		if version["served"] == true || version["storage"] == true {
			versions.Insert(watchers.TextAt(version, "name"))
		}
	}
	if len(versions) < 2 { // nothing is ever converted
		return nil
	}

	hook := hookAt(&service)
	hook.Field = "spec.conversion.webhook"
	hook.title = "The conversion webhook"
	hook.effect = "Requests fail if they need conversion between versions " + strings.Join(sets.List(versions), ", ") + "."

	return []Hook{hook}
}

func hookAt(s *admissionv1.ServiceReference) Hook {
	return Hook{Service: types.NamespacedName{Namespace: s.Namespace, Name: s.Name}, Port: ptr.Deref(s.Port, 443)}
}

func describeRejected(rules []admissionv1.RuleWithOperations) string {
	resources := sets.New[string]()
	for _, rule := range rules {
		resources.Insert(rule.Resources...)
	}

	if resources.HasAny("*", "*/*") {
		return "All requests that match its rules are rejected."
	}

	return "Matching requests for " + figure.Some(sets.List(resources), 3) + " are rejected."
}

// Outage says why calls of the hook fail now. It returns "" if they do not, or if the backend is not [Backend.Known].
func (h Hook) Outage(b Backend) string {
	var problem string

	switch {
	case !b.Known() || b.External:
		return ""
	case b.Absent:
		problem = "does not exist"
	case len(b.ports) > 0 && !slices.Contains(b.ports, fmt.Sprint(h.Port)):
		problem = fmt.Sprintf("has no port %d, only %s", h.Port, strings.Join(b.ports, ", "))
	case b.Ready == 0:
		problem = "has no ready endpoints"
	default:
		return ""
	}

	return fmt.Sprintf("%s calls Service %s, which %s. %s", h.title, h.Service, problem, h.effect)
}
