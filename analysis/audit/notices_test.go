package audit

import (
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
)

func TestRetiredNginxIsANoticeAndNoFinding(t *testing.T) {
	const objects = `
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: public}, spec: {controller: k8s.io/ingress-nginx}}
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: nginx.org/ingress-controller}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: old, namespace: shop}, spec: {ingressClassName: public, tls: [{}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: of-f5, namespace: shop}, spec: {ingressClassName: nginx, tls: [{}]}}`

	w := goodWorld(t)
	w.objects += objects
	report := w.audit(t)

	if len(report.Notices) != 1 || !slices.Equal(report.Notices[0].Objects, []string{"Ingress/shop/old"}) {
		t.Errorf("notices: %+v", report.Notices)
	}
	for _, check := range report.Checks {
		if check.Status == Fail {
			t.Errorf("%s fails", check.ID)
		}
	}
}

func TestTheRoleAllowsWhatNoticesRead(t *testing.T) {
	if !slices.ContainsFunc(Role(false).Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Resources, "ingressclasses") }) {
		t.Error("the role does not allow listing IngressClasses")
	}
}
