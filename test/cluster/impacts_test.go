//go:build proof

package cluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/internal/kube/impact"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testsandbox"
	"fathom/ui/pane"
)

// TestProofImpacts makes seeded changes under the real controllers, and compares the ready pods with what their confirmations said.
func TestProofImpacts(t *testing.T) {
	const changes, leastReached, mostUnknown = 30, 24, 3

	s := ownForSafetyCheck(t)
	confirmations := scenario.NewConfirmations(t, testsandbox.Open(t, s.options(t)))
	random := rand.New(rand.NewPCG(91, 1))
	reached, unknown := 0, 0

	for i := range changes {
		kind := []string{"delete", "drain", "taint", "scale", "rollout"}[i%5]

		t.Run(fmt.Sprint(i, "-", kind), func(t *testing.T) {
			w := &impactWorld{sandbox: s, t: t, Rand: random, namespace: s.namespace(t), kinds: map[string]string{}}
			defer w.remove()

			isReached, isUnknown := w.check(confirmations, kind)
			if isReached {
				reached++
			}
			if isUnknown {
				unknown++
			}
		})
	}

	if t.Logf("of %d changes, %d reached their lowest point, and %d were unknown", changes, reached, unknown); reached < leastReached || unknown > mostUnknown {
		t.Errorf("want at least %d, and at most %d", leastReached, mostUnknown)
	}
}

// impactWorld is a namespace with random workloads, on nodes that have no other pods.
type impactWorld struct {
	*sandbox
	*rand.Rand
	t         *testing.T
	namespace string
	kinds     map[string]string // by the name of the workload, which is also its pods' label app
}

func (w *impactWorld) oneOf(choices ...string) string { return choices[w.IntN(len(choices))] }

func (w *impactWorld) check(confirmations scenario.Confirmations, kind string) (isReached, isUnknown bool) {
	w.populate(kind)
	change, input := w.choose(kind)

	q, override, report := confirmations.Foresee(w.t, change, input)
	w.t.Log(strings.Join(report.Lines(), "\n"))

	before, lowest := w.countReady(), w.watchLowest()
	w.carryOut(q, input, override)
	after := w.countReady()

	isReached = true
	for app, least := range lowest() {
		said := impact.Workload{Now: before[app], Lowest: before[app], After: before[app]} // no row means no effect
		if i := slices.IndexFunc(report.Workloads, func(row impact.Workload) bool { return row.Name == app }); i >= 0 {
			said = report.Workloads[i]
		}

		isAfterWrong := said.After != impact.Unknown && said.After != after[app]
		if said.Now != before[app] || least < said.Lowest || isAfterWrong {
			w.t.Errorf("%s had %d, %d and %d ready pods; the confirmation said %s", app, before[app], least, after[app], said.Course())
		}

		isReached, isUnknown = isReached && least == said.Lowest, isUnknown || said.After == impact.Unknown
	}

	return isReached, isUnknown
}

func (w *impactWorld) populate(kind string) {
	w.addWorkload("web", "Deployment", kind)
	w.addWorkload("db", w.oneOf("StatefulSet", "Deployment"), kind)
	w.addWorkload("other", w.oneOf("DaemonSet", "StatefulSet", "Deployment"), kind)

	if budget := w.oneOf("", "maxUnavailable: 1", "minAvailable: 1", "minAvailable: 50%"); budget != "" {
		w.Apply(w.t, fmt.Sprintf("---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: %s}, "+
			"spec: {%s, selector: {matchLabels: {app: web}}}}", w.namespace, budget))
	}
	w.Settle(w.t, w.namespace)
}

func (w *impactWorld) addWorkload(name, kind, change string) {
	const onePerNode = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
		"[{labelSelector: {matchLabels: {app: %s}}, topologyKey: kubernetes.io/hostname}]}},"

	replicas, spec, placement := 1+w.IntN(7), "", ""
	if spread := w.IntN(3) == 0; spread && change != "rollout" && kind != "DaemonSet" { // so that some pods stay Pending
		replicas, placement = 2+w.IntN(3), fmt.Sprintf(onePerNode, name)
	}

	switch kind {
	case "Deployment":
		spec = fmt.Sprintf("replicas: %d, ", replicas) + w.oneOf("", "", "strategy: {type: Recreate},",
			"strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}},", "strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 50%}},")
	case "StatefulSet":
		spec = fmt.Sprintf("replicas: %d, podManagementPolicy: %s,", min(replicas, 4), w.oneOf("OrderedReady", "Parallel"))
	default:
		spec = w.oneOf("", "updateStrategy: {rollingUpdate: {maxUnavailable: 50%}},")
	}

	w.kinds[name] = kind
	w.Apply(w.t, fmt.Sprintf("---\n{apiVersion: apps/v1, kind: %s, metadata: {name: %s, namespace: %s}, spec: {%s selector: {matchLabels: {app: %[2]s}}, "+
		"template: {metadata: {labels: {app: %[2]s}}, spec: {%[5]s terminationGracePeriodSeconds: 1, containers: [{name: app, image: 'app:1'}]}}}}",
		kind, name, w.namespace, spec, placement))
}

func (w *impactWorld) choose(kind string) (change pane.ActMsg, input string) {
	act := func(id string, targets ...actions.Target) pane.ActMsg {
		action, _ := registry.Lookup(id)
		return pane.ActMsg{Action: action, Targets: targets}
	}

	pods := slices.DeleteFunc(w.pods().Items, func(pod corev1.Pod) bool { return pod.Spec.NodeName == "" })
	w.Shuffle(len(pods), func(i, j int) { pods[i], pods[j] = pods[j], pods[i] })

	switch kind {
	case "delete":
		var marked []actions.Target
		for _, pod := range pods[:min(1+w.IntN(3), len(pods))] {
			marked = append(marked, w.targetOf("", "Pod", pod.Name))
		}
		return act("objects.delete", marked...), ""
	case "drain", "taint":
		onNode := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Labels["app"] == "web" })
		return act("nodes."+kind, w.targetOf("", "Node", pods[onNode].Spec.NodeName)), map[string]string{"taint": "repair:NoExecute"}[kind]
	case "scale":
		name := w.oneOf("web", "db")
		have, _ := strconv.Atoi(w.Kubectl(w.t, "get", w.kinds[name], name, "-n", w.namespace, "-o", "jsonpath={.spec.replicas}"))
		return act("workloads.scale", w.targetOf("apps", w.kinds[name], name)), strconv.Itoa((have + 1 + w.IntN(8)) % 9)
	default:
		name := w.oneOf("web", "db", "other")
		return act("workloads.image", w.targetOf("apps", w.kinds[name], name)), "app:2"
	}
}

func (w *impactWorld) targetOf(group, kind, name string) actions.Target {
	target := actions.Target{Kind: kind, Group: group, Version: "v1", Resource: strings.ToLower(kind) + "s", Name: name}
	target.UID = strings.TrimSpace(w.Kubectl(w.t, "get", target.Resource, name, "-n", w.namespace, "-o", "jsonpath={.metadata.uid}"))
	if kind != "Node" {
		target.Namespace = w.namespace
	}

	return target
}

// carryOut returns when the controllers are at rest. It stops a drain that only a PDB keeps from ending.
func (w *impactWorld) carryOut(q pane.Question, input, override string) {
	done := make(chan []actions.Outcome, 1)
	go func() { done <- q.Run(input, override) }()

	waitUntil(w.t, "the change to end", func(context.Context) bool {
		if len(done) == 0 && w.isBlocked(q) {
			q.Stop()
		}
		return len(done) > 0
	})
	for _, outcome := range <-done {
		if outcome.Status != actions.Done && outcome.Status != actions.Stopped {
			w.t.Fatalf("%s: %s", outcome.Status, outcome.Message)
		}
	}

	if q.Action.ID == "nodes.taint" {
		waitUntil(w.t, "the pods to leave", func(context.Context) bool {
			return !slices.ContainsFunc(w.pods().Items, func(pod corev1.Pod) bool { return pod.Spec.NodeName == q.Targets[0].Name })
		})
	}
	w.Settle(w.t, w.namespace)
}

func (w *impactWorld) isBlocked(q pane.Question) bool {
	waitsForBudget := func() bool {
		running := slices.DeleteFunc(slices.Clone(q.Progress().Steps), func(step actions.StepProgress) bool { return step.Phase != actions.Running })
		return len(running) > 0 && !slices.ContainsFunc(running, func(step actions.StepProgress) bool { return !strings.Contains(step.Doing, "disruption budget") })
	}
	if !waitsForBudget() {
		return false
	}

	w.Settle(w.t, w.namespace)
	budget, err := w.kube.PolicyV1().PodDisruptionBudgets(w.namespace).Get(w.t.Context(), "web", metav1.GetOptions{})
	must(w.t, err)

	isStarting := slices.ContainsFunc(w.pods().Items, func(pod corev1.Pod) bool { return pod.Spec.NodeName != "" && !isCountedAsReady(&pod) })
	return budget.Status.DisruptionsAllowed == 0 && len(budget.Status.DisruptedPods) == 0 && !isStarting && waitsForBudget()
}

func (w *impactWorld) pods() *corev1.PodList {
	list, err := w.kube.CoreV1().Pods(w.namespace).List(w.t.Context(), metav1.ListOptions{})
	must(w.t, err)

	slices.SortStableFunc(list.Items, func(a, b corev1.Pod) int {
		return strings.Compare(a.Labels["app"]+a.Spec.NodeName, b.Labels["app"]+b.Spec.NodeName)
	})
	return list
}

// isCountedAsReady does not use fathom's own definition.
func isCountedAsReady(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

func (w *impactWorld) countReady() map[string]int { return w.count(readyApps(w.pods())) }

// readyApps returns the workload of each ready pod.
func readyApps(list *corev1.PodList) map[types.UID]string {
	apps := map[types.UID]string{}
	for i := range list.Items {
		if pod := &list.Items[i]; isCountedAsReady(pod) {
			apps[pod.UID] = pod.Labels["app"]
		}
	}

	return apps
}

func (w *impactWorld) count(apps map[types.UID]string) map[string]int {
	counts := map[string]int{}
	for name := range w.kinds {
		counts[name] = 0
	}
	for _, app := range apps {
		counts[app]++
	}

	return counts
}

// watchLowest sees every change of a pod. Its result waits until the watch has arrived at the present, and returns the minima.
func (w *impactWorld) watchLowest() func() map[string]int {
	list := w.pods()
	events, err := w.kube.CoreV1().Pods(w.namespace).Watch(w.t.Context(), metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	must(w.t, err)

	var mu sync.Mutex
	ready := readyApps(list)
	lowest := w.count(ready)

	go func() {
		for event := range events.ResultChan() {
			pod, ok := event.Object.(*corev1.Pod)
			if !ok {
				return
			}

			mu.Lock()
			if delete(ready, pod.UID); event.Type != watch.Deleted && isCountedAsReady(pod) {
				ready[pod.UID] = pod.Labels["app"]
			}
			for app, count := range w.count(ready) {
				lowest[app] = min(lowest[app], count)
			}
			mu.Unlock()
		}
	}()

	return func() map[string]int {
		defer events.Stop()
		final := readyApps(w.pods())

		waitUntil(w.t, "the watch to catch up", func(context.Context) bool {
			mu.Lock()
			defer mu.Unlock()
			return maps.Equal(ready, final)
		})

		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(lowest)
	}
}

// remove leaves the nodes empty and schedulable.
func (w *impactWorld) remove() {
	w.Kubectl(w.t, "delete", "deployments,statefulsets,daemonsets,pdb", "--all", "-n", w.namespace)

	nodes, err := w.kube.CoreV1().Nodes().List(w.t.Context(), metav1.ListOptions{})
	must(w.t, err)

	for _, node := range nodes.Items {
		if slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == "repair" }) {
			w.Kubectl(w.t, "taint", "node", node.Name, "repair-")
		}
		if node.Spec.Unschedulable {
			w.Kubectl(w.t, "uncordon", node.Name)
		}
	}

	waitUntil(w.t, "the pods to go", func(context.Context) bool { return len(w.pods().Items) == 0 })
}
