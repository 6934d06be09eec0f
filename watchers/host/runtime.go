package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	cri "k8s.io/cri-api/pkg/apis/runtime/v1"

	connect "fathom/cluster/cri"
)

// Runtime is what the container runtime says of itself.
type Runtime struct {
	Socket  string
	Version string // with its name; empty if it has not answered
	Down    string // why it has not
}

// Unit returns the systemd unit that the runtime usually is.
func (r Runtime) Unit() string {
	switch filepath.Base(r.Socket) {
	case "crio.sock":
		return "crio"
	case "cri-dockerd.sock":
		return "cri-docker"
	}
	return "containerd"
}

// Program returns the name of the runtime's process.
func (r Runtime) Program() string { return strings.Replace(r.Unit(), "cri-docker", "cri-dockerd", 1) }

// Pod is a pod as the runtime knows it.
type Pod struct {
	Namespace, Name, UID string
	Static               bool
	Created              time.Time
	SandboxCreated       time.Time // of its newest sandbox
	Stopped              bool      // that sandbox
	Labels               map[string]string
	Containers           []Container // the newest run first
}

// Container is one run of a container.
type Container struct {
	Name, Image       string
	Attempt           int
	Running           bool
	Created, Finished time.Time
	ExitCode          int
	Reason, Message   string
}

// Runs returns the runs of a component, the newest first.
func (e *Evidence) Runs(component string) (runs []Container) {
	for _, p := range e.Pods {
		for _, c := range p.Containers {
			if c.Name == component && e.isComponentPod(component, p) {
				runs = append(runs, c)
			}
		}
	}
	slices.SortFunc(runs, newestFirst)
	return runs
}

// StaticPod returns the pod of a component's manifest that has the newest sandbox, or nil.
func (e *Evidence) StaticPod(component string) (newest *Pod) {
	if e.Manifest(component) == nil {
		return nil
	}

	for i, pod := range e.Pods {
		if !e.isComponentPod(component, pod) {
			continue
		}
		if newest == nil || !pod.SandboxCreated.Before(newest.SandboxCreated) {
			newest = &e.Pods[i]
		}
	}
	return newest
}

func (e *Evidence) isComponentPod(component string, pod Pod) bool {
	m := cmp.Or(e.Manifest(component), &Manifest{Pod: "kube-system/" + component})
	return pod.Static && e.IsPodOf(m, pod.Namespace+"/"+pod.Name)
}

// IsPodOf reports whether namespace/name is the pod of a manifest: etcd-cp1 is etcd's, but not etcd-backup-cp1.
func (e *Evidence) IsPodOf(m *Manifest, pod string) bool {
	fitsBetter := func(other Manifest) bool { return len(other.Pod) > len(m.Pod) && strings.HasPrefix(pod, other.Pod+"-") }
	return strings.HasPrefix(pod, m.Pod+"-") && !slices.ContainsFunc(e.Files, fitsBetter)
}

func (p Pod) isSystemPod() bool { return p.Static || p.Namespace == "kube-system" }

// CrashedAddon returns the last run of a failing container in a system pod beside the control plane, such as
// kube-proxy, CoreDNS or kube-vip. It is nil for any other pod.
func (p Pod) CrashedAddon(now time.Time) *Container {
	const stable = 10 * time.Second // a younger run may be the next turn of the loop
	if p.Stopped || !p.isSystemPod() {
		return nil
	}

	settled := map[string]bool{}
	for i, run := range p.Containers {
		if settled[run.Name] || slices.Contains(Components, run.Name) || run.Finished.IsZero() && now.Sub(run.Created) < stable {
			continue
		}
		settled[run.Name] = true

		brief := run.Finished.Sub(run.Created) < time.Minute
		if run.ExitCode != 0 && brief && run.Created.After(p.SandboxCreated) {
			return &p.Containers[i]
		}
	}
	return nil
}

func newestFirst(a, b Container) int { return b.Created.Compare(a.Created) }

// runtime asks the CRI.
func (l *looking) runtime(ctx context.Context) {
	r := &l.Runtime
	probe, err := (&net.Dialer{}).DialContext(ctx, "unix", l.Path(r.Socket)) // gRPC makes text of its errors
	switch {
	case errors.Is(err, fs.ErrPermission):
		l.unknown(OfContainers, fmt.Errorf("no permission to connect to %s; %w", r.Socket, errNeedsRoot))
		return
	case err != nil && (!l.RunsPods() || !l.Own() && !l.Exists("/run/lock") && !l.Exists(filepath.Dir(r.Socket))):
		l.unknown(OfContainers, errors.New("no container runtime was found at "+l.Path(r.Socket)))
		return
	case errors.Is(err, fs.ErrNotExist):
		r.Down = "no socket at " + r.Socket
		return
	case err != nil:
		r.Down = "nothing is listening on " + r.Socket
		return
	}
	_ = probe.Close() // nothing was sent
	conn, err := connect.Dial(l.cluster.Guard(), l.Path(r.Socket))
	if err != nil {
		l.unknown(OfContainers, err)
		return
	}
	defer conn.Close()
	client := cri.NewRuntimeServiceClient(conn)
	v, err := client.Version(ctx, &cri.VersionRequest{})
	if err != nil {
		r.Down = r.Socket + " is not responding: " + status.Convert(err).Message()
		return
	}
	r.Version = v.RuntimeName + " " + v.RuntimeVersion
	if l.Pods, err = listCurrentPods(ctx, client); err != nil {
		l.Pods = nil // half a list would make containers look absent
		l.unknown(OfContainers, errors.New(status.Convert(err).Message()))
	}
}

// listCurrentPods lists again if a container was removed meanwhile. The kubelet removes one when its successor exits,
// so the first list would show that successor as running, and no exit at all.
func listCurrentPods(ctx context.Context, client cri.RuntimeServiceClient) ([]Pod, error) {
	all, omitted, err := pods(ctx, client)
	if len(omitted) > 0 {
		// A busy node removes containers all the time, but not twice in a row from the same crash loop.
		all, omitted, err = pods(ctx, client)
	}

	// As for the kubelet, only NotFound means that a container is gone. An application's unreadable container
	// must not hide the control plane, whose diagnosis reads only the exits of system pods.
	for _, container := range omitted {
		if container.inSystemPod && status.Code(container.err) != codes.NotFound {
			return nil, container.err
		}
	}

	return all, err
}

// omittedContainer is an exited container whose status could not be read.
type omittedContainer struct {
	inSystemPod bool
	err         error
}

func pods(ctx context.Context, client cri.RuntimeServiceClient) (all []Pod, omitted []omittedContainer, err error) {
	sandboxes, err := client.ListPodSandbox(ctx, &cri.ListPodSandboxRequest{})
	if err != nil {
		return nil, nil, err
	}
	containers, err := client.ListContainers(ctx, &cri.ListContainersRequest{})
	if err != nil {
		return nil, nil, err
	}
	at, ofSandbox := map[string]int{}, map[string]int{} // a pod gets a new sandbox when the old one has died
	slices.SortFunc(sandboxes.Items, func(a, b *cri.PodSandbox) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	for _, s := range sandboxes.Items {
		m := s.GetMetadata()
		if _, ok := at[m.GetUid()]; !ok {
			at[m.GetUid()] = len(all)
			all = append(all, Pod{Namespace: m.GetNamespace(), Name: m.GetName(), UID: m.GetUid(), Labels: s.Labels,
				Static: s.Annotations["kubernetes.io/config.source"] == "file", Created: time.Unix(0, s.CreatedAt)})
		}
		ofSandbox[s.Id] = at[m.GetUid()]
		pod := &all[ofSandbox[s.Id]]
		pod.SandboxCreated = time.Unix(0, s.CreatedAt)
		pod.Stopped = s.State != cri.PodSandboxState_SANDBOX_READY
	}
	for _, c := range containers.Containers {
		i, ok := ofSandbox[c.PodSandboxId]
		if !ok {
			continue
		}
		run := Container{Name: c.GetMetadata().GetName(), Image: cmp.Or(c.GetImage().GetUserSpecifiedImage(), c.GetImage().GetImage()), Attempt: int(c.GetMetadata().GetAttempt()),
			Running: c.State == cri.ContainerState_CONTAINER_RUNNING, Created: time.Unix(0, c.CreatedAt)}
		if c.State == cri.ContainerState_CONTAINER_EXITED {
			r, err := client.ContainerStatus(ctx, &cri.ContainerStatusRequest{ContainerId: c.Id})
			if err != nil {
				omitted = append(omitted, omittedContainer{inSystemPod: all[i].isSystemPod(), err: err})
				continue
			}
			s := r.GetStatus()
			run.Finished, run.ExitCode, run.Reason, run.Message = time.Unix(0, s.GetFinishedAt()), int(s.GetExitCode()), s.GetReason(), s.GetMessage()
		}
		all[i].Containers = append(all[i].Containers, run)
	}
	for i := range all {
		slices.SortFunc(all[i].Containers, newestFirst)
	}
	return all, omitted, ctx.Err()
}
