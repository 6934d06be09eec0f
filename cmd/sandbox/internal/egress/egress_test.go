package egress

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// connectThrough returns the proxy's status line, and what the server then sends.
func connectThrough(t *testing.T, proxy Proxy, target string) (status, received string) {
	t.Helper()
	client, proxySide := net.Pipe()
	defer client.Close()
	go proxy.relay(proxySide)

	fmt.Fprintf(client, "CONNECT %s HTTP/1.1\r\n\r\n", target)
	all, err := io.ReadAll(client)
	if err != nil {
		t.Fatal(err)
	}

	status, received, _ = strings.Cut(string(all), "\r\n\r\n")
	return status, received
}

func listen(t *testing.T, network, address string, serve func(net.Conn)) net.Listener {
	t.Helper()
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serve(conn)
			_ = conn.Close()
		}
	}()
	return listener
}

func TestProxy(t *testing.T) {
	const (
		accepted = "HTTP/1.1 200 OK"
		refused  = "HTTP/1.1 502 the sandbox only connects to loopback addresses"
	)

	server := listen(t, "tcp", "127.0.0.1:0", func(conn net.Conn) { fmt.Fprint(conn, "server") })
	_, port, _ := net.SplitHostPort(server.Addr().String())

	kubelets := listen(t, "unix", "@fathom-egress-test-"+port, func(conn net.Conn) {
		if request, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
			fmt.Fprint(conn, accepted+"\r\n\r\nkubelet "+request.URL.Hostname())
		}
	})
	plain := Proxy{KubeletPort: 10250}
	demo := Proxy{KubeletPort: 10250, KubeletTunnel: kubelets.Addr().String()}

	for _, test := range []struct {
		name                     string
		proxy                    Proxy
		target, status, received string
	}{
		{"loopback", plain, "127.0.0.1:" + port, accepted, "server"},
		{"localhost", plain, "localhost:" + port, accepted, "server"},
		{"kubelet of a demo", demo, "192.0.2.1:10250", accepted, "kubelet 192.0.2.1"},
		{"kubelet without a tunnel", plain, "192.0.2.1:10250", refused, ""},
		{"pod", demo, "192.0.2.1:80", refused, ""},
		{"IPv6", demo, "[2001:db8::1]:80", refused, ""},
		{"host name", demo, "webhook.invalid:443", refused, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			status, received := connectThrough(t, test.proxy, test.target)
			if status != test.status || received != test.received {
				t.Errorf("got %q and %q, want %q and %q", status, received, test.status, test.received)
			}
		})
	}
}
