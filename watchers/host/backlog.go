package host

import (
	"context"
	"fmt"
	"iter"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/internal/figure"
	"fathom/internal/run"
)

// Waiting is an object on which a component has not done its work.
type Waiting struct {
	Component string
	Kind      string
	Name      string    // with its namespace
	State     string    // a predicate: "has not been started"
	Error     string    // what the component has reported in the object's status
	Since     time.Time // may be too early: a change through the scale subresource leaves no time
}

const (
	// Overdue is how long work may wait on a working control plane.
	Overdue = 30 * time.Second
	// mostWaiting is how many objects a backlog names.
	mostWaiting = 200
	// Of each kind, mostPages pages are read, which spares a control plane that is in trouble. Beyond them, the backlog is unknown.
	backlogPage, mostPages = 500, 10
)

// readLastingBacklog returns what is overdue in two reads, because the object's times may be of an earlier change.
func readLastingBacklog(ctx context.Context, client *cluster.REST, now time.Time, timeout time.Duration) ([]Waiting, map[string]string) {
	read := func() ([]Waiting, map[string]string) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return readBacklog(ctx, client, now)
	}

	first, unread := read()
	if len(first) == 0 || !run.Sleep(ctx, patience, nil) {
		return nil, unread
	}

	second, unread := read()
	return slices.DeleteFunc(second, func(w Waiting) bool { return !slices.Contains(first, w) }), unread
}

func readBacklog(ctx context.Context, client *cluster.REST, now time.Time) (backlog []Waiting, unread map[string]string) {
	unread = map[string]string{}

	read := func(component string, objects iter.Seq2[runtime.Object, error]) {
		for object, err := range objects {
			if err != nil {
				unread[component] = cluster.Explain(err)
			} else if w := waitingOf(object); w.State != "" && now.Sub(w.Since) > Overdue && len(backlog) < mostWaiting {
				w.Component = component
				backlog = append(backlog, w)
			}
		}
	}

	// The watch cache answers these. With a limit, etcd would be scanned for the few that match.
	terminating := metav1.ListOptions{FieldSelector: "status.phase=Terminating", ResourceVersion: "0"}
	unscheduled := metav1.ListOptions{FieldSelector: "spec.nodeName=", ResourceVersion: "0"}
	paged := metav1.ListOptions{Limit: backlogPage}

	// The kinds with the most objects come last, so that they do not take the time of the others.
	apps := typed.AppsV1(client)
	read(Scheduler, listAll(ctx, "pods", typed.CoreV1(client).Pods("").List, unscheduled))
	read(ControllerManager, listAll(ctx, "Namespaces", typed.CoreV1(client).Namespaces().List, terminating))
	read(ControllerManager, listAll(ctx, "CSRs", typed.CertificatesV1(client).CertificateSigningRequests().List, paged))
	read(ControllerManager, listAll(ctx, "DaemonSets", apps.DaemonSets("").List, paged))
	read(ControllerManager, listAll(ctx, "StatefulSets", apps.StatefulSets("").List, paged))
	read(ControllerManager, listAll(ctx, "Deployments", apps.Deployments("").List, paged))
	read(ControllerManager, listAll(ctx, "Jobs", typed.BatchV1(client).Jobs("").List, paged))
	read(ControllerManager, listAll(ctx, "ReplicaSets", apps.ReplicaSets("").List, paged))

	return backlog, unread
}

type objectList interface {
	runtime.Object
	GetContinue() string
}

// listAll yields the objects of a list page by page, and then an error if they were not all.
func listAll[L objectList](
	ctx context.Context, kinds string, list func(context.Context, metav1.ListOptions) (L, error), options metav1.ListOptions,
) iter.Seq2[runtime.Object, error] {
	return func(yield func(runtime.Object, error) bool) {
		for range mostPages {
			page, err := list(ctx, options)
			if err != nil {
				yield(nil, err)
				return
			}

			objects, _ := meta.ExtractList(page) // all are lists
			for _, object := range objects {
				if !yield(object, nil) {
					return
				}
			}

			options.Continue = page.GetContinue()
			if options.Continue == "" {
				return
			}
		}

		yield(nil, fmt.Errorf("there are more than %s %s", figure.Count(mostPages*backlogPage), kinds))
	}
}

// waitingOf returns no State if the object does not wait.
func waitingOf(object runtime.Object) Waiting {
	switch o := object.(type) {
	case *appsv1.Deployment:
		return unobserved("Deployment", &o.ObjectMeta, o.Status.ObservedGeneration)
	case *appsv1.DaemonSet:
		return unobserved("DaemonSet", &o.ObjectMeta, o.Status.ObservedGeneration)
	case *appsv1.StatefulSet:
		return unobserved("StatefulSet", &o.ObjectMeta, o.Status.ObservedGeneration)
	case *appsv1.ReplicaSet:
		return waitingReplicaSet(o)
	case *batchv1.Job:
		isBuiltIn := ptr.Deref(o.Spec.ManagedBy, batchv1.JobControllerName) == batchv1.JobControllerName
		if isBuiltIn && o.Status.StartTime == nil && len(o.Status.Conditions) == 0 && !ptr.Deref(o.Spec.Suspend, false) {
			return newWaiting("Job", &o.ObjectMeta, "has not been started", "")
		}
	case *certificatesv1.CertificateSigningRequest:
		isApproved := len(o.Status.Conditions) == 1 && o.Status.Conditions[0].Type == certificatesv1.CertificateApproved
		if isApproved && len(o.Status.Certificate) == 0 && strings.HasPrefix(o.Spec.SignerName, "kubernetes.io/") {
			return newWaiting("CSR", &o.ObjectMeta, "is approved and not issued", "")
		}
	case *corev1.Namespace:
		return waitingNamespace(o)
	case *corev1.Pod:
		return waitingPod(o)
	}

	return Waiting{}
}

func newWaiting(kind string, object *metav1.ObjectMeta, state, err string) Waiting {
	if object.DeletionTimestamp != nil {
		return Waiting{}
	}

	since := object.CreationTimestamp.Time
	for _, entry := range object.ManagedFields {
		if entry.Subresource != "status" && entry.Time != nil && entry.Time.After(since) {
			since = entry.Time.Time
		}
	}

	return Waiting{Kind: kind, Name: path.Join(object.Namespace, object.Name), State: state, Error: err, Since: since}
}

func unobserved(kind string, object *metav1.ObjectMeta, observed int64) Waiting {
	if observed >= object.Generation {
		return Waiting{}
	}

	return newWaiting(kind, object, fmt.Sprintf("has generation %d, but observedGeneration %d", object.Generation, observed), "")
}

// controlPlaneRefusal tells the control plane's failure to create a pod from a workload's own, such as an exceeded quota.
var controlPlaneRefusal = regexp.MustCompile(`User "system:|Unauthorized|Internal error|etcdserver|serviceaccount "default" not found`)

func waitingReplicaSet(set *appsv1.ReplicaSet) Waiting {
	for _, c := range set.Status.Conditions {
		fails := c.Type == appsv1.ReplicaSetReplicaFailure && c.Status == corev1.ConditionTrue
		if fails && (set.Namespace == metav1.NamespaceSystem || controlPlaneRefusal.MatchString(c.Message)) {
			return newWaiting("ReplicaSet", &set.ObjectMeta, "has "+c.Reason, c.Message)
		}
	}

	return unobserved("ReplicaSet", &set.ObjectMeta, set.Status.ObservedGeneration)
}

// waitingNamespace leaves out one that waits for the finalizers of its contents.
func waitingNamespace(namespace *corev1.Namespace) Waiting {
	if namespace.DeletionTimestamp == nil {
		return Waiting{}
	}

	w := Waiting{Kind: "Namespace", Name: namespace.Name, State: "is stuck in Terminating", Since: namespace.DeletionTimestamp.Time}
	for _, c := range namespace.Status.Conditions {
		if c.Type == corev1.NamespaceDeletionDiscoveryFailure && c.Status == corev1.ConditionTrue {
			w.Error = c.Message
		}
	}

	if w.Error == "" && len(namespace.Status.Conditions) > 0 {
		return Waiting{}
	}
	return w
}

// noNodeForAnyPod matches the scheduler's message if no reason has to do with what the pod asks for.
var noNodeForAnyPod = regexp.MustCompile(`^0/\d+ nodes are available: (\d+ (node\(s\) had untolerated taint(\(s\)| \{[^}]*\})|` +
	`node\(s\) were unschedulable|Too many pods)(, )?)+\.`)

// Unschedulable is the state of a pod for which all nodes are closed.
const Unschedulable = "is Unschedulable"

func waitingPod(pod *corev1.Pod) Waiting {
	if pod.Spec.NodeName != "" || pod.Spec.SchedulerName != corev1.DefaultSchedulerName || pod.Status.Phase != corev1.PodPending {
		return Waiting{}
	}

	switch scheduled := conditionOf(pod, corev1.PodScheduled); {
	case scheduled.Reason == corev1.PodReasonSchedulerError:
		return newWaiting("Pod", &pod.ObjectMeta, "has a SchedulerError", scheduled.Message)
	case noNodeForAnyPod.MatchString(scheduled.Message):
		return newWaiting("Pod", &pod.ObjectMeta, Unschedulable, noNodeForAnyPod.FindString(scheduled.Message))
	case pod.Spec.SchedulingGroup != nil: // it may wait for the rest of its gang
		return Waiting{}
	case scheduled.Status == "" && len(pod.Spec.SchedulingGates) == 0 && len(pod.Spec.ResourceClaims) == 0 && !usesClaims(pod):
		return newWaiting("Pod", &pod.ObjectMeta, "is Pending without a scheduling attempt", "")
	default:
		return Waiting{}
	}
}

// usesClaims reports whether the scheduler may wait for a volume to be provisioned, which it does without a condition.
func usesClaims(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil })
}

func conditionOf(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}

	return corev1.PodCondition{}
}
