package watchers

import (
	"context"
	"io"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// UsageOf says whose usage is read from the metrics API: that of all nodes, of the pods in a namespace or, if it is
// empty, in all, or of the containers of one pod.
type UsageOf struct {
	Nodes     bool
	Namespace string
	Pod       string
}

// usageVersions are the versions of the metrics API, newest first.
var usageVersions = []string{"v1", "v1beta1"}

// UsageOrigin is an [Origin] that also knows usage.
type UsageOrigin interface {
	// Usage returns the answer of the metrics API in JSON: a list or, for the containers of one pod, a PodMetrics. It is
	// nil if the pod has not been measured yet.
	Usage(ctx context.Context, of UsageOf) (io.ReadCloser, error)
}

// GVR returns the resource in a version of the metrics API.
func (of UsageOf) GVR(version string) schema.GroupVersionResource {
	gvr := schema.GroupVersionResource{Group: "metrics.k8s.io", Version: version, Resource: "pods"}
	if of.Nodes {
		gvr.Resource = "nodes"
	}
	return gvr
}

// Usage implements UsageOrigin with the newest version of the metrics API that the server has. The one that has answered is asked first.
func (a *apiServer) Usage(ctx context.Context, of UsageOf) (body io.ReadCloser, err error) {
	if isPodList := !of.Nodes && of.Pod == ""; isPodList { // which a tenant tries in many namespaces, every 15 s
		access := accessTo("list", of.GVR(""), of.Namespace, "")
		if err := a.refusals.check(ctx, access, a.reviewAge(ctx)); err != nil {
			return nil, err
		}

		defer func() {
			if err == nil || apierrors.IsForbidden(err) { // a metrics server that is down is no outage of the API server
				a.refusals.note(access, err)
			}
		}()
	}

	first := int(a.usageVersion.Load())

	for i := range usageVersions {
		at := (first + i) % len(usageVersions)
		req := a.at(of.GVR(usageVersions[at]), of.Namespace).MaxRetries(0)
		if of.Pod != "" {
			req.Name(of.Pod)
		}
		body, err = req.Stream(ctx)
		if of.Pod != "" && apierrors.IsNotFound(err) && !apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse) {
			return nil, nil // the API is there, but does not know the pod
		}
		if err == nil {
			a.usageVersion.Store(int32(at))
		}
		if err == nil || !isUnsupported(err) {
			break
		}
	}
	return body, err
}
