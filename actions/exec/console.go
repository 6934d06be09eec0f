package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	gorilla "github.com/gorilla/websocket"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/transport/websocket"
	"k8s.io/streaming/pkg/httpstream"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/run"
)

const kubeVirt = "subresources.kubevirt.io"

// unserved is what an API server says of an API that is not registered, or has no endpoints. client-go passes on only its text.
var unserved = regexp.MustCompile(`: (404 page not found|service unavailable)$`)

func console() actions.Action {
	return actions.Action{ID: "machines.console", Title: "Open the console", Verb: "get", Resources: []string{"virtualmachines"}, Subresource: "console", Unasked: true,
		Permission: func(t actions.Target) []actions.Permission {
			return []actions.Permission{{Verb: "get", Group: kubeVirt, Resource: "virtualmachineinstances", Subresource: "console", Namespace: t.Namespace, Name: t.Name}}
		}}
}

// Console connects a terminal to the serial console of a machine of KubeVirt, as [Connect] does to a container.
func Console(ctx context.Context, r *actions.Runner, machine actions.Target, t Terminal) actions.Outcome {
	a := console()
	if r.Cluster().ReadOnly() {
		return actions.Outcome{Action: a.ID, Target: machine, Status: actions.Denied, Message: actions.ReadOnlyReason}
	}
	t.Found(Container{Name: "serial", TTY: true, Stdin: true})
	return r.RunUnasked(ctx, a, machine, nil, func(ctx context.Context, req actions.Request) actions.Outcome {
		o, err := actions.GetObject(ctx, r.Cluster(), machine, "") // the request cannot carry its UID
		if err != nil {
			return failed(err)
		}
		if state, _, _ := unstructured.NestedString(o.Object, "status", "printableStatus"); state == "Stopped" {
			return actions.Outcome{Status: actions.Failed, Message: machine.Name + " is stopped, so it has no console"}
		}
		return ending(ctx, t.serial(ctx, r.Cluster().Kube(), req))
	})
}

func (t Terminal) serial(ctx context.Context, k *cluster.Kube, r actions.Request) error {
	instance := actions.Target{Group: kubeVirt, Version: "v1", Resource: "virtualmachineinstances", Namespace: r.Target.Namespace, Name: r.Target.Name}
	cfg := k.Config()
	cfg.Wrap(func(rt http.RoundTripper) http.RoundTripper { return upgraded{rt, r.AuditID, t.Opened} })
	transport, holder, err := websocket.RoundTripperFor(cfg)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, k.REST().Core().Get().AbsPath(instance.Path("console")...).URL().String(), nil)
	if err != nil {
		return err
	}
	conn, err := websocket.Negotiate(transport, holder, req, "plain.kubevirt.io")
	if refused, ok := errors.AsType[*httpstream.UpgradeFailureError](err); ok && unserved.MatchString(refused.Error()) {
		return actions.Settled(errors.New("the KubeVirt API is unavailable: is virt-api running?"))
	} else if ok {
		return actions.Settled(refused.Cause)
	} else if err != nil {
		return err
	}
	g := run.NewGroup(ctx, nil)
	defer g.Stop()
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	const every = 5 * time.Second
	c := &channels{Conn: conn, silence: every * pings}
	g.Go("pings to a console", func(ctx context.Context) { c.ping(ctx, every) })
	g.Go("input of a console", func(ctx context.Context) {
		for typed := t.Input(ctx); len(typed) > 0 && conn.WriteMessage(gorilla.BinaryMessage, typed) == nil; {
			typed = t.Input(ctx)
		}
	})
	alive := func(string) error { return conn.SetReadDeadline(time.Now().Add(c.silence)) }
	for conn.SetPongHandler(alive); alive("") == nil; {
		_, output, err := conn.NextReader()
		if err == nil {
			_, err = io.Copy(t.Out, output)
		}
		if _, closed := errors.AsType[*gorilla.CloseError](err); closed {
			break
		} else if err != nil {
			return fmt.Errorf("%w: %w", io.ErrUnexpectedEOF, err)
		}
	}
	return actions.Settled(errors.New("the console was closed: the VM stopped or migrated, or another client connected"))
}
