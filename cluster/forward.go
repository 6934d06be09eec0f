package cluster

import (
	"context"
	"net/http"
	"time"

	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// forwardTimeout limits how long it takes to connect to a pod, including a credential plugin.
const forwardTimeout = 10 * time.Second

// Forward connects to a pod, for port-forwards: with a WebSocket or, if a server or a proxy on the way does not support
// that, with SPDY. The API server's audit log has the connection under auditID.
func (k *Kube) Forward(ctx context.Context, namespace, pod, auditID string) (httpstream.Connection, error) {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	cfg := k.Config()
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return within{ctx, auditID, rt} })
	url := k.REST().Core().Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward").URL()
	rt, upgrader, err := spdy.RoundTripperFor(cfg)
	if err != nil {
		return nil, err
	}
	ws, err := portforward.NewSPDYOverWebsocketDialerForStreaming(url, cfg)
	if err != nil {
		return nil, err
	}
	d := portforward.NewFallbackDialerForStreaming(ws, spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: rt}, http.MethodPost, url),
		func(err error) bool { return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err) })
	c, _, err := d.Dial(portforward.PortForwardProtocolV1Name)
	return c, err
}

// within gives requests a context and an audit ID, because the dialers of client-go have none.
type within struct {
	ctx     context.Context
	auditID string
	next    http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (w within) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(w.ctx)
	r.Header.Set("Audit-ID", w.auditID)
	return w.next.RoundTrip(r)
}

// WrappedRoundTripper implements utilnet.RoundTripperWrapper.
func (w within) WrappedRoundTripper() http.RoundTripper { return w.next }
