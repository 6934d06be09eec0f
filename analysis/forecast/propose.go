package forecast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/forecast/internal/projection"
	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/manifests"
	"fathom/internal/mask"
	"fathom/internal/memo"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// DryRunner asks an API server what it would store.
type DryRunner interface {
	Create(ctx context.Context, gvr schema.GroupVersionResource, o *unstructured.Unstructured) (*unstructured.Unstructured, error)
	Patch(ctx context.Context, gvr schema.GroupVersionResource, from, to *unstructured.Unstructured) (*unstructured.Unstructured, error)
	Apply(ctx context.Context, gvr schema.GroupVersionResource, o *unstructured.Unstructured, manager string) (*unstructured.Unstructured, error)
}

// Proposer turns manifests into changes. Use it once.
type Proposer struct {
	Hub     *watchers.Hub
	Deletes bool
	// DryRuns is nil if there can be none. NoDryRuns then says why.
	DryRuns   DryRunner
	NoDryRuns string
	// ReadsSecrets allows to read the Secrets that change, and Helm's records.
	ReadsSecrets bool

	wanted    []Change
	hasFailed atomic.Bool // a dry run
	releases  memo.Map[kinds.ObjectName, []helm.Object]

	mu        sync.Mutex
	leftOut   []Finding
	resets    []Finding
	unchecked map[string][]string // the objects for each format
}

// Propose takes each manifest as the After of a change. It leaves out what the API server rejects, and what cannot be compared.
func (p *Proposer) Propose(ctx context.Context, wanted []Change) ([]Change, error) {
	p.wanted, p.unchecked = wanted, map[string][]string{}

	type proposal struct {
		Change
		err error
	}

	var all []*proposal
	for _, c := range wanted {
		all = append(all, &proposal{Change: c})
	}
	run.Each(ctx, p.Hub.Group(), p.Hub.ListsAtOnce(), all, func(one *proposal) { one.Change, one.err = p.propose(ctx, one.Change) })

	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}

	var changes []Change
	for i, one := range all {
		if one.err != nil {
			return nil, fmt.Errorf("%s: %w", one.From, one.err)
		}
		changes = append(changes, one.Change)
		p.noteReset(one.Change, wanted[i].After)
	}

	return effective(changes), nil
}

// noteReset tells a scale-down that nobody has written from one that is meant.
func (p *Proposer) noteReset(c Change, manifest *unstructured.Unstructured) {
	if c.Before == nil || c.After == nil {
		return
	}

	_, isWritten, _ := unstructured.NestedInt64(manifest.Object, "spec", "replicas")
	was, _, _ := unstructured.NestedInt64(c.Before.Object, "spec", "replicas")
	is, isSet, _ := unstructured.NestedInt64(manifests.WithDefaults(c.After).Object, "spec", "replicas")

	if !isWritten && isSet && is < was {
		p.resets = append(p.resets, Finding{
			Category: Reset, Severity: finding.Warning, When: Now, Object: c.Name(), Cause: "replicas reset", Blame: blameOn(c, "spec.replicas"),
			Why: fmt.Sprintf("The manifest drops spec.replicas, which falls from %d to its default of %d.", was, is),
		})
	}
}

// AddTo adds what the merging has found, and what was approximated.
func (p *Proposer) AddTo(r *Result) {
	r.IsIncomplete = r.IsIncomplete || p.hasFailed.Load()

	slices.SortFunc(p.leftOut, func(a, b Finding) int { return cmp.Compare(a.Blame.String(), b.Blame.String()) })
	r.Findings, r.Changed = slices.Concat(r.Findings, p.leftOut, p.resets), r.Changed+len(p.leftOut)

	for _, text := range sets.List(sets.KeySet(p.unchecked)) {
		slices.Sort(p.unchecked[text])
		r.Unchecked = append(r.Unchecked, strings.Replace(text, "%s", figure.Some(p.unchecked[text], 2), 1))
	}
}

// note takes a text with %s for the objects.
func (p *Proposer) note(text string, o *unstructured.Unstructured) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.unchecked[text] = append(p.unchecked[text], called(o))
}

// propose returns the zero change if there is none.
func (p *Proposer) propose(ctx context.Context, c Change) (Change, error) {
	manifest := c.After.DeepCopy()
	manifests.StripMeta(manifest)
	delete(manifest.Object, "status")

	if _, err := manifests.Typed(manifest); err != nil && !p.Deletes {
		return c, fmt.Errorf("%s is not valid: %s", called(manifest), explainTypeError(err))
	}

	live := p.readLive(ctx, c)
	if live.Unknown() && !coverage.IsWithheld(live.Err) {
		return c, fmt.Errorf("cannot read %s: %s", called(manifest), watchers.Explain(live.Err))
	}

	switch c.Before, c.After = live.Object, manifest; {
	case p.Deletes && live.Unknown():
		p.note("the present state of %s ("+watchers.GapOf("", live.Err).Why+")", manifest)
		c.Before, c.After = manifest, nil
	case p.Deletes:
		c.After = nil
	case !live.Unknown():
		return p.merge(ctx, c)
	case p.Hub.Offers().Has(watchers.APIServer) || c.Of.GVR == helm.Secrets.GVR: // others may have added keys
		why := "No forecast, because the object cannot be read (" + watchers.GapOf("", live.Err).Why + ")."
		blame := Blame{Changed: c.Name(), Verb: "changed", From: c.From}
		p.leaveOut(Finding{Category: Unread, Severity: finding.Warning, When: Now, Object: c.Name(), Cause: "unread", Why: why, Blame: blame})
		return Change{}, nil
	default:
		p.note("whether %s exists (not collected)", manifest)
	}

	return c, nil
}

func explainTypeError(err error) string {
	text := strings.Replace(strings.TrimPrefix(err.Error(), "json: "), "Go struct field ", "", 1)
	if strings.HasSuffix(text, "of type string") {
		text += "; put the value in quotes"
	}

	return text
}

func (p *Proposer) readLive(ctx context.Context, c Change) watchers.Lookup {
	name := c.Name()
	if c.Of.GVR != helm.Secrets.GVR || p.ReadsSecrets {
		return p.Hub.Get(ctx, c.Of.GVR, name.Namespace, name.Name)
	}

	query, exists := watchers.Query{GVR: c.Of.GVR, Namespace: name.Namespace, Fields: "metadata.name=" + name.Name}, false
	if read := p.Hub.List(ctx, query, watchers.AsMetas(func(*kinds.Meta) { exists = true })); read.Err != nil || !exists {
		return watchers.Lookup{Err: cmp.Or[error](read.Err, apierrors.NewNotFound(c.Of.GVR.GroupResource(), name.Name))}
	}
	return watchers.Lookup{Err: coverage.AsNotCollected(errors.New("read-only mode"))}
}

func (p *Proposer) leaveOut(why Finding) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.leftOut = append(p.leftOut, why)
}

func (p *Proposer) merge(ctx context.Context, c Change) (_ Change, err error) {
	manifest, by := c.After, manager{}

	if c.Before != nil {
		by = p.managerOf(ctx, c.Before)
		by.complete(manifest, c.Before)
		nothing := manifest.NewEmptyInstance().(*unstructured.Unstructured)

		if c.After, err = manifests.MergeThreeWay(manifest.GroupVersionKind(), c.Before, cmp.Or(by.applied, nothing), manifest); err != nil {
			return c, fmt.Errorf("cannot merge %s: %w", called(manifest), err)
		}
		if by.applied == nil && len(c.Before.GetManagedFields()) == 0 {
			p.note("fields that the files drop from %s (no field manager is recorded)", manifest)
		}
		if len(editsOf(c)) == 0 {
			return Change{}, nil
		}
	}

	if p.DryRuns == nil {
		p.approximate(manifest, p.NoDryRuns)
		return c, nil
	}

	stored, err := p.try(ctx, c, manifest, by)
	switch {
	case err == nil:
		c.After = stored
	case projection.IsUnauthorized(err):
		p.approximate(manifest, "a dry run is forbidden")
	case p.mayNeedOthers(c, err):
		p.approximate(manifest, "a dry run cannot see the other changes")
	case projection.IsRejection(err), apierrors.IsNotFound(err):
		p.reject(c, err)
		return Change{}, nil
	default:
		p.approximate(manifest, "the dry run failed: "+watchers.Explain(err))
		p.hasFailed.CompareAndSwap(false, projection.IsFailure(err))
	}

	return c, nil
}

func (p *Proposer) try(ctx context.Context, c Change, manifest *unstructured.Unstructured, by manager) (*unstructured.Unstructured, error) {
	switch {
	case c.Before == nil:
		return p.DryRuns.Create(ctx, c.Of.GVR, manifest)
	case by.isServerSide:
		return p.DryRuns.Apply(ctx, c.Of.GVR, manifest, by.name)
	default:
		return p.DryRuns.Patch(ctx, c.Of.GVR, c.Before, c.After)
	}
}

func (p *Proposer) approximate(o *unstructured.Unstructured, why string) {
	p.note("validation and admission of %s, whose defaults are approximate ("+why+")", o)
}

// mayNeedOthers reports whether another of the manifests may be what a dry run has missed.
func (p *Proposer) mayNeedOthers(c Change, err error) bool {
	own, said := c.Name(), strings.ToLower(err.Error())

	return slices.ContainsFunc(p.wanted, func(other Change) bool {
		switch name := other.Name(); {
		case name.Kind == "CustomResourceDefinition":
			return name.Name == c.Of.GVR.GroupResource().String()
		case apierrors.IsInvalid(err), name.Kind == own.Kind:
			return false
		case name.Kind == "Namespace":
			return name.Name == own.Namespace && (apierrors.IsNotFound(err) || own.Kind == "Pod")
		case name.Kind == "ResourceQuota", name.Kind == "LimitRange":
			return name.Namespace == own.Namespace && apierrors.IsForbidden(err)
		default:
			return strings.Contains(said, strings.ToLower(name.Kind)) && mentions(said, name.Name) && strings.Contains(said, "found")
		}
	})
}

func (p *Proposer) reject(c Change, err error) {
	said := cluster.Explain(err)
	blame := BlameFor(c, said)

	if head, _, hasDiff := strings.Cut(err.Error(), "\n"); hasDiff && strings.Contains(head, beforePodDiff) && holdsSecret(c) {
		said = mask.OneLine(head) + ". Its diff is omitted, because the pod has secret values"
	}

	why := "The API server rejects it: " + strings.TrimSuffix(said, ".") + "."
	if strings.Contains(err.Error(), "could not find the requested resource") {
		why = "The API server does not serve " + c.Of.Kind + " in " + c.After.GetAPIVersion() + "."
	}

	p.leaveOut(Finding{Category: Rejected, Severity: finding.Critical, When: Now, Object: c.Name(), Cause: "rejected", Why: why, Blame: blame})
}

// beforePodDiff is in the line after which ValidatePodUpdate appends a diff of the spec. That cannot be masked: it has values
// without their names, however short they are, and older versions split long ones into pieces.
const beforePodDiff = "pod updates may not change fields other than"

func holdsSecret(c Change) bool {
	return slices.ContainsFunc([]*unstructured.Unstructured{c.Before, c.After}, func(o *unstructured.Unstructured) bool {
		if o == nil {
			return false
		}

		_, result := mask.Object(o.DeepCopy().Object, mask.Options{})
		return result.Masked
	})
}
