package restore

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/actions/kube"
	"fathom/cluster"
	"fathom/internal/kube/nested"
)

// admissionTimeout is how long the API server may take to notice a new namespace, CRD or ServiceAccount.
const admissionTimeout = 15 * time.Second

// execution is one run of a plan. Its steps run one after the other.
type execution struct {
	*plan
	surprises []string // what is not as it was saved
	skipped   []*item  // because they have changed since the confirmation
}

func (p *plan) buildSteps() ([]actions.Step, error) {
	e := &execution{plan: p}

	var writes, relinks []actions.Step
	for _, it := range p.items {
		if it.rejected {
			e.surprises = append(e.surprises, it.target.String()+" was rejected by the dry run, and was NOT restored")
		}
		if it.reserves != "" {
			writes = append(writes, reserveStep(it))
		}

		switch it.fate {
		case created:
			writes = append(writes, e.createStep(it))
		case overwritten:
			writes = append(writes, e.overwriteStep(it))
		}

		if it.relinks {
			relinks = append(relinks, e.relinkStep(it))
		}
	}

	if len(writes)+len(relinks) == 0 {
		return nil, actions.Refuse("nothing is selected to restore")
	}

	return append(slices.Concat(writes, relinks), e.reportStep()), nil
}

func reserveStep(it *item) actions.Step {
	volume := volumeTarget(it.reserves)
	done := volume.String() + " reserved for " + it.target.String()

	return actions.Step{
		Title:  "Reserve " + volume.String(),
		Verb:   "patch",
		Target: volume,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			if err := r.CanKeep(); err != nil { // for the PVC, which follows
				return "", err
			}
			return done, reserveVolume(ctx, c, r, it.target)
		},
		Verify: verifyThat(done, func(o *unstructured.Unstructured) bool {
			return claimRef(o, "name") == it.target.Name && (claimRef(o, "uid") == "" || nested.String(o, "status", "phase") == "Bound")
		}),
	}
}

func (e *execution) createStep(it *item) actions.Step {
	return actions.Step{
		Title:    "Create " + it.target.String(),
		Verb:     "create",
		Optional: !it.holdsState(),
		Target:   it.target,
		Timeout:  admissionTimeout + actions.WriteTimeout,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			return e.create(ctx, c, r, it)
		},
		Verify: kube.CreateObject().Verify,
	}
}

func (e *execution) create(ctx context.Context, c *cluster.Cluster, r actions.Request, it *item) (string, error) {
	if err := r.CanKeep(); err != nil {
		return "", err
	}

	body := it.body.DeepCopy()
	if it.afterOwner {
		if err := it.addOwners(ctx, c, body); err != nil {
			return "", err
		}
	}
	if it.untried {
		awaitAdmission(ctx, c, it)
	}

	result, err := writeObject(ctx, c, r, body)

	switch {
	case err == nil:
		kube.KeepCreated(r, result.stored)
		e.noteOmissions(it, result)
		return it.target.String() + " created", nil

	case !apierrors.IsAlreadyExists(err):
		return "", err

	case it.resource() == serviceAccounts && it.target.Name == "default": // every new namespace gets an empty one
		return e.overwrite(ctx, c, r, it)

	default:
		message := it.target.String() + " was created by another client in the meantime and was NOT restored"
		e.surprises = append(e.surprises, message)
		return message, nil
	}
}

// awaitAdmission waits for a dry run to pass. If none does, the request itself says why.
func awaitAdmission(ctx context.Context, c *cluster.Cluster, it *item) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()

	_, _, _ = actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		_, err := writeObject(ctx, c, actions.DryRun(it.target, ""), it.body)
		tooEarly := apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || apierrors.IsMethodNotSupported(err)
		if tooEarly || err != nil && actions.Judge(err).Ambiguous {
			return actions.Unknown, "", err
		}

		return actions.Done, "", nil
	})
}

func (e *execution) noteOmissions(it *item, result writeResult) {
	for _, omission := range result.describeOmissions() {
		e.surprises = append(e.surprises, it.target.String()+": "+omission)
	}
}

func (e *execution) overwriteStep(it *item) actions.Step {
	return actions.Step{
		Title:  "Overwrite " + it.target.String(),
		Verb:   "update",
		Target: it.liveTarget(),
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			return e.overwrite(ctx, c, r, it)
		},
		Verify: verifyThat(it.target.String()+" overwritten", func(o *unstructured.Unstructured) bool { return revert(o, it.body) == nil }),
	}
}

// overwrite changes an object, as far as [plan.admit] allows that.
func (e *execution) overwrite(ctx context.Context, c *cluster.Cluster, r actions.Request, it *item) (string, error) {
	for left := conflictAttempts; ; left-- {
		now, err := actions.GetObject(ctx, c, r.Target, "")
		if err != nil {
			return "", err
		}

		body := revert(now, it.body)
		if body == nil {
			return it.target.String() + " unchanged", nil
		}

		// For client-side apply, this annotation is what the field managers are for server-side apply.
		copyField(body, it.saved, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
		it.requestClusterIPs(body)

		if err := e.admit(ctx, c, r, it, now, body); err != nil {
			return e.skipping(it, err)
		}

		r.Target.UID = string(now.GetUID())
		undo, err := kube.KeepChanged(r, now, body)
		if err != nil {
			return e.skipping(it, err)
		}

		result, err := writeObject(ctx, c, r, body)
		if err == nil {
			kube.KeepVersion(r, undo, result.stored)
		}
		if apierrors.IsConflict(err) && left == 1 && !it.needsConfirmation(r.Busy()) {
			return e.skipping(it, actions.Refuse("%s is written faster than fathom can follow.", it.target))
		}
		if !apierrors.IsConflict(err) || left == 1 {
			e.noteOmissions(it, result)
			return it.target.String() + " overwritten", err
		}
	}
}

func (e *execution) relinkStep(it *item) actions.Step {
	what := "field managers"
	if len(it.owners) > 0 {
		what = "owners and field managers"
	}
	done := it.target.String() + ": " + what + " restored"

	return actions.Step{
		Title:    "Restore the " + what + " of " + it.target.String(),
		Verb:     "patch",
		Optional: true,
		Target:   it.target,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			if slices.Contains(e.skipped, it) {
				return it.target.String() + " was skipped", nil
			}

			message := done
			err := patchObject(ctx, c, r, func(o *unstructured.Unstructured) error {
				if !it.isOwnCreation(o) && !hasManager(o, overwriteManager) {
					message = it.target.String() + " kept its existing " + what
				}
				return it.relink(ctx, c, o)
			})
			if apierrors.IsNotFound(err) {
				return it.target.String() + " does not exist", nil // the report lists it
			}

			return message, err
		},
		Verify: verifyThat(done, func(o *unstructured.Unstructured) bool {
			return !slices.ContainsFunc(o.GetManagedFields(), isRestoreManager) && len(o.GetOwnerReferences()) >= len(it.owners)
		}),
	}
}

type verifier = func(context.Context, *cluster.Cluster, actions.Request) (actions.Status, string, error)

// verifyThat finds out whether a change was made whose answer was lost.
func verifyThat(done string, made func(*unstructured.Unstructured) bool) verifier {
	return func(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
		return actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
			o, err := actions.GetObject(ctx, c, r.Target, "")
			if err != nil || !made(o) {
				return actions.Unknown, r.Target.String() + " was not changed", err
			}

			return actions.Done, done, nil
		})
	}
}
