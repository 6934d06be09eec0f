package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/diff/edits"
	"fathom/internal/manifests"
)

// restoreWithin is how long one object may take, including the wait until the API server knows its kind.
const restoreWithin = 30 * time.Second

// steps returns the requests for the latest preview.
func (p *Restore) steps() (steps []actions.Step, err error) {
	var adoptions []actions.Step
	for _, x := range p.planned() {
		foreign := false // somebody else has created it meanwhile
		if x.volume != "" && x.fate.comes() {
			steps = append(steps, releasing(x.volume, x.Target))
		}
		switch t := x.Target; x.fate {
		case created, createdUntried:
			steps = append(steps, actions.Step{Title: "Create " + t.String(), Verb: "create", Target: t, Timeout: restoreWithin, Verify: CreateObject().Verify,
				Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
					return x.create(ctx, c, r, &foreign)
				}})
		case overwritten:
			t.UID = string(x.live.GetUID())
			steps = append(steps, actions.Step{Title: "Overwrite " + t.String(), Verb: "update", Target: t, Do: x.overwrite,
				Verify: x.verify("was overwritten", func(o *unstructured.Unstructured) bool { return reverted(o, x.body) == nil })})
		}
		if x.adopts {
			adoptions = append(adoptions, actions.Step{Title: "Give " + x.Target.String() + " its owner", Verb: "patch", Target: x.Target,
				Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
					if foreign {
						return x.Target.String() + " is somebody else's, and stays as it is", nil
					}
					return p.adopt(ctx, c, r, x)
				},
				Verify: x.verify("has its owner", func(o *unstructured.Unstructured) bool { return o.GetOwnerReferences() != nil })})
		}
	}
	if steps = append(steps, adoptions...); len(steps) == 0 {
		return nil, actions.Refuse("nothing was found to put back: nothing is sent")
	}
	return steps, nil
}

// create sends an object whose secrets must not be in the request's input, which is journalled.
func create(ctx context.Context, c *cluster.Cluster, r actions.Request, o *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	text, err := json.Marshal(o.Object)
	if err != nil {
		return nil, actions.Unsent(err)
	}
	r.Input = string(text)
	return post(ctx, c, r)
}

func put(ctx context.Context, c *cluster.Cluster, r actions.Request, o *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	return send(ctx, c, r, o.Object, func(api rest.Interface) *rest.Request {
		return api.Put().AbsPath(r.Target.Path("")...).SetHeader("Content-Type", "application/json")
	})
}

// reverted returns a copy of a live object with what was asked for in a saved one, or nil if it has that already. It keeps what the cluster
// has given it, such as its address.
func reverted(live, saved *unstructured.Unstructured) *unstructured.Unstructured {
	all := edits.Between(manifests.Essence(live), manifests.Essence(saved))
	if len(all) == 0 {
		return nil
	}
	o := live.DeepCopy()
	edits.Force(o.Object, all)
	return o
}

func (x planItem) create(ctx context.Context, c *cluster.Cluster, r actions.Request, foreign *bool) (string, error) {
	if x.fate == createdUntried { // admission reads from caches, and a new kind takes some seconds
		wait, cancel := context.WithTimeout(ctx, restoreWithin/2)
		_, _, _ = actions.Settle(wait, func(ctx context.Context) (actions.Status, string, error) {
			_, err := create(ctx, c, actions.DryRun(x.Target, ""), x.body)
			if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || apierrors.IsMethodNotSupported(err) || err != nil && actions.Judge(err).Ambiguous {
				return actions.Unknown, "", err
			}
			return actions.Done, "", nil // what else is wrong, the request itself says
		})
		cancel()
	}
	o, err := create(ctx, c, r, x.body)
	switch {
	case err == nil:
		keepCreated(r, o)
	case !apierrors.IsAlreadyExists(err):
		return "", err
	case resourceOf(x.Target) == "serviceaccounts" && x.Target.Name == "default": // a controller gives each new namespace an empty one
		if x.live, err = actions.GetObject(ctx, c, x.Target, ""); err != nil {
			return "", actions.Settled(err)
		}
		r.Target.UID = string(x.live.GetUID())
		return x.overwrite(ctx, c, r)
	default:
		*foreign = true
		return x.Target.String() + " has been created by somebody else meanwhile, and stays as it is", nil
	}
	return x.Target.String() + " is back", nil
}

// overwrite changes an object if nobody else has since the question showed the difference.
func (x planItem) overwrite(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	for left := attempts; ; left-- {
		now, err := actions.GetObject(ctx, c, r.Target, "")
		if err != nil {
			return "", actions.Unsent(err)
		}
		if reverted(now, x.live) != nil {
			return "", &actions.ConflictError{Reason: fmt.Sprintf("Somebody else has changed %s since you were asked: it stays as it is.", r.Target)}
		}
		body := reverted(now, x.body)
		if body != nil {
			if r.Keep != nil {
				r.Keep(undoOf(r.Target, "", now, body, edits.Between(now.Object, body.Object)))
			}
			_, err = put(ctx, c, r, body)
		}
		if !apierrors.IsConflict(err) || left == 1 {
			return r.Target.String() + " was overwritten", err
		}
	}
}

// verify finds out whether a change was made whose answer was lost.
func (x planItem) verify(is string, made func(*unstructured.Unstructured) bool) func(context.Context, *cluster.Cluster, actions.Request) (actions.Status, string, error) {
	return func(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
		return actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
			o, err := actions.GetObject(ctx, c, r.Target, "")
			if err != nil || !made(o) {
				return actions.Unknown, r.Target.String() + " was not changed", err
			}
			return actions.Done, r.Target.String() + " " + is, nil
		})
	}
}
