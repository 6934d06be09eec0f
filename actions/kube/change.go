package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/rest"

	"fathom/actions"
	"fathom/actions/loss"
	"fathom/analysis/change"
	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/internal/diff/edits"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
)

// Change is what an action does that only changes fields of one object. Everything else follows from it: the question
// names the fields and their values as the API server would store them. If the change would by then overwrite another value
// or another field, nothing is sent. The change can be taken back later.
type Change struct {
	// Edit changes the object that was just read. It returns a *Refusal if that would be pointless or harmful now. The
	// result must only depend on the arguments.
	Edit func(o *unstructured.Unstructured, r actions.Request) error
	// Preview returns further notes for the question. It may read. It may be nil.
	Preview func(ctx context.Context, c *cluster.Cluster, t actions.Target, before, after *unstructured.Unstructured) impact.Notes
	// Done completes the sentence "Deployment shop/cart ...": "is paused".
	Done func(r actions.Request) string
	// Already completes that sentence if there is nothing to change: "already uses this image". It may be empty.
	Already string
	// Final means that it makes no sense to take the change back, as for a restart.
	Final bool
	// Kept means that whoever manages the object leaves the change alone, because manifests seldom set its fields.
	Kept bool
}

func (c Change) already() string { return cmp.Or(c.Already, "is already in the requested state") }

// With completes an action that only changes fields of an object.
func With(a actions.Action, change Change) actions.Action {
	ch := changing{change, a.Subresource}
	if a.Permission == nil {
		a.Permission = func(t actions.Target) []actions.Permission { return Patching(t, a.Subresource) }
	}
	a.Preview = func(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (impact.Notes, error) {
		p, err := ch.preview(ctx, c, t, input)
		return p.Notes, err
	}
	a.Verb, a.Loses = "patch", loss.OfWrites(ch.listWrites)
	a.Undoable = !change.Final
	a.Rereads = a.Undoable
	a.Try = ch.preview
	a.Do = ch.change
	a.Verify = ch.changed
	return a
}

// current returns the Current of an input whose present value follows from the object alone.
func current(of func(actions.Target, *unstructured.Unstructured) (value, note string, err error)) func(context.Context, *cluster.Cluster, actions.Target) (string, string, error) {
	return func(ctx context.Context, c *cluster.Cluster, t actions.Target) (string, string, error) {
		o, err := actions.GetObject(ctx, c, t, "")
		if err != nil {
			return "", "", err
		}
		return of(t, o)
	}
}

// changing is a change of an object, or of one of its subresources.
type changing struct {
	Change
	Subresource string
}

// read reads what the action changes: the object, or its scale. Reading other subresources needs further permissions.
func (a changing) read(ctx context.Context, c *cluster.Cluster, t actions.Target) (*unstructured.Unstructured, error) {
	if a.Subresource == "scale" {
		return getScale(ctx, c, t)
	}
	return actions.GetObject(ctx, c, t, "")
}

// preview returns the preview of a change. If the object changes while it is tried, it is read again.
func (a changing) preview(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (p actions.Preview, err error) {
	for left := attempts; ; left-- {
		p, err = a.tryChange(ctx, c, t, input)
		if !apierrors.IsConflict(err) {
			return p, err
		}
		if left == 1 {
			return p, &actions.ConflictError{Reason: actions.Judge(err).Message}
		}
		pauseBeforeAttempt(ctx, left)
	}
}

// tryChange makes the change in a dry run. It returns the API server's own error if the object has changed meanwhile.
func (a changing) tryChange(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (p actions.Preview, err error) {
	before, err := a.read(ctx, c, t)
	if err != nil {
		return p, err
	}
	r, after := actions.DryRun(t, input), before.DeepCopy()
	if err := a.Edit(after, r); err != nil {
		return p, err
	}
	p.Edits = edits.Between(before.Object, after.Object)
	if len(p.Edits) == 0 {
		return p, &actions.Refusal{Reason: fmt.Sprintf("Nothing to change: %s %s", t, a.already()), Already: a.already()}
	}
	var notes impact.Notes
	stored := after
	if !c.ReadOnly() {
		stored, err = patchObject(ctx, c, r, a.Subresource, before.GetResourceVersion(), edits.Patch(before.Object, after.Object))
	}
	switch {
	case err == nil:
	case apierrors.IsBadRequest(err) && strings.Contains(err.Error(), "dry run"): // a webhook that does not support it
		stored = after
		notes = append(notes, impact.Unchecked.Says("Dry run not possible: "+cluster.Explain(err)))
	case apierrors.IsConflict(err):
		return p, err
	case actions.Judge(err).Status == actions.Conflict: // it was replaced, or is gone
		return p, &actions.ConflictError{Reason: actions.Judge(err).Message}
	default:
		return p, actions.Rejected(err)
	}
	p.Effect = actions.Effect{Before: before.Object, Wanted: after.Object, Stored: stored.Object}
	if what := changes.Planned(before.Object, stored.Object, ctx.Err); len(what) > 0 {
		plan := willChange(t, what)
		if !a.Final { // the time of the last restart is no difference
			plan.Variant = variantOf(before, after)
		}
		notes = append(impact.Notes{plan}, notes...)
	}
	if a.Preview != nil {
		notes = append(notes, a.Preview(ctx, c, t, before, stored)...)
	}
	p.Notes = notes
	return p, nil
}

// attempts is how often a change is sent if something else in the object changes at the same moment.
const attempts = 4

// pauseBeforeAttempt lets a controller end its burst of status updates, which would otherwise use up all attempts.
func pauseBeforeAttempt(ctx context.Context, left int) {
	const firstPause = 50 * time.Millisecond

	run.Sleep(ctx, firstPause<<(attempts-left), nil) // the next request reports a cancellation
}

// variantOf tells changes apart that read alike, but replace different values, such as long annotations.
func variantOf(before, after *unstructured.Unstructured) string {
	var replaced []string
	for _, edit := range edits.Leaves(before.Object, after.Object) {
		if text, ok := edit.Was.(string); ok {
			replaced = append(replaced, text)
		}
	}

	return impact.VersionOf(replaced)
}

// change edits the present version, if that overwrites only what was confirmed. The API server refuses the patch if the
// object has changed since it was read. Then nothing has happened, and it is read again.
func (a changing) change(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	var first impact.Facts // without a confirmation, a later attempt overwrites nothing else

	for left := attempts; ; left-- {
		before, err := a.read(ctx, c, r.Target)
		if err != nil {
			return "", err
		}
		after := before.DeepCopy()
		if err := a.Edit(after, r); err != nil {
			return "", actions.Unsent(err)
		}
		overwrites := actions.Overwrites(r.Target, before, after)
		if left == attempts {
			first = overwrites
		}
		if r.WasAsked() {
			err = r.Check(overwrites)
		} else {
			err = actions.CheckFacts(first, overwrites)
		}
		if err != nil {
			return "", err
		}
		all := edits.Between(before.Object, after.Object)
		if len(all) == 0 {
			return fmt.Sprintf("No change needed: %s %s; nothing was sent", r.Target, a.already()), nil
		}
		if !a.Final {
			if err := r.Keep(undoOf(r.Target, a.Subresource, before, after, all)); err != nil {
				return "", err
			}
		}
		r.NoteWrite(before, after)
		r.NoteEdits(all)
		stored, err := patchObject(ctx, c, r, a.Subresource, before.GetResourceVersion(), edits.Patch(before.Object, after.Object))
		if apierrors.IsConflict(err) && left > 1 {
			pauseBeforeAttempt(ctx, left)
			continue
		}
		if err != nil {
			return "", err
		}
		if !a.Final { // with what the API server has made of it
			r.KeepAfter(undoOf(r.Target, a.Subresource, before, stored, trial{Effect: actions.Effect{Before: before.Object, Stored: stored.Object}}.edits()))
		}
		return fmt.Sprintf("%s %s", r.Target, a.Done(r)), nil
	}
}

// changed finds out whether the edits were made, after the answer was lost.
func (a changing) changed(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	return actions.SettleObject(ctx, c, r.Target, a.read, func(o *unstructured.Unstructured) (bool, string) {
		if sent := r.SentEdits(); len(sent) > 0 && edits.Made(o.Object, sent) {
			return true, fmt.Sprintf("%s %s", r.Target, a.Done(r))
		}
		return false, r.Target.String() + " was not changed by this request"
	})
}

// willChange says what will happen to an object. what comes from [changes.Planned]: "replicas 3 → 5", "restarted".
func willChange(t actions.Target, what []string) impact.Note {
	var verbs, others []string
	for _, w := range what {
		if strings.Contains(w, " ") {
			others = append(others, strings.TrimSuffix(w, " changed"))
		} else {
			verbs = append(verbs, w)
		}
	}
	var parts []string
	if len(verbs) > 0 {
		parts = append(parts, "will be "+strings.Join(verbs, " and "))
	}
	if len(others) > 0 {
		parts = append(parts, "will change: "+strings.Join(others, ", "))
	}
	return impact.Will(t.Object(), strings.Join(parts, " and ")+".")
}

// listWrites implements [loss.Writes].
func (a changing) listWrites(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) ([]change.Change, error) {
	before, err := a.read(ctx, c, t)
	if err != nil {
		return nil, err
	}

	after := before.DeepCopy()
	if err := a.Edit(after, actions.DryRun(t, input)); err != nil {
		return nil, err
	}
	if reflect.DeepEqual(before.Object, after.Object) { // nothing will be sent
		return nil, nil
	}

	edit := t.Change(before, after)
	edit.Kept, edit.Scales = a.Kept, a.Subresource == "scale"

	return []change.Change{edit}, nil
}

// patchObject sends a JSON merge patch for an object or one of its subresources, and returns the result. The patch only
// takes effect if the object still has this UID and resource version.
func patchObject(ctx context.Context, c *cluster.Cluster, r actions.Request, subresource, resourceVersion string, patch map[string]any) (*unstructured.Unstructured, error) {
	meta, _ := patch["metadata"].(map[string]any)
	if meta == nil {
		meta = map[string]any{}
		patch["metadata"] = meta
	}
	meta["uid"], meta["resourceVersion"] = r.Target.UID, resourceVersion
	o, err := send(ctx, c, r, patch, func(api rest.Interface) *rest.Request {
		return api.Patch(types.MergePatchType).AbsPath(r.Target.Path(subresource)...)
	})
	if subresource != "" && actions.IsUnserved(err) {
		return nil, actions.RefuseUnserved(r.Target.Resource, subresource)
	}
	if err == nil && subresource == "scale" {
		return explicit(o), nil
	}
	return o, err
}

// send writes an object or a patch, and returns the result. The API server refuses fields that do not exist, which it
// would otherwise drop.
func send(ctx context.Context, c *cluster.Cluster, r actions.Request, body map[string]any, request func(rest.Interface) *rest.Request) (*unstructured.Unstructured, error) {
	client, err := actions.ObjectClient(c)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(body)
	if err != nil {
		return nil, actions.Unsent(fmt.Errorf("cannot encode the request: %w", err))
	}
	return actions.SendBody(ctx, request(client).Param("fieldValidation", "Strict"), r, raw)
}

// EditObject returns the action that makes the edits which its input contains; see [EditsInput].
func EditObject() actions.Action {
	return With(actions.Action{
		ID: "objects.edit", Title: "Edit", Resources: []string{actions.AnyObject}, Risk: actions.Reversible,
		Input: &actions.Input{
			Prompt: "Edits", Example: `[{"path":["metadata","labels","tier"],"is":"web"}]`, Exact: true, Hidden: true,
			Check: func(_ actions.Target, s string) error { _, err := editsOf(s); return err },
		},
	}, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			all, err := editsOf(r.Input)
			if err != nil {
				return actions.Unsent(err)
			}
			if conflicts := edits.Apply(o.Object, all); conflicts != nil {
				return overtaken(r.Target, o.Object, all, conflicts)
			}
			return nil
		},
		Done: func(actions.Request) string { return "has been updated" },
	})
}

// EditsInput returns edits as the input of [EditObject].
func EditsInput(all []edits.Edit) ([]byte, error) { return json.Marshal(all) }

func editsOf(input string) (all []edits.Edit, err error) {
	if err := utiljson.Unmarshal([]byte(input), &all); err != nil {
		return nil, fmt.Errorf("invalid edits: %w", err)
	}
	return all, nil
}
