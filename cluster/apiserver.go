package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	authnv1 "k8s.io/api/authentication/v1"
	authv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"
)

// APIServer is what views ask that only an API server can answer. They read objects through a watchers.Origin instead, whose hub also
// has the streams of logs and metrics, and they change things, or try to in a dry run, through actions.
type APIServer interface {
	CanNow(ctx context.Context, a Access) (Decision, error)
	Rules(ctx context.Context, namespace string) (authv1.SubjectRulesReviewStatus, error)
	ServerVersion(ctx context.Context) (*version.Info, error)
	Schemas(ctx context.Context, gv schema.GroupVersion) (map[string]any, error)
	User(ctx context.Context) (authnv1.UserInfo, error)
	Stream(ctx context.Context, path, accept string) (io.ReadCloser, error)
	// ResourcesNow and Served say what the server itself has, whichever origin the views read.
	ResourcesNow(ctx context.Context) (*Resources, error)
	Served(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (*unstructured.Unstructured, error)
}

// APIServer returns the API server as views know it, or nil if there is none.
func (c *Cluster) APIServer() APIServer {
	if c.kube == nil {
		return nil
	}
	return c.kube
}

// Served returns an object as the API server serves it.
func (k *Kube) Served(ctx context.Context, gvr schema.GroupVersionResource, namespace, name string) (*unstructured.Unstructured, error) {
	return k.dyn.Resource(gvr).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
}

// Schemas returns the OpenAPI schemas of an API group, by name.
func (k *Kube) Schemas(ctx context.Context, gv schema.GroupVersion) (map[string]any, error) {
	raw, err := k.rest.Core().Get().AbsPath("/openapi/v3", APIPath(gv)).SetHeader("Accept", "application/json").Do(ctx).Raw()
	if err != nil {
		return nil, fmt.Errorf("reading OpenAPI schemas for %s: %w", gv, err)
	}
	var doc struct {
		Components struct {
			Schemas map[string]any `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal(raw, &doc); err != nil {
		return nil, fmt.Errorf("decoding OpenAPI schemas for %s: %w", gv, err)
	}
	return doc.Components.Schemas, nil
}

// User returns as whom the API server knows fathom.
func (k *Kube) User(ctx context.Context) (authnv1.UserInfo, error) {
	review := &authnv1.SelfSubjectReview{}
	err := k.review(ctx, authnv1.GroupName, "selfsubjectreviews", &authnv1.SelfSubjectReview{}, review)
	return cmp.Or(review, &authnv1.SelfSubjectReview{}).Status.UserInfo, err
}

// Stream returns the answer at a path that is no object, such as /flagz. It is not masked.
func (k *Kube) Stream(ctx context.Context, path, accept string) (io.ReadCloser, error) {
	path, query, _ := strings.Cut(path, "?")
	req := k.get(path).SetHeader("Accept", accept)
	if name, value, ok := strings.Cut(query, "="); ok { // one parameter, not escaped
		req.Param(name, value)
	}
	return req.Stream(ctx)
}
