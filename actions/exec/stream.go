package exec

import (
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/streaming/pkg/httpstream"

	"fathom/actions"
	"fathom/cluster"
)

// streams returns a connection to a container, for exec or attach, which options decide: with a WebSocket or, if a server
// or a proxy on the way does not support that, with SPDY. opened is called when the connection is open.
func streams(k *cluster.Kube, r actions.Request, options runtime.Object, opened func()) (remotecommand.Executor, error) {
	subresource := "exec"
	if _, ok := options.(*corev1.PodAttachOptions); ok {
		subresource = "attach"
	}
	url := k.REST().Core().Post().Namespace(r.Target.Namespace).Resource("pods").Name(r.Target.Name).SubResource(subresource).
		VersionedParams(options, scheme.ParameterCodec).URL()
	cfg := k.Config()
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return upgraded{rt, r.AuditID, opened} })
	spdy, err := remotecommand.NewSPDYExecutor(cfg, http.MethodPost, url)
	if err != nil {
		return nil, actions.Unsent(err)
	}
	return remotecommand.NewFallbackExecutor(&socket{cfg, url.String(), 5 * time.Second}, spdy, func(err error) bool { return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err) })
}

// upgraded sends the audit ID of a journal record along, as write does for other requests, and reports that the server
// has switched to the protocol of the streams.
type upgraded struct {
	next   http.RoundTripper
	id     string
	opened func()
}

// RoundTrip implements http.RoundTripper.
func (u upgraded) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Audit-ID", u.id)
	res, err := u.next.RoundTrip(r)
	if err == nil && res.StatusCode == http.StatusSwitchingProtocols {
		u.opened()
	}
	return res, err
}
