package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"fathom/cluster"
)

// AnyObject, in [Action.Resources], stands for every resource of the API server, including custom ones.
const AnyObject = "objects"

// objectClient returns a client for objects of any kind. Their paths are absolute.
func objectClient(c *cluster.Cluster) (rest.Interface, error) {
	k, err := kubeOf(c)
	if err != nil {
		return nil, err
	}
	return k.CoreV1().RESTClient(), nil
}

// path returns the path of the object, of one of its subresources, or, without a name, of all objects of its kind.
func (t Target) path(subresource string) []string {
	p := []string{"/api", t.Version}
	if t.Group != "" {
		p = []string{"/apis", t.Group, t.Version}
	}
	if t.Namespace != "" {
		p = append(p, "namespaces", t.Namespace)
	}
	p = append(p, t.Resource, t.Name, subresource)
	return slices.DeleteFunc(p, func(s string) bool { return s == "" })
}

// getObject reads the object that a target names, or one of its subresources. Without a UID, it is whichever has the
// name now.
func getObject(ctx context.Context, c *cluster.Cluster, t Target, subresource string) (*unstructured.Unstructured, error) {
	client, err := objectClient(c)
	if err != nil {
		return nil, err
	}
	get := func(ctx context.Context) (*unstructured.Unstructured, error) {
		return send(ctx, client.Get().AbsPath(t.path(subresource)...))
	}
	if t.UID == "" {
		return reading(ctx, t.String(), get)
	}
	return readObject(ctx, t, t.String(), get)
}

// send sends a request and decodes the object that the API server returns.
func send(ctx context.Context, r *rest.Request) (*unstructured.Unstructured, error) {
	result := r.SetHeader("Accept", "application/json").Do(ctx)
	if err := result.Error(); err != nil { // unlike that of Raw, this error has the server's reason
		return nil, withoutEcho(err)
	}
	raw, err := result.Raw()
	if err != nil {
		return nil, err
	}
	u := &unstructured.Unstructured{}
	if err := utiljson.Unmarshal(raw, &u.Object); err != nil {
		return nil, fmt.Errorf("decode the answer: %w", err)
	}
	return u, nil
}

// kubeOf returns the guarded client of the API server.
func kubeOf(c *cluster.Cluster) (kubernetes.Interface, error) {
	if c.Kube() == nil {
		return nil, unsent(errors.New("there is no API server to ask: open fathom with a kubeconfig"))
	}
	return c.Kube().Typed(), nil
}

// typed converts an object that the API server has sent or accepted.
func typed[T any](o *unstructured.Unstructured) (*T, error) {
	out := new(T)
	return out, runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, out)
}
