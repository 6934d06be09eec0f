// An operator as Kubebuilder scaffolds it. It takes a lease, and calls each Widget available unless its spec says that it is broken.
package main

import (
	"context"
	"log"
	"os"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func widget() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "tools.example.io/v1", "kind": "Widget"}}
}

func main() {
	config := ctrl.GetConfigOrDie()
	// In a pod, the host's name is the pod's.
	lock := &resourcelock.LeaseLock{LeaseMeta: metav1.ObjectMeta{Namespace: "gadget-system", Name: "80807133.example.io"}, Client: kubernetes.NewForConfigOrDie(config).CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: os.Getenv("POD") + "_0b6e5f1c-7d57-4c0e-9a55-2f0a4c1d9e11"}}
	m, err := ctrl.NewManager(config, ctrl.Options{LeaderElection: true, LeaderElectionResourceLockInterface: lock, Metrics: server.Options{BindAddress: "0"}})
	if err != nil {
		log.Fatal(err)
	}
	err = ctrl.NewControllerManagedBy(m).For(widget()).Complete(reconcile.Func(func(ctx context.Context, r ctrl.Request) (ctrl.Result, error) {
		w := widget()
		if err := m.GetClient().Get(ctx, r.NamespacedName, w); err != nil {
			return ctrl.Result{}, client.IgnoreNotFound(err)
		}
		kind := "Available"
		if broken, _, _ := unstructured.NestedBool(w.Object, "spec", "broken"); broken {
			kind = "Degraded"
		}
		w.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": kind, "status": "True", "reason": "Reconciled", "message": "as its spec says",
			"observedGeneration": w.GetGeneration(), "lastTransitionTime": "2026-01-01T00:00:00Z"}}}
		return ctrl.Result{}, m.GetClient().Status().Update(ctx, w)
	}))
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(m.Start(ctrl.SetupSignalHandler()))
}
