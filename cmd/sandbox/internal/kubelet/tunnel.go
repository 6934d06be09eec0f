package kubelet

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"
)

// tunnel accepts the connections that the API server asks for with CONNECT. It connects to nothing: each ends in this server.
type tunnel struct {
	net.Listener
	port int // the only one that can be asked for
}

// tunnelled is a connection whose local address is the one that was asked for, which tells the node.
type tunnelled struct {
	net.Conn
	to net.Addr
}

func (c tunnelled) LocalAddr() net.Addr { return c.to }

func (t tunnel) Accept() (net.Conn, error) {
	for {
		c, err := t.Listener.Accept()
		if err != nil {
			return nil, err
		}
		_ = c.SetDeadline(time.Now().Add(5 * time.Second))
		if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil && r.Method == http.MethodConnect && r.URL.Port() == strconv.Itoa(t.port) {
			fmt.Fprint(c, "HTTP/1.1 200 OK\r\n\r\n")
			_ = c.SetDeadline(time.Time{})
			return tunnelled{c, &net.TCPAddr{IP: net.ParseIP(r.URL.Hostname()), Port: t.port}}, nil
		}
		fmt.Fprint(c, "HTTP/1.1 502 Bad Gateway\r\n\r\n")
		_ = c.Close()
	}
}
