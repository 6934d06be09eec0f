// Package kubelet reads the configuration with which kubelets run, through the API server.
package kubelet

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/internal/mask"
)

// Config is the settings of a kubelet by their paths, such as "authentication.anonymous.enabled". Secrets are masked. A setting that is zero
// may be missing, and a list is in JSON.
type Config map[string]string

// Parse reads what a kubelet says at /configz.
func Parse(configz []byte) (Config, error) {
	var said struct{ KubeletConfig json.RawMessage }
	c := Config{}
	if json.Unmarshal(configz, &said) == nil {
		c.add("", said.KubeletConfig)
	}
	if len(c) < 2 {
		return nil, errors.New("the answer is not the configuration of a kubelet")
	}
	return c, nil
}

func (c Config) add(path string, value json.RawMessage) {
	var fields map[string]json.RawMessage
	text := string(value)
	switch {
	case json.Unmarshal(value, &fields) == nil:
		for name, v := range fields {
			c.add(strings.TrimPrefix(path+"."+name, "."), v)
		}
	case strings.HasPrefix(path, "staticPodURLHeader"): // whatever a header is called, it is there to sign in
		c[path] = (&mask.Options{}).Mark(text)
	default:
		_ = json.Unmarshal(value, &text) // what is no string stays JSON
		c[path] = mask.Line(text)
	}
}

// Answer is what the kubelet of a node has said.
type Answer struct {
	Node   string
	Config Config // nil after an error
	Err    error
}

const (
	atOnce  = 8
	timeout = 5 * time.Second
)

// Ask asks the kubelets of some nodes, a few at a time. It fails, and asks no others, if the user may not ask the first.
func Ask(ctx context.Context, api cluster.APIServer, nodes []string) ([]Answer, error) {
	all := make([]Answer, len(nodes))
	ask := func(i int) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		a := Answer{Node: nodes[i]}
		var body []byte
		if body, a.Err = api.KubeletConfig(ctx, a.Node); a.Err == nil {
			a.Config, a.Err = Parse(body)
		}
		all[i] = a
	}
	var g errgroup.Group
	g.SetLimit(atOnce)
	for i := range nodes {
		if i > 0 {
			g.Go(func() error { ask(i); return nil })
		} else if ask(0); apierrors.IsForbidden(all[0].Err) {
			return nil, all[0].Err
		}
	}
	return all, g.Wait()
}
