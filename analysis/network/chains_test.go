package network

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/run"
	"fathom/test/kit/testlive"
	"fathom/watchers"
)

func TestTracesDoNotWaitForEachOther(t *testing.T) {
	const roundTrip = time.Second // of the bubble's clock

	synctest.Test(t, func(t *testing.T) {
		server := testlive.Start(t)
		server.Delay = roundTrip
		server.Define("networking.k8s.io/v1", "NetworkPolicy")

		var hosts []string
		for i := range 9 {
			hosts = append(hosts, fmt.Sprint("api-", i))
			server.Put(object("v1", "Service", "shop/"+hosts[i], "spec: {clusterIP: None, selector: {app: "+hosts[i]+"}, ports: [{port: 80}]}"))
			server.Put(running("shop/"+hosts[i]+" labels: {app: "+hosts[i]+"}", "n1", fmt.Sprint("10.1.0.", i+1), ""))
		}

		tracer := NewTracer(server.Hub(watchers.Options{}))
		client := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}
		trace := func(_ int, host string) {
			if way := tracer.Trace(t.Context(), client, host, "80"); way.Pod != host {
				t.Errorf("%s: got %+v", host, way)
			}
		}
		trace(0, hosts[0]) // reads what all have in common

		began := time.Now()
		run.Each(t.Context(), run.MostAtOnce, hosts[1:], trace)

		if chain := time.Since(began) / roundTrip; chain > 1 {
			t.Errorf("a chain of %d requests", chain)
		}
	})
}

func TestServicesThatShareManyPodsAreAllSampled(t *testing.T) {
	hosts := []string{"ledger", "ledger-headless"}

	var objects []string
	for _, host := range hosts {
		objects = append(objects, object("v1", "Service", "shop/"+host, "spec: {clusterIP: None, selector: {app: ledger}, ports: [{port: 80}]}"))
	}
	for i := range 201 { // one more than a sample
		objects = append(objects, running(fmt.Sprint("shop/ledger-", i, " labels: {app: ledger}"), "n1", fmt.Sprint("10.9.0.", i+1), ""))
	}

	tracer := NewTracer(origin(t, objects...).Hub(t))
	client := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}

	for _, host := range hosts {
		tracer.Trace(t.Context(), client, host, "80")
		if !tracer.sampled.Has(serviceName("shop", host)) {
			t.Errorf("the unread pods of %s would count as addresses outside the cluster", host)
		}
	}
}
