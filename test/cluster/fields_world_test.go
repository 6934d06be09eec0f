package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"fathom/internal/kube/manifests"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
)

// fieldScene is an entry of testdata/fields.yaml, which explains the fields.
type fieldScene struct {
	Subject string
	Objects []json.RawMessage
	Patches []json.RawMessage
	Pods    int
	Owners  []string
}

// fieldWorld is a scene in a namespace and on a node of its own.
type fieldWorld struct {
	*tenant
	scene fieldScene
	kinds []string            // those that it lists
	made  sets.Set[types.UID] // by the user, and not by a controller
}

func newFieldWorld(t *testing.T, s *sandbox, base *tenant, scene fieldScene) *fieldWorld {
	own := *base
	own.namespace = s.namespace(t)

	w := &fieldWorld{tenant: &own, scene: scene, made: sets.New[types.UID]()}
	w.kinds = []string{"v1 Pod", "v1 ConfigMap", "v1 PersistentVolumeClaim"}

	// The ServiceAccount admission rejects a pod until its controller has created this one.
	_, _ = s.kube.CoreV1().ServiceAccounts(w.namespace).Create(t.Context(),
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}, metav1.CreateOptions{})

	node := w.parse(`{apiVersion: v1, kind: Node, metadata: {name: NS, labels: {sandbox.example.io/simulated: "true", world: NS, disks: local}},
  spec: {taints: [{key: world, value: NS, effect: NoSchedule}]}}`)
	node.Object["status"] = w.get(w.parse("{apiVersion: v1, kind: Node, metadata: {name: worker-a1}}")).Object["status"]
	w.add(node)

	for _, manifest := range scene.Objects {
		w.add(w.parse(string(manifest)))
	}
	all := w.awaitPods()

	for _, patch := range scene.Patches {
		text := strings.ReplaceAll(string(patch), "NS", w.namespace)
		w.patch(w.parse(text), text)
		all = w.awaitPods()
	}

	for i, prefix := range scene.Owners {
		for j, key := range all.keysWith(prefix) {
			owner, kind := all[key], []string{"ConfigMap", "PersistentVolumeClaim"}[(i+j)%2]
			spec := map[string]string{"PersistentVolumeClaim": "spec: " + claimSpec}[kind]

			w.add(w.parse(fmt.Sprintf("{apiVersion: v1, kind: %s, metadata: {name: owned-%d-%d, ownerReferences: [{apiVersion: %s, kind: %s, name: %s}]}, %s}",
				kind, i, j, owner.GetAPIVersion(), owner.GetKind(), owner.GetName(), spec)))
		}
	}

	return w
}

func (w *fieldWorld) add(o *unstructured.Unstructured) {
	w.made.Insert(w.create(o).GetUID())

	kinds := []string{o.GetAPIVersion() + " " + o.GetKind()}
	if o.GetKind() == "Deployment" {
		kinds = append(kinds, "apps/v1 ReplicaSet")
	}

	for _, kind := range kinds {
		if o.GetKind() != "Node" && !slices.Contains(w.kinds, kind) {
			w.kinds = append(w.kinds, kind)
		}
	}
}

// remove keeps the world's controllers from working for the rest of the suite.
func (w *fieldWorld) remove(s *sandbox) {
	must(w.t, s.kube.CoreV1().Namespaces().Delete(w.t.Context(), w.namespace, metav1.DeleteOptions{}))
	_ = s.kube.CoreV1().Nodes().Delete(w.t.Context(), w.namespace, metav1.DeleteOptions{}) // it may have been collected
}

func (w *fieldWorld) read() inventory {
	all := w.list(w.kinds...)
	delete(all, "ConfigMap/kube-root-ca.crt")

	if node := w.get(w.parse("{apiVersion: v1, kind: Node, metadata: {name: NS}}")); node != nil {
		all["Node/"+node.GetName()] = node
	}

	return all
}

// keysWith orders by age, because generated names do not follow from the seed.
func (all inventory) keysWith(prefix string) []string {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
	slices.SortStableFunc(keys, func(a, b string) int {
		return all[a].GetCreationTimestamp().Compare(all[b].GetCreationTimestamp().Time)
	})

	return keys
}

// awaitPods waits until exactly the scene's pods run, and the controllers have caught up.
func (w *fieldWorld) awaitPods() (all inventory) {
	eventually(w.t, "the pods of "+w.namespace, func() error {
		all = w.read()

		running := 0
		for _, pod := range w.podsIn(all) {
			if pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodPending {
				return fmt.Errorf("pod %s is coming or going", pod.Name)
			}
			if pod.Status.Phase == corev1.PodRunning {
				running++
			}
		}
		if running != w.scene.Pods {
			return fmt.Errorf("%d pods are running", running)
		}

		for _, key := range all.keysWith("Deployment/") {
			d, err := manifests.As[appsv1.Deployment](all[key])
			must(w.t, err)

			if want := *d.Spec.Replicas; d.Status.UpdatedReplicas != want || d.Status.Replicas != want {
				return errors.New(key + " is rolling out")
			}
		}

		return w.findStaleStatus(all)
	})

	return all
}

// awaitStatus waits until the controllers have seen the latest change, and report the pods that exist.
func (w *fieldWorld) awaitStatus() (all inventory) {
	eventually(w.t, "the controllers of "+w.namespace, func() error {
		all = w.read()
		return w.findStaleStatus(all)
	})

	return all
}

func (w *fieldWorld) findStaleStatus(all inventory) error {
	for key, o := range all {
		status := func(field string) int64 {
			value, _, _ := unstructured.NestedInt64(o.Object, "status", field)
			return value
		}

		controlled := slices.DeleteFunc(w.podsIn(all), func(pod *corev1.Pod) bool {
			finished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
			return finished || pod.DeletionTimestamp != nil || !metav1.IsControlledBy(pod, o)
		})

		switch o.GetKind() {
		case "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController":
			if status("observedGeneration") < o.GetGeneration() {
				return errors.New(key + " is not observed")
			}
		case "Job":
			_, ended, _ := unstructured.NestedString(o.Object, "status", "completionTime")
			isEnding := strings.HasPrefix(o.GetName(), "done-") && !ended

			if isEnding || int(status("active")) != len(controlled) {
				return errors.New(key + " has not counted its pods")
			}
		}
	}

	return nil
}

func (w *fieldWorld) podsIn(all inventory) (pods []*corev1.Pod) {
	for _, key := range all.keysWith("Pod/") {
		pod, err := manifests.As[corev1.Pod](all[key])
		must(w.t, err)
		pods = append(pods, pod)
	}

	return pods
}

// findVanished returns the objects that the user made, and the pods with data, that have been deleted since before.
func (w *fieldWorld) findVanished(before, now inventory) (gone []*unstructured.Unstructured) {
	hasData := sets.New[types.UID]()
	for _, pod := range w.podsIn(before) {
		hasEmptyDir := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil })
		if hasEmptyDir && pod.Status.Phase == corev1.PodRunning && pod.Spec.NodeName == w.namespace {
			hasData.Insert(pod.UID)
		}
	}

	for key, o := range before {
		matters := w.made.Has(o.GetUID()) || hasData.Has(o.GetUID())
		remains := now[key] != nil && now[key].GetUID() == o.GetUID() && now[key].GetDeletionTimestamp() == nil

		if matters && !remains && o.GetDeletionTimestamp() == nil {
			gone = append(gone, o)
		}
	}

	return gone
}
