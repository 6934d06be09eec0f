package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	schedulinghelper "k8s.io/component-helpers/scheduling/corev1"

	"fathom/actions/loss"
	"fathom/analysis/schedule"
	"fathom/internal/figure"
	"fathom/internal/ownership"
)

// forecast is what a drain would do.
type forecast struct {
	node            *corev1.Node
	leaving         []*leaving // by priority, as the scheduler places them, and name
	daemons, static int        // pods that stay
	budgets         []budget
	unstartable     int      // pods with an unmet need
	machines        []string // what becomes of virtual machines
	unknown         []string // what could not be read
}

// leaving is a pod that will be evicted.
type leaving struct {
	pod     *corev1.Pod
	local   bool          // it has data that only exists on the node
	refused bool          // a budget allows no eviction now
	budgets []string      // all that apply to it
	machine string        // what becomes of the virtual machine that it runs, if any
	next    schedule.Fate // of its replacement; zero if there is no forecast
	unmet   string        // what its replacement needs in order to start, and will not find
}

// budget is a PodDisruptionBudget that some of the leaving pods have to obey.
type budget struct {
	*policyv1.PodDisruptionBudget
	pods []*leaving
}

func newForecast(node *corev1.Node, pods []corev1.Pod) *forecast {
	f := &forecast{node: node}
	for i := range pods {
		p := &pods[i]
		owner := metav1.GetControllerOf(p)
		if loss.IsMirror(p) {
			f.static++
		} else if owner != nil && owner.Kind == "DaemonSet" && owner.APIVersion == "apps/v1" && !ownership.IsFinished(p) {
			f.daemons++
		} else {
			f.leaving = append(f.leaving, &leaving{pod: p, local: !ownership.IsFinished(p) && len(scratch(p)) > 0})
		}
	}
	slices.SortFunc(f.leaving, func(a, b *leaving) int {
		return cmp.Or(cmp.Compare(schedulinghelper.PodPriority(b.pod), schedulinghelper.PodPriority(a.pod)), cmp.Compare(loss.NameOf(a.pod), loss.NameOf(b.pod)))
	})
	return f
}

// pods returns the leaving pods.
func (f *forecast) pods() (all []*corev1.Pod) {
	for _, l := range f.leaving {
		all = append(all, l.pod)
	}
	return all
}

// over reports whether the pod has finished.
func (l *leaving) over() bool { return ownership.IsFinished(l.pod) }

// stuck reports whether the API server will refuse the eviction however long one waits, as it does with several budgets.
func (l *leaving) stuck() bool { return len(l.budgets) > 1 }

// returns reports whether a controller will replace the pod.
func (l *leaving) returns() bool { return metav1.GetControllerOf(l.pod) != nil && !l.over() }

// staysPending reports whether its replacement will fit on no node.
func (l *leaving) staysPending() bool {
	return l.next.Outcome == schedule.Pending && !l.next.IsRejected
}

// unreplaced reports whether its controller gives up, or may not create another pod.
func (l *leaving) unreplaced() bool {
	return l.returns() && (l.next.Outcome == schedule.Lost || l.next.IsRejected)
}

// lost reports whether nothing will replace the pod, although it still runs.
func (l *leaving) lost() bool { return !l.returns() && !l.over() }

// ask finds the budgets that evictions have to obey.
func (f *forecast) ask(all []policyv1.PodDisruptionBudget) {
	for i := range all {
		b := budget{PodDisruptionBudget: &all[i]}
		selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
		if err != nil {
			continue
		}
		for _, l := range f.leaving {
			if l.pod.Namespace == b.Namespace && selector.Matches(labels.Set(l.pod.Labels)) && ownership.EvictionChecksBudgets(l.pod) {
				b.pods, l.budgets = append(b.pods, l), append(l.budgets, b.Name)
			}
		}
		f.budgets = append(f.budgets, b)
	}
	for i := range f.budgets {
		b := &f.budgets[i]
		b.pods = slices.DeleteFunc(b.pods, func(l *leaving) bool { return l.stuck() || !ownership.EvictionUsesBudget(l.pod, b.PodDisruptionBudget) })
		for _, l := range b.pods {
			l.refused = b.Status.DisruptionsAllowed == 0
		}
	}
	f.budgets = slices.DeleteFunc(f.budgets, func(b budget) bool { return len(b.pods) == 0 })
}

// line says what the budget will do to the drain, or returns "" if it allows everything at once.
func (b budget) line() string {
	name, s := "PodDisruptionBudget "+loss.NameOf(b), b.Status
	switch {
	case int(s.DisruptionsAllowed) >= len(b.pods):
		return ""
	case s.DisruptionsAllowed > 0:
		return fmt.Sprintf("%s allows evicting %d of %d pods at a time. The rest will wait until replacements are ready.", name, s.DisruptionsAllowed, len(b.pods))
	case s.ExpectedPods == 1 && s.DesiredHealthy >= 1:
		return name + " never allows evicting its only pod. The drain will block until you change the PDB or stop the drain."
	case s.ExpectedPods > 0 && s.DesiredHealthy >= s.ExpectedPods:
		return fmt.Sprintf("%s never allows an eviction: all %d pods must stay healthy. The drain will block until you change the PDB or stop the drain.", name, s.ExpectedPods)
	}
	return fmt.Sprintf("%s is blocking eviction: %d of %d pods are healthy, %d required. The drain will wait for more healthy pods.", name, s.CurrentHealthy, s.ExpectedPods, s.DesiredHealthy)
}

// place finds out whether the pods are replaced, and where the replacements could go.
func (f *forecast) place(ctx context.Context, o schedule.Objects) {
	var evicted []*corev1.Pod
	byPod := map[*corev1.Pod]*leaving{}

	for _, l := range f.leaving {
		if !l.stuck() {
			evicted, byPod[l.pod] = append(evicted, l.pod), l
		}
	}

	fates, unchecked, err := schedule.Drain(ctx, o, f.node, evicted)
	if err != nil {
		f.unknown = append(f.unknown, "Cannot predict pod placement: the scheduling simulation timed out (cluster too large).")
		return
	}

	for _, fate := range fates {
		byPod[fate.Pod].next = fate
	}
	if len(unchecked) > 0 {
		f.unknown = append(f.unknown, "Not checked: "+figure.Some(unchecked, 4)+".")
	}
}

// describeOutcomes counts the pods that would not simply move.
func (f *forecast) describeOutcomes() (lines []string) {
	var others []schedule.Fate
	pending, unreplaced := 0, 0

	for _, l := range f.leaving {
		switch {
		case l.staysPending():
			pending++
		case l.unmet != "", l.machine != "": // these have lines of their own
		case l.unreplaced():
			unreplaced++
		default:
			others = append(others, l.next)
		}
	}

	if pending > 0 {
		lines = append(lines, figure.Plural(pending, "pod")+" would stay Pending, because no other node is suitable.")
	}
	if unreplaced > 0 {
		lines = append(lines, figure.Plural(unreplaced, "pod")+" with a controller would not be re-created.")
	}

	return append(lines, schedule.DescribeUnknown(others)...)
}

// lines describes the drain. Lines with a tab are a table of the pods, the worst first.
func (f *forecast) lines() []string {
	var stay []string
	if f.daemons > 0 {
		stay = append(stay, figure.Plural(f.daemons, "DaemonSet pod"))
	}
	if f.static > 0 {
		stay = append(stay, figure.Plural(f.static, "static pod"))
	}
	stuck := 0
	for _, l := range f.leaving {
		if l.stuck() {
			stuck++
		}
	}
	out := []string{fmt.Sprintf("Node %s will be cordoned, and %s evicted.", f.node.Name, figure.Plural(len(f.leaving)-stuck, "pod"))}
	if len(f.leaving) == 0 {
		out[0] = fmt.Sprintf("Node %s will be cordoned. No pods to evict.", f.node.Name)
	}
	if len(stay) > 0 {
		verb := "stay"
		if f.daemons+f.static == 1 {
			verb = "stays"
		}
		out[0] += fmt.Sprintf(" %s %s.", strings.Join(stay, " and "), verb)
	}
	if stuck > 0 {
		out = append(out, fmt.Sprintf("The drain will fail: %s cannot be evicted while selected by more than one PodDisruptionBudget. Fix the overlapping selectors.", figure.Plural(stuck, "pod")))
	}
	out = append(out, f.describeOutcomes()...)
	if f.unstartable > 0 {
		out = append(out, figure.Plural(f.unstartable, "pod")+" would not start again, because a referenced object or ConfigMap/Secret key is missing.")
	}
	for _, c := range f.node.Status.Conditions {
		if c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue {
			out = append(out, "The node is not ready. Its pods may stay Terminating until the kubelet responds or the node is deleted.")
		}
	}
	for _, b := range f.budgets {
		if line := b.line(); line != "" {
			out = append(out, line)
		}
	}
	out = slices.Concat(out, f.machines, f.unknown)
	rows := slices.Clone(f.leaving)
	slices.SortFunc(rows, func(a, b *leaving) int {
		return cmp.Or(a.weight()-b.weight(), cmp.Compare(loss.NameOf(a.pod), loss.NameOf(b.pod)))
	})
	for _, l := range rows {
		out = append(out, loss.NameOf(l.pod)+"\t"+f.fate(l))
	}
	return out
}

func (l *leaving) weight() int {
	switch {
	case l.stuck():
		return -1
	case l.staysPending(), l.unmet != "":
		return 0
	case l.lost(), l.unreplaced():
		return 1
	case l.refused, l.next.Outcome == schedule.Waits, l.next.Outcome == schedule.Unknown:
		return 2
	case l.local:
		return 3
	case l.over():
		return 5
	}
	return 4
}

// fate says what becomes of a pod.
func (f *forecast) fate(l *leaving) string {
	s := ""
	switch {
	case l.over():
		return "has finished"
	case l.machine != "" && !l.staysPending() && !l.stuck():
		return l.machine
	case l.stuck():
		return "cannot be evicted: selected by PDBs " + loss.Some(l.budgets, "and")
	case l.lost():
		s = "will not be re-created: no controller"
	case l.staysPending():
		s = "would stay Pending: " + l.next.Why
	case l.unmet != "":
		s = "its replacement cannot start: " + l.unmet
	case l.unreplaced():
		s = "will not be re-created: " + l.next.Why
	case l.next.Outcome == schedule.Moves:
		s = "can move to " + loss.Some(l.next.Nodes, "or")
	case l.next.Outcome != "":
		s = string(l.next.Outcome) + ": " + l.next.Why
	case l.pod.DeletionTimestamp != nil:
		s = "is already terminating"
	default:
		s = "will be replaced, if its controller can"
	}
	if l.refused {
		s = "eviction blocked by PDB " + l.budgets[0] + "; " + s
	}
	if l.local {
		s += "; will lose local data"
	}
	return s
}
