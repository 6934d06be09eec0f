package kube

import (
	"testing"

	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testorigin"
	"fathom/ui/pane"
	"fathom/watchers/kinds"
)

func TestACoveredListReleasesItsRequests(t *testing.T) {
	o := testorigin.New()
	o.PutYAML(t, "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}")
	o.Put(podKind().Resource, usedPod("web"))

	p, err := NewResource(testenv.OfOrigin(t, o), pane.Ref{View: "namespaces"}, namespaceKind(), false)
	if err != nil {
		t.Fatal(err)
	}
	reserved := &p.uses.reserved

	for _, visit := range []string{"first visit", "second visit"} {
		p.Open()
		p.Follow()
		until(t, "the requests on the "+visit, func() bool {
			p.Sync()
			return reserved.table != nil && reserved.table.Of(kinds.ObjectName{Kind: "Namespace", Name: "shop"}).Requested.MilliCPU == 100
		})

		if p.Close(); reserved.table == nil {
			t.Errorf("%s: the requests are gone before the list is trimmed", visit)
		}
		if p.Trim(true); *reserved != (reservations{gen: reserved.gen}) {
			t.Errorf("%s: a trimmed list keeps %+v", visit, *reserved)
		}
	}
}
