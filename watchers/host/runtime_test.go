package host

import (
	"context"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	cri "k8s.io/cri-api/pkg/apis/runtime/v1"
)

// changingRuntime has one pod, whose containers are replaced right after the first list.
type changingRuntime struct {
	cri.RuntimeServiceClient
	namespace        string
	containers, next []*cri.Container
}

func (r *changingRuntime) ListPodSandbox(context.Context, *cri.ListPodSandboxRequest, ...grpc.CallOption) (*cri.ListPodSandboxResponse, error) {
	pod := &cri.PodSandbox{Id: "pod", Metadata: &cri.PodSandboxMetadata{Namespace: r.namespace}}
	return &cri.ListPodSandboxResponse{Items: []*cri.PodSandbox{pod}}, nil
}

func (r *changingRuntime) ListContainers(context.Context, *cri.ListContainersRequest, ...grpc.CallOption) (*cri.ListContainersResponse, error) {
	listed := r.containers
	r.containers = r.next

	return &cri.ListContainersResponse{Containers: listed}, nil
}

func (*changingRuntime) ContainerStatus(_ context.Context, request *cri.ContainerStatusRequest, _ ...grpc.CallOption) (*cri.ContainerStatusResponse, error) {
	switch request.ContainerId {
	case "removed":
		return nil, status.Error(codes.NotFound, "not found")
	case "unreadable":
		return nil, status.Error(codes.Unavailable, "connection refused")
	}

	return &cri.ContainerStatusResponse{Status: &cri.ContainerStatus{ExitCode: 255}}, nil
}

func TestCrashLoopKeepsItsExitWhileAContainerIsRemoved(t *testing.T) {
	removed := &cri.Container{Id: "removed", PodSandboxId: "pod", State: cri.ContainerState_CONTAINER_EXITED}
	running := &cri.Container{Id: "newest", PodSandboxId: "pod", State: cri.ContainerState_CONTAINER_RUNNING}
	exited := &cri.Container{Id: "newest", PodSandboxId: "pod", State: cri.ContainerState_CONTAINER_EXITED}

	for name, next := range map[string][]*cri.Container{
		"one removal":            {exited},
		"a removal in each list": {removed, exited},
	} {
		t.Run(name, func(t *testing.T) {
			all, err := listCurrentPods(t.Context(), &changingRuntime{namespace: "kube-system", containers: []*cri.Container{removed, running}, next: next})
			must(t, err)

			if len(all) != 1 || len(all[0].Containers) != 1 {
				t.Fatalf("want one pod with one container, got %+v", all)
			}
			if got := all[0].Containers[0]; got.Running || got.ExitCode != 255 {
				t.Errorf("want exit code 255, got %+v", got)
			}
		})
	}
}

func TestUnreadableSystemContainerIsNotAbsent(t *testing.T) {
	unreadable := []*cri.Container{{Id: "unreadable", PodSandboxId: "pod", State: cri.ContainerState_CONTAINER_EXITED}}

	for name, c := range map[string]struct {
		namespace string
		next      []*cri.Container
		wantCode  codes.Code
		wantPods  int
	}{
		"still listed":              {namespace: "kube-system", next: unreadable, wantCode: codes.Unavailable},
		"gone from the second list": {namespace: "kube-system", wantPods: 1},
		"in an application's pod":   {namespace: "shop", next: unreadable, wantPods: 1},
	} {
		t.Run(name, func(t *testing.T) {
			all, err := listCurrentPods(t.Context(), &changingRuntime{namespace: c.namespace, containers: unreadable, next: c.next})
			if status.Code(err) != c.wantCode || len(all) != c.wantPods {
				t.Errorf("want %d pods and %v, got %+v, %v", c.wantPods, c.wantCode, all, err)
			}
		})
	}
}
