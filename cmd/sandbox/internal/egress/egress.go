// Package egress is the proxy through which the API server connects to kubelets, pods, webhooks and aggregated APIs.
// The addresses of nodes, pods and Services are made up and may exist on the user's network, so it only dials loopback.
package egress

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strconv"
)

// Proxy answers HTTP CONNECT requests.
type Proxy struct {
	// KubeletTunnel is the Unix socket that answers for KubeletPort on the made-up addresses. It may be empty.
	KubeletTunnel string
	KubeletPort   int
}

var errNotLoopback = errors.New("the sandbox only connects to loopback addresses")

// Serve returns when the listener is closed. Open connections last until either side closes them.
func (p Proxy) Serve(listener net.Listener) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}

		go p.relay(client)
	}
}

func (p Proxy) relay(client net.Conn) {
	defer client.Close()

	fromClient := bufio.NewReader(client)
	request, err := http.ReadRequest(fromClient)
	if err != nil || request.Method != http.MethodConnect {
		return
	}

	server, err := p.connect(client, request)
	if err != nil {
		fmt.Fprintf(client, "HTTP/1.1 502 %v\r\n\r\n", err) // the API server quotes the status line in its error
		return
	}
	defer server.Close()

	go func() {
		_, _ = io.Copy(server, fromClient)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}

// connect opens the connection that a request asks for. Unless it fails, the client gets its response.
func (p Proxy) connect(client io.Writer, request *http.Request) (net.Conn, error) {
	host, port := request.URL.Hostname(), request.URL.Port()
	if host == "localhost" { // no name is resolved, because that would query the user's DNS server
		host = "127.0.0.1"
	}

	address, _ := netip.ParseAddr(host)
	isKubelet := p.KubeletTunnel != "" && port == strconv.Itoa(p.KubeletPort)

	switch {
	case address.IsLoopback():
		server, err := net.Dial("tcp", net.JoinHostPort(host, port))
		if err == nil {
			fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
		}
		return server, err
	case isKubelet:
		server, err := net.Dial("unix", p.KubeletTunnel)
		if err == nil { // the kubelets tell the node from the request, and send the response
			fmt.Fprintf(server, "CONNECT %s HTTP/1.1\r\n\r\n", request.URL.Host)
		}
		return server, err
	default:
		return nil, errNotLoopback
	}
}
