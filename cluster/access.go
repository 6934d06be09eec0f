package cluster

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	authv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// Access is a question to the API server's authorizer (SelfSubjectAccessReview).
type Access struct {
	Verb, Group, Resource, Subresource, Namespace, Name string
	Path                                                string // instead of a resource, such as "/healthz"
}

// String returns "delete pods in namespace shop" or "patch deployments.apps/scale". It is untrusted text.
func (a Access) String() string {
	var b strings.Builder
	b.WriteString(a.Verb + " " + a.Resource + a.Path)
	if a.Group != "" {
		b.WriteString("." + a.Group)
	}
	if a.Subresource != "" {
		b.WriteString("/" + a.Subresource)
	}
	if a.Name != "" {
		b.WriteString(" " + a.Name)
	}
	if a.Namespace != "" {
		b.WriteString(" in namespace " + a.Namespace)
	}
	return b.String()
}

// Decision is an authorizer's answer. Reason is the authorizer's own text, untrusted and often empty.
type Decision struct {
	Allowed bool
	Reason  string
}

const (
	accessTTL  = 30 * time.Second
	accessSize = 4096 // number of cached answers
)

// Can asks whether the user may do a. Answers are cached for 30 s. An error means that the question was not answered.
func (k *Kube) Can(ctx context.Context, a Access) (Decision, error) {
	if known, ok := k.access.Get(a); ok {
		return known.(Decision), nil
	}
	return k.CanNow(ctx, a)
}

// CanNow is like Can, but always asks the API server.
func (k *Kube) CanNow(ctx context.Context, a Access) (Decision, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	review := &authv1.SelfSubjectAccessReview{Spec: authv1.SelfSubjectAccessReviewSpec{
		ResourceAttributes: &authv1.ResourceAttributes{
			Verb: a.Verb, Group: a.Group, Resource: a.Resource, Subresource: a.Subresource, Namespace: a.Namespace, Name: a.Name,
		},
	}}
	if a.Path != "" {
		review.Spec = authv1.SelfSubjectAccessReviewSpec{NonResourceAttributes: &authv1.NonResourceAttributes{Verb: a.Verb, Path: a.Path}}
	}
	res := &authv1.SelfSubjectAccessReview{}
	err := k.review(ctx, authv1.GroupName, "selfsubjectaccessreviews", review, res)
	if err != nil {
		return Decision{}, fmt.Errorf("checking permission to %s: %w", a, err)
	}
	out := Decision{Allowed: res.Status.Allowed && !res.Status.Denied, Reason: cmp.Or(res.Status.Reason, res.Status.EvaluationError)}
	k.access.Add(a, out, accessTTL)
	return out, nil
}

// Rules asks what the user may do in a namespace (SelfSubjectRulesReview).
func (k *Kube) Rules(ctx context.Context, namespace string) (authv1.SubjectRulesReviewStatus, error) {
	review := &authv1.SelfSubjectRulesReview{Spec: authv1.SelfSubjectRulesReviewSpec{Namespace: namespace}}
	res := &authv1.SelfSubjectRulesReview{}
	err := k.review(ctx, authv1.GroupName, "selfsubjectrulesreviews", review, res)
	if err != nil {
		return authv1.SubjectRulesReviewStatus{}, err
	}
	return res.Status, nil
}

// review asks the API server a question about the user.
func (k *Kube) review(ctx context.Context, group, resource string, question, answer runtime.Object) error {
	return k.rest.Group(group, "v1").Post().UseProtobufAsDefault().Resource(resource).Body(question).Do(ctx).Into(answer)
}
