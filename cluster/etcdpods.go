package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster/discover"
)

// EtcdPod is a member that runs as a pod in kube-system. All of its text is untrusted.
type EtcdPod struct {
	Name, Node, Container string
	Member                string            // the member's name
	Flags                 map[string]string // of etcd; there are few if it reads a configuration file, as in RKE2
	Address               string            // HOST:PORT that it advertises to clients, and that its certificate is for
	ClientPort            int
	MetricsPort           int
}

// etcdSelector is the label of kubeadm's, kind's, minikube's and RKE2's static pods.
const etcdSelector = "component=etcd"

// EtcdPods lists the members that run as pods, sorted by name. It is an error if there are none.
func (k *Kube) EtcdPods(ctx context.Context) ([]EtcdPod, error) {
	var list corev1.PodList
	request := k.REST().Core().Get().Namespace(metav1.NamespaceSystem).Resource("pods").Param("labelSelector", etcdSelector)

	// The API server's cache also answers while etcd has no quorum.
	switch err := request.Param("resourceVersion", "0").Do(ctx).Into(&list); {
	case apierrors.IsForbidden(err):
		return nil, errors.New("forbidden: needs `list` on `pods` in kube-system")
	case err != nil:
		return nil, fmt.Errorf("listing etcd's pods: %s", Explain(err))
	}

	var pods []EtcdPod
	for i := range list.Items {
		pod := &list.Items[i]
		if at := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == "etcd" }); at >= 0 {
			pods = append(pods, newEtcdPod(pod, &pod.Spec.Containers[at]))
		}
	}
	if len(pods) == 0 {
		return nil, errors.New("etcd does not run as pods: kube-system has none with the label " + etcdSelector)
	}

	slices.SortFunc(pods, func(a, b EtcdPod) int { return strings.Compare(a.Name, b.Name) })
	return pods, nil
}

func newEtcdPod(pod *corev1.Pod, container *corev1.Container) EtcdPod {
	flags := discover.Flags(*container)
	p := EtcdPod{
		Name: pod.Name, Node: pod.Spec.NodeName, Container: container.Name, Flags: flags,
		Member:      cmp.Or(flags["name"], pod.Spec.NodeName, pod.Name),
		ClientPort:  firstPort(flags["listen-client-urls"], 2379),
		MetricsPort: firstPort(flags["listen-metrics-urls"], 2381),
	}

	p.Address = net.JoinHostPort(cmp.Or(pod.Status.PodIP, pod.Name), strconv.Itoa(p.ClientPort))
	advertised, _, _ := strings.Cut(flags["advertise-client-urls"], ",")
	if u, err := url.Parse(advertised); err == nil && u.Port() != "" {
		p.Address = u.Host
	}

	return p
}

func firstPort(urls string, otherwise int) int {
	first, _, _ := strings.Cut(urls, ",")
	if u, err := url.Parse(first); err == nil {
		if port, err := strconv.Atoi(u.Port()); err == nil {
			return port
		}
	}

	return otherwise
}

// MetricsAddress names the pod's metrics port. It is only resolved by the [EtcdForward].
func (p EtcdPod) MetricsAddress() string {
	return net.JoinHostPort(p.Name, strconv.Itoa(p.MetricsPort))
}

// Log returns the log of a member's running container, with timestamps: from since on or, if that is zero, the last
// lines. If lines is 0 too, it is all that the kubelet has not rotated.
func (f *EtcdForward) Log(ctx context.Context, pod EtcdPod, since time.Time, lines int) (io.ReadCloser, error) {
	request := f.kube.REST().Core().Get().Namespace(metav1.NamespaceSystem).Resource("pods").Name(pod.Name).SubResource("log").
		Param("container", pod.Container).Param("timestamps", "true")

	if !since.IsZero() {
		request = request.Param("sinceTime", since.UTC().Format(time.RFC3339))
	} else if lines > 0 {
		request = request.Param("tailLines", strconv.Itoa(lines))
	}

	return request.Stream(ctx)
}
