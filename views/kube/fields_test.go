package kube

import (
	"slices"
	"testing"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testorigin"
	"fathom/ui/pane"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

func TestFieldsOfIngresses(t *testing.T) {
	o := testorigin.New()
	secure := &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: "b", Namespace: "shop", UID: "b"}}
	secure.Spec.TLS = []networkingv1.IngressTLS{{}} // with the controller's default certificate
	secure.Status.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: "192.0.2.1"}}
	o.Put(kinds.ResourceOf(kinds.Ingresses()), &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: "a", Namespace: "shop", UID: "a"}}, secure)
	p, err := NewResource(testenv.OfOrigin(t, o), pane.Ref{View: "ingresses", Namespace: "shop"}, ingressKind(), false)
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	defer p.Close()
	synced(t, p, 2)
	out := p.Printed(false)
	for i, want := range [][2]any{{"", "80"}, {"192.0.2.1", "80, 443"}} {
		if got := [2]any{out.Values[i][slices.Index(out.Keys, "address")], out.Values[i][slices.Index(out.Keys, "ports")]}; got != want {
			t.Errorf("address and ports are %q; want %q", got, want)
		}
	}
}

// The API server has this column for CRDs and roles. On screen, the age says the same.
func TestCreatedAtIsOnlyAField(t *testing.T) {
	cols := tableColumns([]feed.TableColumn{{Name: "Name", Format: "name"}, {Name: "Created At", Type: "date"}})
	row := &watchers.TableRow{Meta: kinds.Meta{Created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}}
	if len(cols) != 1 || cols[0].Key != "createdAt2" || !cols[0].Data || cols[0].Value(row) != "2026-01-02T03:04:05Z" {
		t.Errorf("columns %+v", cols)
	}
}
