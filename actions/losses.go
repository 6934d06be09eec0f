package actions

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
)

// Losses says what data an action destroys with these targets, for those of a question that have no [Runner.Preview] of
// their own. If there is any, the question asks for the name. The lines are untrusted text.
func (r *Runner) Losses(ctx context.Context, a Action, input string, targets ...Target) []string {
	if a.loses == nil {
		return nil
	}
	s := newSurvey(r.cluster)
	lost, errs := make([][]string, len(targets)), make([]error, len(targets))
	eachKind(targets, func(i int, t Target) {
		lost[i], errs[i] = a.loses(ctx, s, t, input)
		lost[i] = headed(t, lost[i])
	})
	lines := slices.Concat(lost...)
	if errs = slices.DeleteFunc(errs, harmless); len(errs) > 0 {
		lines = append(lines, fmt.Sprintf("Whether data is lost could not be read for %d of them.", len(errs)))
	}
	if forbidden, _ := r.restrictedClaims(s); forbidden != "" {
		lines = append(lines, "Some of them will be left as they are. "+forbidden)
	}
	return lines
}

// harmless reports whether there was no error, or one with which the action will send nothing.
func harmless(err error) bool {
	_, conflict := errors.AsType[*ConflictError](err)
	_, refused := errors.AsType[*Refusal](err)
	return err == nil || conflict || refused || apierrors.IsNotFound(err)
}

// headed puts the name of a target before the lines about it.
func headed(t Target, lines []string) []string {
	if len(lines) > 0 {
		lines[0] = t.String() + ": " + lines[0]
	}
	return lines
}

// addLosses adds what data an action destroys to its preview, near the top, where it is read without scrolling. It says
// why the configuration does not allow that, or returns "".
func (r *Runner) addLosses(ctx context.Context, a Action, t Target, input string, p *Preview) (forbidden string) {
	s := newSurvey(r.cluster)
	lost, err := a.loses(ctx, s, t, input)
	if !harmless(err) {
		lost = append(lost, "Whether data is lost could not be read.")
	}
	at := min(1, len(p.Lines))
	if a.Steps != nil { // the first line is about one of several objects
		at = 0
	}
	p.Lines, p.Destroys = slices.Insert(p.Lines, at, lost...), len(lost) > 0
	forbidden, p.MustName = r.restrictedClaims(s)
	return forbidden
}

// unannounced returns a conflict if a request would destroy data by now, although its question did not say so.
func (r *Runner) unannounced(ctx context.Context, c *Confirmation, t Target) error {
	if c.action.loses == nil || c.named || !c.spares[t.UID] || t.Resource == "pods" { // a pod's volumes do not change
		return nil
	}
	lost, _ := c.action.loses(ctx, newSurvey(r.cluster), t, c.input) // what cannot be read now, the action itself reports
	if len(lost) == 0 {
		return nil
	}
	return &ConflictError{Reason: fmt.Sprintf("%s has changed since you were asked, so nothing was sent. %s", t, strings.Join(lost, " "))}
}

// lostByDeletion says what does not come back after an object was deleted.
func (s *survey) lostByDeletion(ctx context.Context, t Target, orphans bool) (lines []string, err error) {
	if t.Resource == "pods" && t.Group == "" { // many are deleted at once, so they are not read one by one
		claims, _ := s.ownedClaims(ctx, t) // hardly any pod owns one, and not everybody who deletes pods may list claims
		return s.fates(ctx, claims), nil
	}
	o, err := getObject(ctx, s.cluster, t, "")
	if err != nil {
		return nil, err
	}
	lines = s.lostWith(ctx, t, o, orphans)
	if lost := undoOfDelete(t, o).Lost; len(lost) > 0 && (t.Resource == "secrets" || metav1.GetControllerOf(o) == nil) {
		lines = append(lines, "To create it again, you need what fathom does not keep, because it is secret: "+strings.Join(lost, ", ")+".")
	}
	return lines, nil
}

// lostWith says what data the garbage collector and the controllers delete after an object.
func (s *survey) lostWith(ctx context.Context, t Target, o *unstructured.Unstructured, orphans bool) (lines []string) {
	custom := !scheme.Scheme.IsGroupRegistered(t.Group) && !slices.Contains([]string{"apiextensions.k8s.io", "apiregistration.k8s.io"}, t.Group)
	switch {
	case t.Resource == "namespaces" && t.Group == "":
		claims, _ := s.claimsIn(ctx, t.Name) // its contents say if they could not be read
		lines = s.fates(ctx, claims)
	case orphans || t.Namespace == "" && !custom:
	case isStatefulSet(t):
		lines = s.lostWithSet(ctx, t, o)
	default:
		claims, err := s.ownedClaims(ctx, t)
		if lines = s.fates(ctx, claims); err != nil && custom {
			lines = append(lines, "Whether it owns volume claims could not be read. They would be deleted with it.")
		}
	}
	if custom && len(o.GetFinalizers()) > 0 {
		lines = append(lines, "Its controller cleans up after it, and may delete what it has made for it, also outside the cluster. That cannot be undone.")
	}
	return lines
}

// lostByEdit is [Action.loses] for an action with a [Change].
func (a Action) lostByEdit(ctx context.Context, s *survey, t Target, input string) ([]string, error) {
	if lostByChange[groupResource(t)] == nil {
		return nil, nil
	}
	before, err := a.read(ctx, s.cluster, t)
	if err != nil {
		return nil, err
	}
	after := before.DeepCopy()
	if err := a.Change.Edit(after, dryRun(t, input)); err != nil {
		return nil, err
	}
	if a.Subresource == "scale" { // the rest is in the object itself
		want := replicas(after)
		if want >= replicas(before) {
			return nil, nil
		}
		if before, err = getObject(ctx, s.cluster, t, ""); err != nil {
			return nil, err
		}
		after = before.DeepCopy()
		_ = unstructured.SetNestedField(after.Object, want, "spec", "replicas") // spec is a map
	}
	return lostByChange[groupResource(t)](s, ctx, t, before, after)
}

// loses is [Action.loses] for the objects that the latest preview has tried.
func (p *Apply) loses(ctx context.Context, s *survey, _ Target, _ string) (lines []string, err error) {
	for i, o := range p.Objects() {
		lose := lostByChange[groupResource(o.Target)]
		if lose == nil {
			continue
		}
		e := p.expected(i)
		if e.Before == nil {
			continue
		}
		t, before := o.Target, &unstructured.Unstructured{Object: e.Before}
		t.UID = string(before.GetUID())
		lost, failed := lose(s, ctx, t, before, &unstructured.Unstructured{Object: e.Stored})
		lines, err = append(lines, headed(t, lost)...), errors.Join(err, failed)
	}
	return lines, err
}

// expected is [Apply.Effect], except that an object that could not be tried keeps what its file leaves out.
func (p *Apply) expected(i int) Effect {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.tried[i].unpack().Effect
	if p.tried[i].untried && e.Before != nil {
		e.Stored = overlaid(e.Before, e.Stored)
	}
	return e
}

func overlaid(object, fields map[string]any) map[string]any {
	out := maps.Clone(object)
	for name, v := range fields {
		below, isMap := out[name].(map[string]any)
		if over, ok := v.(map[string]any); ok && isMap {
			v = overlaid(below, over)
		}
		out[name] = v
	}
	return out
}

// lostByChange has the resources whose data is destroyed when a field changes, whichever action changes it.
var lostByChange = map[string]func(s *survey, ctx context.Context, t Target, before, after *unstructured.Unstructured) ([]string, error){
	"statefulsets.apps":      (*survey).lostByScaling,
	"persistentvolumes":      (*survey).lostByReclaiming,
	"jobs.batch":             (*survey).lostByExpiry,
	"nodes":                  (*survey).lostByTaints,
	"secrets":                (*survey).lostByOverwriting,
	"persistentvolumeclaims": (*survey).lostByOwners,
}

func groupResource(t Target) string {
	return schema.GroupResource{Group: t.Group, Resource: t.Resource}.String()
}

// lostByOverwriting names the values of a Secret that are removed or replaced.
func (s *survey) lostByOverwriting(_ context.Context, _ Target, before, after *unstructured.Unstructured) ([]string, error) {
	was, _, _ := unstructured.NestedStringMap(before.Object, "data")
	is, _, _ := unstructured.NestedStringMap(after.Object, "data")
	plain, _, _ := unstructured.NestedStringMap(after.Object, "stringData")
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(was)) {
		now := is[key]
		if text, ok := plain[key]; ok {
			now = base64.StdEncoding.EncodeToString([]byte(text))
		}
		if was[key] != "" && now != was[key] {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return nil, nil
	}
	return []string{"fathom keeps no secrets, so it cannot bring back what is now in " + strings.Join(keys, ", ") + "."}, nil
}

// lostByExpiry names the claims that a Job takes with it when its time to live is over.
func (s *survey) lostByExpiry(ctx context.Context, t Target, before, after *unstructured.Unstructured) ([]string, error) {
	was, had := ttlOf(before)
	if is, has := ttlOf(after); !has || had && is >= was {
		return nil, nil
	}
	claims, _ := s.ownedClaims(ctx, t) // few jobs own one, and not everybody who changes jobs may list claims
	return s.fates(ctx, claims), nil
}

// lostByTaints says what is lost with the pods that new taints end, as for a drain.
func (s *survey) lostByTaints(ctx context.Context, t Target, before, after *unstructured.Unstructured) ([]string, error) {
	added := addedTaints(before, after)
	if !slices.ContainsFunc(added, evicts) {
		return nil, nil
	}
	pods, err := readPodsOn(ctx, s.cluster, t)
	if err != nil {
		return nil, err
	}
	var f forecast
	for i := range pods {
		if _, ends, _ := tolerance(&pods[i], added); ends && !mirrors(&pods[i]) {
			f.leaving = append(f.leaving, newLeaving(&pods[i]))
		}
	}
	if why, _ := f.losses(); why != "" {
		return []string{why}, nil
	}
	return nil, nil
}

// typed converts an object that the API server has sent or accepted.
func typed[T any](o *unstructured.Unstructured) (*T, error) {
	out := new(T)
	return out, runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, out)
}
