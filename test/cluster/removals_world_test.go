package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"fathom/internal/kube/manifests"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
)

// removalWorld is a random application on a node of its own. The sandbox provisions no volumes, so the test binds the
// pods in place of the scheduler.
type removalWorld struct {
	revertWorld
	sandbox   *sandbox
	evacuated bool // the node takes no more pods
}

// addNode adds a simulated node, which is named after the namespace.
func (w *removalWorld) addNode() *unstructured.Unstructured {
	like := w.get(w.parse("{apiVersion: v1, kind: Node, metadata: {name: worker-a1}}"))
	node := w.parse("{apiVersion: v1, kind: Node, metadata: {name: NS}, spec: {taints: [{key: reserved, effect: NoSchedule}]}}")
	node.SetLabels(like.GetLabels())
	node.Object["status"] = like.Object["status"]

	return w.create(node)
}

const (
	claimSpec = "{storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"

	workloadOfTwo = `{apiVersion: apps/v1, kind: %s, metadata: {name: %s, ownerReferences: [%s]},
  spec: {replicas: 2, selector: {matchLabels: {app: %[2]s}}, template: {metadata: {labels: {app: %[2]s}},
  spec: {schedulerName: test, terminationGracePeriodSeconds: 0, containers: [{name: app, image: app}], volumes: [%[4]s]}}, %s}}`
)

func (w *removalWorld) addApplication() inventory {
	local := func() string {
		return w.oneOf("", "{name: tmp, emptyDir: {}}", "{name: scratch, ephemeral: {volumeClaimTemplate: {spec: "+claimSpec+"}}}")
	}
	add := func(manifest string) { w.create(w.parse(manifest)) }

	const root = "{apiVersion: v1, kind: ConfigMap, name: root}"
	add("{apiVersion: v1, kind: ConfigMap, metadata: {name: root}}")
	add("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: shared}, spec: " + claimSpec + "}")
	add("{apiVersion: v1, kind: Service, metadata: {name: front, ownerReferences: [" + w.oneOf("", root) + "]}, spec: {clusterIP: None}}")

	add(fmt.Sprintf(workloadOfTwo, "Deployment", "web", w.oneOf("", root),
		"{name: shared, persistentVolumeClaim: {claimName: shared}}, "+local(), "strategy: {type: Recreate}"))
	add(fmt.Sprintf(workloadOfTwo, "StatefulSet", "db", w.oneOf("", root), local(), fmt.Sprintf(
		"podManagementPolicy: Parallel, persistentVolumeClaimRetentionPolicy: {whenScaled: %s, whenDeleted: %s}, "+
			"volumeClaimTemplates: [{metadata: {name: data}, spec: %s}]", w.oneOf("Retain", "Delete"), w.oneOf("Retain", "Delete"), claimSpec)))

	all := w.awaitState(func(all inventory) bool {
		running := slices.DeleteFunc(w.podsOf(all, ""), func(pod *corev1.Pod) bool { return pod.Status.Phase != corev1.PodRunning })
		return len(running) == 4 && all.findPendingPods(all["StatefulSet/db"]) == nil
	})

	for _, kind := range []string{"Secret", "ConfigMap", "PersistentVolumeClaim", "Secret"} {
		owners := sets.New[string]()
		for range 1 + w.random.IntN(2) {
			o := w.pick(all, "Pod Deployment StatefulSet ConfigMap Secret Service")
			owners.Insert(fmt.Sprintf("{apiVersion: %s, kind: %s, name: %s}", o.GetAPIVersion(), o.GetKind(), o.GetName()))
		}

		name, spec := w.newName("owned"), map[string]string{"PersistentVolumeClaim": "spec: " + claimSpec}[kind]
		all[kind+"/"+name] = w.create(w.parse(fmt.Sprintf("{apiVersion: v1, kind: %s, metadata: {name: %s, ownerReferences: [%s]}, %s}",
			kind, name, strings.Join(sets.List(owners), ","), spec)))
	}

	for _, name := range []string{"shared", "data-db-0", "data-db-1"} {
		if w.random.IntN(3) == 0 { // by mistake
			w.delete(all["PersistentVolumeClaim/"+name])
		}
	}

	return w.awaitState(func(inventory) bool { return true })
}

// podsOf returns the pods of a workload, or all.
func (w *removalWorld) podsOf(all inventory, workload string) (pods []*corev1.Pod) {
	for key, o := range all {
		if strings.HasPrefix(key, "Pod/"+workload) {
			pod, err := manifests.As[corev1.Pod](o)
			must(w.t, err)
			pods = append(pods, pod)
		}
	}

	return pods
}

// awaitRemovals waits until the controllers have carried out a change.
func (w *removalWorld) awaitRemovals(before inventory, r removal, subject *unstructured.Unstructured) inventory {
	workload := subject.GetName()
	if r.kinds == "Node" {
		workload = ""
	}
	remaining, _ := strconv.Atoi(r.input) // only a scale-down keeps pods

	return w.awaitState(func(now inventory) bool {
		if w.Action(r.id).Verb == "delete" {
			return !now.has(subject)
		}

		return len(slices.DeleteFunc(w.podsOf(before, workload), func(pod *corev1.Pod) bool { return !now.has(pod) })) == remaining
	})
}

// awaitState binds pods until a state is reached, and the garbage collector has nothing left to do in it.
func (w *removalWorld) awaitState(reached func(inventory) bool) (last inventory) {
	eventually(w.t, "the controllers to finish", func() error {
		previous := last
		last = w.list("v1 ConfigMap", "v1 Secret", "v1 Service", "apps/v1 Deployment", "apps/v1 ReplicaSet", "apps/v1 StatefulSet",
			"v1 Pod", "v1 PersistentVolumeClaim")
		delete(last, "ConfigMap/kube-root-ca.crt")

		held := w.bindPods(last)
		if !reached(last) || !maps.EqualFunc(previous, last, func(a, b *unstructured.Unstructured) bool { return a.GetUID() == b.GetUID() }) {
			return errors.New("objects are still coming or going")
		}

		for key, o := range last {
			if o.GetDeletionTimestamp() != nil && !held.Has(key) {
				return fmt.Errorf("%s is terminating", key)
			}
			for _, ref := range o.GetOwnerReferences() {
				if !last.has(&metav1.ObjectMeta{UID: ref.UID}) {
					return fmt.Errorf("%s has lost an owner", key)
				}
			}
		}

		return nil
	})

	return last
}

// bindPods schedules the pods whose PVCs exist, and returns the PVCs that scheduled pods hold.
func (w *removalWorld) bindPods(all inventory) sets.Set[string] {
	held := sets.New[string]()

	for _, pod := range w.podsOf(all, "") {
		var claims []string
		for _, volume := range pod.Spec.Volumes {
			if volume.PersistentVolumeClaim != nil {
				claims = append(claims, "PersistentVolumeClaim/"+volume.PersistentVolumeClaim.ClaimName)
			} else if volume.Ephemeral != nil {
				claims = append(claims, "PersistentVolumeClaim/"+pod.Name+"-"+volume.Name)
			}
		}

		unusable := func(key string) bool { return all[key] == nil || all[key].GetDeletionTimestamp() != nil }
		if pod.Spec.NodeName != "" {
			held.Insert(claims...)
		} else if !w.evacuated && !slices.ContainsFunc(claims, unusable) {
			binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name, UID: pod.UID}, Target: corev1.ObjectReference{Name: w.namespace}}
			_ = w.sandbox.kube.CoreV1().Pods(w.namespace).Bind(w.t.Context(), binding, metav1.CreateOptions{}) // the pod may be gone
		}
	}

	return held
}
