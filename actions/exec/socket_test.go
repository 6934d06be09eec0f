package exec

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	gorilla "github.com/gorilla/websocket"
	"go.uber.org/goleak"
	protocol "k8s.io/apimachinery/pkg/util/remotecommand"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
)

// overSocket returns a connection to a program, which writes with say and reads with next, in another goroutine.
func overSocket(t *testing.T, program func(c *gorilla.Conn, say func(channel byte, text string), next func() string)) *socket {
	t.Helper()
	srv := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := (&gorilla.Upgrader{Subprotocols: []string{protocol.StreamProtocolV5Name}}).Upgrade(w, r, nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer c.Close()
		program(c, func(channel byte, text string) {
			_ = c.WriteMessage(gorilla.BinaryMessage, append([]byte{channel}, text...))
		}, func() string {
			_, b, err := c.ReadMessage()
			if err != nil {
				return "end"
			}
			return string(b)
		})
	}))
	t.Cleanup(srv.Close)
	return &socket{config: &rest.Config{Host: srv.URL, TLSClientConfig: rest.TLSClientConfig{Insecure: true}}, url: srv.URL, every: time.Minute}
}

func TestAProgramOverAWebSocket(t *testing.T) {
	s := overSocket(t, func(c *gorilla.Conn, say func(byte, string), next func() string) {
		say(protocol.StreamStdOut, "") // servers begin with this
		say(protocol.StreamStdOut, "got")
		for m := next(); m != "\xff\x00"; m = next() {
			say(protocol.StreamStdOut, " "+m[1:])
		}
		say(protocol.StreamStdErr, "warning")
		say(protocol.StreamErr, `{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"3"}]}}`)
		_ = c.WriteControl(gorilla.CloseMessage, gorilla.FormatCloseMessage(gorilla.CloseNormalClosure, ""), time.Now().Add(time.Second))
		next()
	})
	var out, errOut strings.Builder
	err := s.StreamWithContext(t.Context(), remotecommand.StreamOptions{Stdin: strings.NewReader("some input"), Stdout: &out, Stderr: &errOut})
	var code exec.CodeExitError
	if !errors.As(err, &code) || code.Code != 3 || out.String() != "got some input" || errOut.String() != "warning" {
		t.Errorf("%q, %q, %v", out.String(), errOut.String(), err)
	}
}

// However a connection ends, nothing of it goes on.
func TestNothingIsLeftOfAConnection(t *testing.T) {
	for name, x := range map[string]struct {
		program func(c *gorilla.Conn, say func(byte, string), next func() string)
		want    func(error) bool
	}{
		"left by the user": {func(_ *gorilla.Conn, _ func(byte, string), next func() string) { next() },
			func(err error) bool { return errors.Is(err, context.Canceled) }},
		"broken": {func(c *gorilla.Conn, _ func(byte, string), _ func() string) { _ = c.NetConn().Close() }, lost},
		"silent": {func(c *gorilla.Conn, _ func(byte, string), next func() string) {
			c.SetPingHandler(func(string) error { return nil })
			next()
		}, lost},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			s := overSocket(t, func(c *gorilla.Conn, say func(byte, string), next func() string) {
				if name == "left by the user" {
					c.SetPingHandler(func(string) error { cancel(); return nil }) // the client has the connection
				}
				x.program(c, say, next)
			})
			s.every = 50 * time.Millisecond
			before := goleak.IgnoreCurrent()
			typed, end := context.WithCancel(context.Background())
			err := s.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: &strings.Builder{}, Tty: true,
				Stdin: &input{ctx: typed, next: func(ctx context.Context) []byte { <-ctx.Done(); return nil }}})
			end()
			if !x.want(err) {
				t.Errorf("it ended with %v", err)
			}
			goleak.VerifyNone(t, before)
		})
	}
}
