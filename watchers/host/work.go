package host

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/cluster/typed"
)

// Work is the evidence of whether running components do their jobs. It is immutable.
type Work struct {
	At      time.Time
	Leaders map[string]Leader // by component
	Backlog []Waiting
	Unread  map[string]string // why a component's backlog is not known
	// KubeletError is why the API server cannot read a pod's log from this node's kubelet.
	KubeletError string
	Network      Network
	DNS          DNS
	Forward      []Rule // the node's own requests do not pass that chain
}

// Leader is the holder of a component's Lease.
type Leader struct {
	Holder            string // HOSTNAME_UUID
	Acquired, Renewed time.Time
}

// These reads are the most expensive of a look, so their result is reused.
const (
	rereadWork        = 30 * time.Second
	rereadFailingWork = 5 * time.Second
)

func (w *Work) fails() bool {
	return w != nil && (len(w.Backlog) > 0 || w.KubeletError != "" || w.Network.Fails() || w.DNS.Fails())
}

func (w *Work) isCurrent(now time.Time) bool {
	if w == nil {
		return false
	}

	if w.fails() {
		return now.Sub(w.At) < rereadFailingWork
	}
	return now.Sub(w.At) < rereadWork
}

func (l *looking) readWork(ctx context.Context, timeout time.Duration) {
	if !l.Node.Ready() {
		l.lastWork.Store(nil)
		return
	}
	if l.Work = l.lastWork.Load(); l.Work.isCurrent(l.At) {
		return
	}

	asking, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	client := l.cluster.Kube().REST()
	work := &Work{At: l.At}

	var wg sync.WaitGroup
	wg.Go(func() { work.Backlog, work.Unread = readLastingBacklog(ctx, client, l.At, timeout) })
	wg.Go(func() { work.Leaders = readLeaders(asking, client) })
	wg.Go(func() { work.KubeletError = l.reachKubelet(asking, client) })
	wg.Go(func() { work.Forward = l.readFirewall(asking, "FORWARD") })

	change := latestServiceChange(asking, client, l.At)
	wg.Go(func() { work.Network = l.readNetwork(asking, client, change) })
	wg.Go(func() { work.DNS = l.readDNS(asking, client, change) })
	wg.Wait()

	if ctx.Err() == nil {
		l.Work = work
		l.lastWork.Store(work)
	}
}

func readLeaders(ctx context.Context, client *cluster.REST) map[string]Leader {
	leaders := map[string]Leader{}

	for _, component := range []string{ControllerManager, Scheduler} {
		lease, err := typed.CoordinationV1(client).Leases(metav1.NamespaceSystem).Get(ctx, component, metav1.GetOptions{})
		if err != nil {
			continue
		}

		leaders[component] = Leader{
			Holder:   ptr.Deref(lease.Spec.HolderIdentity, ""),
			Acquired: ptr.Deref(lease.Spec.AcquireTime, metav1.MicroTime{}).Time,
			Renewed:  ptr.Deref(lease.Spec.RenewTime, metav1.MicroTime{}).Time,
		}
	}

	return leaders
}

// reachKubelet asks for no lines of a log, which takes the path of kubectl logs and exec.
func (l *looking) reachKubelet(ctx context.Context, client *cluster.REST) string {
	pod := l.StaticPod(APIServer)
	if pod == nil {
		return ""
	}

	options := &corev1.PodLogOptions{Container: APIServer, TailLines: new(int64(0))}
	err := typed.CoreV1(client).Pods(pod.Namespace).GetLogs(pod.Name, options).Do(ctx).Error()

	// The API server passes on the kubelet's response. Its own refusal of fathom's user has another text.
	isFromKubelet := apierrors.IsUnauthorized(err) || apierrors.IsForbidden(err) && strings.Contains(err.Error(), "Forbidden (user=")

	switch {
	case err == nil:
		return ""
	case isFromKubelet, apierrors.IsInternalError(err):
		return cluster.Explain(err)
	case ctx.Err() != nil:
		return fmt.Sprint("no response within ", patience)
	default:
		return ""
	}
}
