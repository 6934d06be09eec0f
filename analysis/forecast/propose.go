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
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/change"
	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/kube/applier"
	"fathom/internal/kube/manifests"
	"fathom/internal/memo"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Proposer finds out what a tool would do with some manifests. Use it once.
type Proposer struct {
	Hub *watchers.Hub
	// Served is what discovery says.
	Served *cluster.Resources
	// Locate returns the resource of a manifest, and its namespace if it has one. It may fail with [manifests.ErrNoKind].
	Locate func(manifests.Manifest) (_ kinds.Resource, namespace string, _ error)

	Deletes bool
	Hints   applier.Hints
	// OnlyNamespace is that of -n, or "" without the flag.
	OnlyNamespace string
	// Base is the previous rendering. It is nil if there is none.
	Base *manifests.Input
	// IsPartial means that the tool gets more than these manifests, so that it does not delete what they lack.
	IsPartial bool

	// DryRun sends a request as a dry run. It is nil if there can be none, and NoDryRuns then says why.
	DryRun    func(context.Context, schema.GroupVersionResource, applier.Request) (*unstructured.Unstructured, error)
	NoDryRuns string
	// IsServerNewer reports whether the API server may know fields that fathom does not. It may be nil.
	IsServerNewer func() bool
	// ReadsSecrets allows to read the Secrets that change, and the record of a Helm release even if the input is not its chart.
	ReadsSecrets bool

	all         []*proposal
	dropped     []*proposal // what the manifests no longer have
	tools       []applier.Tool
	release     release
	missing     sets.Set[string]     // namespaces
	ofHooks     sets.Set[string]     // likewise
	definitions map[string]*proposal // CRDs by name
	versions    memo.Map[schema.GroupVersionResource, bool]

	hasFailed atomic.Bool // a dry run
	mu        sync.Mutex
	unchecked map[string][]string // the objects for each text
}

// proposal is one manifest on its way to a change.
type proposal struct {
	// Change has what the manifest asks for as its After, even if that is rejected.
	change.Change
	object  applier.Object
	outcome applier.Outcome
	name    kinds.ObjectName

	isUnknownKind     bool
	isUnread          bool // and so left out
	isTooDeep         bool // which is why it is unread
	isPresumed        bool // unread, but taken to be new or, for a deletion, to be like its manifest
	isDryRunForbidden bool
	isRepeated        bool
	isChanged         bool
	rejections        []rejection
	// dependsOnTool says which other tool would store something else.
	dependsOnTool string

	err error
}

// Propose takes the manifests in the order in which the tool gets them. It skips hooks.
func (p *Proposer) Propose(ctx context.Context, files []manifests.Manifest) (_ *Plan, err error) {
	p.unchecked = map[string][]string{}
	if p.all, err = p.locateAll(slices.DeleteFunc(slices.Clone(files), manifests.Manifest.IsHook)); err != nil {
		return nil, err
	}

	plan := &Plan{Objects: len(p.all)}
	if p.Deletes {
		err = p.each(ctx, p.all, p.readToDelete)
	} else {
		err = p.apply(ctx, files, plan)
	}
	if err != nil {
		return nil, err
	}

	p.complete(ctx, plan)
	return plan, context.Cause(ctx)
}

func (p *Proposer) apply(ctx context.Context, files []manifests.Manifest, plan *Plan) error {
	if err := p.each(ctx, p.all, p.readToApply); err != nil {
		return err
	}

	p.definitions = map[string]*proposal{}
	for _, one := range p.all {
		if one.name.Kind == "CustomResourceDefinition" {
			p.definitions[one.name.Name] = one
		}
		if one.isRepeated {
			p.note("the earlier manifests of %s, which is defined more than once (Helm may refuse that)", one.object.Manifest)
		}
	}

	p.Hints.IsRendered = slices.ContainsFunc(files, manifests.Manifest.IsRendered)
	p.chooseTools(ctx)
	plan.Tools = p.tools

	earlier, err := p.recall()
	if err != nil {
		return err
	}

	p.findMissingNamespaces(ctx, files)
	if err := p.each(ctx, p.all, p.attempt); err != nil {
		return err
	}

	p.refuseMisplaced()
	return p.findDropped(ctx, earlier, files, plan)
}

func (p *Proposer) each(ctx context.Context, all []*proposal, do func(context.Context, *proposal) error) error {
	run.Each(ctx, p.Hub.ListsAtOnce(), all, func(_ int, one *proposal) { one.err = do(ctx, one) })
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	for _, one := range all {
		if one.err != nil {
			return fmt.Errorf("%s: %w", one.From, one.err)
		}
	}

	return nil
}

// locateAll keeps the last of the manifests for one object.
func (p *Proposer) locateAll(files []manifests.Manifest) (all []*proposal, _ error) {
	at := map[kinds.ObjectName]int{}

	for _, m := range files {
		one, err := p.locate(m)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.From, err)
		}

		if i, isRepeated := at[one.name]; isRepeated {
			all[i], one.isRepeated = one, true
		} else {
			at[one.name], all = len(all), append(all, one)
		}
	}

	return all, nil
}

func (p *Proposer) locate(m manifests.Manifest) (*proposal, error) {
	if m.Object.GetName() == "" {
		return nil, manifests.ErrNoName
	}

	one := &proposal{object: applier.Object{Manifest: m.Object.DeepCopy(), IsChartCRD: m.IsChartCRD()}}

	of, namespace, err := p.Locate(m)
	if one.isUnknownKind = errors.Is(err, manifests.ErrNoKind); one.isUnknownKind {
		gvr, _ := meta.UnsafeGuessKindToResource(m.Object.GroupVersionKind())
		of, namespace = kinds.Resource{GVR: gvr, Kind: m.Object.GetKind(), Namespaced: true}, cmp.Or(m.Object.GetNamespace(), p.Hints.Release.Namespace)
	} else if err != nil {
		return nil, err
	}

	one.object.Manifest.SetNamespace(namespace)
	one.Of, one.From, one.name = of, m.From, of.NameOf(one.object.Manifest)

	return one, nil
}

func (p *Proposer) readToApply(ctx context.Context, one *proposal) error {
	manifest := one.object.Manifest
	if watchers.TextAt(manifest.Object, "sops", "mac") != "" {
		one.isUnread, one.rejections = true, []rejection{{why: "No forecast, because the manifest is encrypted with SOPS."}}
		return nil
	}
	if one.skipIfTooDeep("manifest", manifest) {
		return nil
	}
	if _, err := manifests.Typed(manifest); err != nil {
		return fmt.Errorf("%s is not valid: %s", called(manifest), explainTypeError(err))
	}

	live, err := p.readLive(ctx, one)
	if live.Found() && one.skipIfTooDeep("live object", live.Object) {
		return nil
	}
	one.Before, one.object.Live = live.Object, live.Object

	switch {
	case err != nil, !live.Unknown():
	case p.Hub.Offers().Has(watchers.APIServer) || one.Of.GVR == helm.Secrets.GVR: // others may have added keys
		one.isUnread = true
		one.rejections = []rejection{{why: "No forecast, because the object cannot be read (" + watchers.GapOf("", live.Err).Why + ")."}}
	default:
		one.isPresumed = true
		p.note("whether %s exists (not collected)", manifest)
	}

	return err
}

func (p *Proposer) readToDelete(ctx context.Context, one *proposal) error {
	live, err := p.readLive(ctx, one)
	if one.Before = live.Object; live.Unknown() && err == nil {
		p.note("the present state of %s ("+watchers.GapOf("", live.Err).Why+")", one.object.Manifest)
		one.Before, one.isPresumed = one.object.Manifest, true
	}

	one.isChanged = one.Before != nil
	return err
}

func explainTypeError(err error) string {
	text := strings.Replace(strings.TrimPrefix(err.Error(), "json: "), "Go struct field ", "", 1)
	if strings.HasSuffix(text, "of type string") {
		text += "; put the value in quotes"
	}

	return text
}

// readLive only fails for another reason than permissions.
func (p *Proposer) readLive(ctx context.Context, one *proposal) (live watchers.Lookup, _ error) {
	name, gvr := one.name, one.Of.GVR
	absent := apierrors.NewNotFound(gvr.GroupResource(), name.Name)

	switch {
	case one.isUnknownKind:
		live.Err = absent
	case gvr != helm.Secrets.GVR || p.ReadsSecrets:
		live = p.Hub.Get(ctx, gvr, name.Namespace, name.Name)
	default:
		live.Err = absent
		query := watchers.Query{GVR: gvr, Namespace: name.Namespace, Fields: "metadata.name=" + name.Name}
		read := p.Hub.List(ctx, query, watchers.AsMetas(func(*kinds.Meta) { live.Err = coverage.AsNotCollected(errors.New("read-only mode")) }))
		live.Err = cmp.Or(read.Err, live.Err)
	}

	if live.Unknown() && !coverage.IsWithheld(live.Err) {
		return live, fmt.Errorf("cannot read %s: %s", called(one.object.Manifest), watchers.Explain(live.Err))
	}
	return live, nil
}

// note takes a text with %s for the objects.
func (p *Proposer) note(text string, o *unstructured.Unstructured) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.unchecked[text] = append(p.unchecked[text], called(o))
}

func (p *Proposer) describeUnchecked() (all []string) {
	for _, text := range sets.List(sets.KeySet(p.unchecked)) {
		all = append(all, strings.Replace(text, "%s", figure.Some(sets.List(sets.New(p.unchecked[text]...)), 2), 1))
	}

	return all
}

// findings are those of the manifest itself.
func (one *proposal) findings() (all []Finding) {
	for _, r := range one.rejections {
		f := Finding{
			Category: Rejected, Severity: finding.Critical, When: Now, Object: one.name, Cause: "rejected", Why: r.why, Doubt: r.doubt,
			Blame: Blame{Changed: one.name, Verb: "changed", From: one.From},
		}

		if one.isUnread {
			f.Category, f.Severity, f.Cause = Unread, finding.Warning, "unread"
		} else {
			f.Blame = blameOn(one.Change, "")
			if field, score := likeliestField(editsOf(one.Change), "", r.why); score > 0 {
				f.Field = field
			}
		}
		all = append(all, f)
	}

	return all
}
