// Package distant makes a sandbox look like a cluster that is far away, has many CRDs, and is shared with other teams.
package distant

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
)

// The users of a relay.
const (
	Admin     = "admin"
	Developer = "developer"
)

// Link describes the way to the cluster.
type Link struct {
	RoundTrip, LogDelay time.Duration
	Megabits            float64 // per second, in each direction
}

// Request is one that has been answered. A watch counts when it opens.
type Request struct {
	Method string `json:"method"`
	URL    string `json:"url"`
	Status int    `json:"status"`
}

// Relay passes requests on to an API server. It delays TCP, so that handshakes and flow control take their real time,
// and ends TLS behind that, so that it can count.
type Relay struct {
	link          Link
	up, down      line
	listener      net.Listener
	proxy, counts *httptest.Server
	tokens        map[string]string // by user

	mu       sync.Mutex
	requests []Request
}

// Listen opens a relay on loopback. Serve closes it.
func Listen(admin *rest.Config, link Link) (*Relay, error) {
	upstream, err := url.Parse(admin.Host)
	if err != nil {
		return nil, err
	}

	admin = rest.CopyConfig(admin)
	admin.DisableCompression = true // the client's Accept-Encoding decides
	transport, err := rest.TransportFor(admin)
	if err != nil {
		return nil, err
	}

	r := &Relay{link: link, tokens: map[string]string{Admin: rand.Text(), Developer: rand.Text()}}
	for _, l := range []*line{&r.up, &r.down} {
		l.delay, l.bytesPerSecond = link.RoundTrip/2, link.Megabits*1e6/8
	}
	if r.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, err
	}

	quiet := log.New(io.Discard, "", 0) // every watch ends with an error
	r.proxy = httptest.NewUnstartedServer(r.admit(&httputil.ReverseProxy{
		Rewrite:   func(p *httputil.ProxyRequest) { p.SetURL(upstream) },
		Transport: transport, FlushInterval: -1, ModifyResponse: r.count, ErrorLog: quiet,
	}))
	r.proxy.EnableHTTP2, r.proxy.Config.ErrorLog = true, quiet
	r.proxy.StartTLS()
	r.counts = httptest.NewServer(http.HandlerFunc(r.report))

	return r, nil
}

func (r *Relay) admit(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		switch req.Header.Get("Authorization") {
		case "Bearer " + r.tokens[Admin]:
		case "Bearer " + r.tokens[Developer]:
			req.Header.Del("Impersonate-Group")
			req.Header.Set("Impersonate-User", Developer)
		default:
			http.Error(w, "Unauthorized", http.StatusUnauthorized)
			return
		}
		req.Header.Del("Authorization")

		if strings.HasSuffix(req.URL.Path, "/log") {
			sleep(req.Context(), r.link.LogDelay)
		}
		next.ServeHTTP(w, req)
	}
}

func (r *Relay) count(res *http.Response) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.requests = append(r.requests, Request{res.Request.Method, res.Request.URL.RequestURI(), res.StatusCode})
	return nil
}

// CountsURL returns, at each GET, the requests and the bytes towards the client since the last.
func (r *Relay) CountsURL() string { return r.counts.URL }

func (r *Relay) report(w http.ResponseWriter, _ *http.Request) {
	r.mu.Lock()
	requests := r.requests
	r.requests = nil
	r.mu.Unlock()

	_ = json.NewEncoder(w).Encode(struct { // the client sees a failure
		Bytes    int64     `json:"bytes"`
		Requests []Request `json:"requests"`
	}{r.down.bytes.Swap(0), requests})
}

// WriteKubeconfig writes that of a user.
func (r *Relay) WriteKubeconfig(path, user, namespace string) error {
	const name = "distant"
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.proxy.Certificate().Raw})

	return clientcmd.WriteToFile(api.Config{
		Clusters:       map[string]*api.Cluster{name: {Server: "https://" + r.listener.Addr().String(), CertificateAuthorityData: ca}},
		AuthInfos:      map[string]*api.AuthInfo{user: {Token: r.tokens[user]}},
		Contexts:       map[string]*api.Context{name: {Cluster: name, AuthInfo: user, Namespace: namespace}},
		CurrentContext: name,
	}, path)
}

// Serve relays until ctx ends.
func (r *Relay) Serve(ctx context.Context) {
	defer r.counts.Close()
	defer r.proxy.Close()

	var connections sync.WaitGroup
	defer connections.Wait()
	context.AfterFunc(ctx, func() { r.listener.Close() })

	for {
		client, err := r.listener.Accept()
		if err != nil {
			return
		}
		connections.Go(func() { r.connect(ctx, client) })
	}
}

func (r *Relay) connect(ctx context.Context, client net.Conn) {
	defer client.Close()
	stop := context.AfterFunc(ctx, func() { client.Close() })
	defer stop()

	sleep(ctx, r.link.RoundTrip) // TCP's handshake
	server, err := net.Dial("tcp", r.proxy.Listener.Addr().String())
	if err != nil {
		return
	}

	var sending sync.WaitGroup
	sending.Go(func() { r.up.carry(ctx, client, server) })
	r.down.carry(ctx, server, client)
	sending.Wait()
}
