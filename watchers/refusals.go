package watchers

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	authv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/component-helpers/auth/rbac/validation"

	"fathom/cluster"
)

// refusalsKept is how long a refusal is remembered, unless the user refreshes or a [recovery] begins.
const refusalsKept = 10 * time.Minute

// Reviewer asks the API server what the user may do. cluster.Kube is one.
type Reviewer interface {
	Rules(ctx context.Context, namespace string) (authv1.SubjectRulesReviewStatus, error)
	CanNow(context.Context, cluster.Access) (cluster.Decision, error)
}

// refusals spares the audit log the requests that would be forbidden. It does nothing until one has been.
type refusals struct {
	reviewer Reviewer // may be nil
	recovery recovery

	mu         sync.Mutex
	outcomes   map[cluster.Access]outcome // of the last request that was sent
	hasRefusal bool
	reviews    map[cluster.Access]*review
}

// outcome has no error if the request was served.
type outcome struct {
	err error
	at  time.Time
}

// review is the rules of a namespace, or the decision on one request as a rule.
type review struct {
	began time.Time
	done  chan struct{} // closed when the other fields are set

	allowed    []rbacv1.PolicyRule
	incomplete bool
	err        error
}

func accessTo(verb string, gvr schema.GroupVersionResource, namespace, name string) cluster.Access {
	return cluster.Access{Verb: verb, Group: gvr.Group, Resource: gvr.Resource, Namespace: namespace, Name: name}
}

// onlyName returns the name that a field selector asks for, if it asks for nothing else.
func onlyName(fields string) string {
	name, found := strings.CutPrefix(fields, "metadata.name=")
	if !found || strings.ContainsAny(name, `,=\`) {
		return ""
	}

	return name
}

// note takes the outcome of a request that was sent.
func (r *refusals) note(access cluster.Access, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.outcomes == nil {
		r.outcomes = map[cluster.Access]outcome{}
	}

	last, known := r.outcomes[access]
	isRevoked := known && last.err == nil && apierrors.IsForbidden(err)
	isGranted := last.err != nil && err == nil
	if isRevoked || isGranted || isOutage(err) {
		r.recovery.begin()
	}

	switch {
	case apierrors.IsForbidden(err):
		r.outcomes[access], r.hasRefusal = outcome{err, time.Now()}, true
	case err == nil && access.Name != "": // names are too many to keep
		delete(r.outcomes, access)
	case err == nil:
		r.outcomes[access] = outcome{at: time.Now()}
	}
}

type guessKey struct{}

// asGuess marks requests in a namespace that the user has not asked for. They are reviewed before they are sent.
func asGuess(ctx context.Context) context.Context { return context.WithValue(ctx, guessKey{}, true) }

// doubts reports whether a request needs a review, and returns its last refusal if it has one.
func (r *refusals) doubts(ctx context.Context, access cluster.Access) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	last, known := r.outcomes[access]
	if !known && access.Verb == "list" { // it may have been streamed
		access.Verb = "watch"
		last, known = r.outcomes[access]
	}

	wasServed := known && last.err == nil
	isGuess := r.hasRefusal && (isInBackground(ctx) || ctx.Value(guessKey{}) != nil)

	return !wasServed && (isGuess || time.Since(last.at) < refusalsKept), last.err
}

func (r *refusals) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.outcomes, r.hasRefusal, r.reviews = nil, false, nil
}

// check returns the error that a request would get, or nil if it is worth sending. Only a review that is at most maxAge
// old refuses, and during a [recovery] only a much newer one. What the user has asked for is always tried once, because a
// proxy may serve what the review forbids.
func (r *refusals) check(ctx context.Context, access cluster.Access, maxAge time.Duration) error {
	isDoubtful, earlier := r.doubts(ctx, access)
	if r.reviewer == nil || !isDoubtful || !r.forbids(ctx, access, maxAge) {
		return nil
	}
	if earlier != nil {
		return earlier
	}

	where := "at the cluster scope"
	if access.Namespace != "" {
		where = fmt.Sprintf("in the namespace %q", access.Namespace)
	}

	why := fmt.Errorf("the user cannot %s resource %q in API group %q %s", access.Verb, access.Resource, access.Group, where)
	return apierrors.NewForbidden(schema.GroupResource{Group: access.Group, Resource: access.Resource}, access.Name, why)
}

func (r *refusals) forbids(ctx context.Context, access cluster.Access, maxAge time.Duration) bool {
	wanted := []rbacv1.PolicyRule{{Verbs: []string{access.Verb}, APIGroups: []string{access.Group}, Resources: []string{access.Resource}}}
	if access.Name != "" {
		wanted[0].ResourceNames = []string{access.Name}
	}

	rules := r.rulesIn(ctx, access.Namespace, maxAge)
	if rules.mayAllow(wanted) || !rules.incomplete {
		return !rules.mayAllow(wanted)
	}

	// A webhook authorizer cannot list its rules.
	return !r.review(ctx, access, maxAge, func(into *review) {
		decision, err := r.reviewer.CanNow(ctx, access)
		if into.err = err; decision.Allowed {
			into.allowed = wanted
		}
	}).mayAllow(wanted)
}

func (r *refusals) rulesIn(ctx context.Context, namespace string, maxAge time.Duration) *review {
	return r.review(ctx, cluster.Access{Namespace: namespace}, maxAge, func(into *review) {
		// The review needs a namespace. None can have this name, so it has only the rules of ClusterRoleBindings.
		status, err := r.reviewer.Rules(ctx, cmp.Or(namespace, "-"))
		into.incomplete, into.err = status.Incomplete, err

		for _, rule := range status.ResourceRules {
			into.allowed = append(into.allowed, rbacv1.PolicyRule{
				Verbs: rule.Verbs, APIGroups: rule.APIGroups, Resources: rule.Resources, ResourceNames: rule.ResourceNames,
			})
		}
	})
}

func (r *review) mayAllow(wanted []rbacv1.PolicyRule) bool {
	covered, _ := validation.Covers(r.allowed, wanted)
	return covered || r.err != nil
}

// allowsMoreThan is false unless both have been answered.
func (r *review) allowsMoreThan(earlier *review) bool {
	select {
	case <-earlier.done:
		return r.err == nil && !earlier.mayAllow(r.allowed)
	default:
		return false
	}
}

// review returns a recent answer, or asks. Concurrent callers share one request.
func (r *refusals) review(ctx context.Context, question cluster.Access, maxAge time.Duration, ask func(*review)) *review {
	r.mu.Lock()
	earlier := r.reviews[question]
	answer := earlier
	isDue := earlier == nil || time.Since(earlier.began) > maxAge || r.recovery.isRetryDue(earlier.began)
	if isDue {
		if r.reviews == nil {
			r.reviews = map[cluster.Access]*review{}
		}
		answer = &review{began: time.Now(), done: make(chan struct{})}
		r.reviews[question] = answer
	}
	r.mu.Unlock()

	if isDue {
		ask(answer)
		close(answer.done)

		if earlier != nil && answer.allowsMoreThan(earlier) {
			r.recovery.begin()
		}
		if answer.err != nil && !answered(answer.err) {
			r.mu.Lock()
			delete(r.reviews, question)
			r.mu.Unlock()
		}
	}

	select {
	case <-answer.done:
		return answer
	case <-ctx.Done():
		return &review{err: ctx.Err()}
	}
}

// stream sends a list or watch request, unless it is known to be forbidden.
func (a *apiServer) stream(ctx context.Context, req *rest.Request, access cluster.Access, maxAge time.Duration) (io.ReadCloser, error) {
	if err := a.refusals.check(ctx, access, maxAge); err != nil {
		return nil, err
	}

	body, err := req.Stream(ctx)
	if ctx.Err() == nil {
		a.refusals.note(access, err)
	}

	return body, err
}

// reviewAge lets what is on screen notice new rights soon. That costs a review, and no refusal.
func (a *apiServer) reviewAge(ctx context.Context) time.Duration {
	if isInBackground(ctx) {
		return refusalsKept
	}

	return a.hub.opt.DeniedRetry
}
