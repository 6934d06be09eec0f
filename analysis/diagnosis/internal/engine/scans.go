package engine

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/controllers"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/helm"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
)

// The scans that are not of one kind.
const (
	requestsScan  = "node requests"
	operatorsScan = "operators"
	volumeScan    = "volume usage"
	reviewScan    = "previous revisions"
)

// commonKinds explain most faults, and are read first.
var commonKinds = append(slices.Clone(rules.WithTemplates), "services", rules.Claims.Resource)

func (s *scope) setUpScanner() {
	c := &s.scanner
	c.Hub, c.Namespace, c.Follows = s.hub, s.namespace, true

	c.First, c.Last = append(slices.Clone(commonKinds), rules.FullName(rules.NetworkPolicies), operatorsScan, reviewScan), []string{volumeScan}
	c.Never = sets.List(sets.New(rules.NeverScanned...).Delete(rules.WithTemplates...))
	c.Only = func(r cluster.Resource) bool { return s.isDemanded(func(p *plan) bool { return p.scansKind(r) }) }

	// Leases change every few seconds, and nothing announces that a volume fills up.
	c.Periodic = []string{operatorsScan, volumeScan}
	// A Role or a ServiceAccount can only be stuck in deletion, which is not worth a copy of all.
	c.Seldom = func(r cluster.Resource, k rules.Scanned) bool {
		return k.LacksStatus && len(k.Suspects) == 0 && !Judged(kinds.Discovered(r))
	}

	var finder controllers.Finder

	c.Scan = s.runPasses
	c.Also = map[string]func(context.Context) (rules.Scanned, error){
		operatorsScan: func(ctx context.Context) (rules.Scanned, error) {
			return statusrules.ScanOperators(ctx, rules.NewFacts(s.hub, s.namespace), &finder)
		},
		volumeScan: s.askKubelets,
	}
	if s.namespace != "" {
		c.Also[requestsScan] = func(ctx context.Context) (rules.Scanned, error) {
			return rules.NewFacts(s.hub, s.namespace).ScanRequests(ctx)
		}
	}
	if reviews := s.engine.reviews; reviews != nil {
		c.Also[reviewScan] = func(ctx context.Context) (rules.Scanned, error) {
			return reviews.scan(ctx, rules.NewFacts(s.hub, s.namespace))
		}
	}
	if rules.StatusesRemoved(s.hub) {
		c.Also[coverage.Statuses] = reportMissingStatuses
	}
}

func (s *scope) runPasses(ctx context.Context, r cluster.Resource) (rules.Scanned, error) {
	facts := rules.NewFacts(s.hub, s.namespace)
	facts.Certificates = s.certificatesOf(r.FullName())
	facts.Comparison, facts.Served = s.requested().Comparison, s.scanner.Served()
	facts.IsOneOfMany = !s.isDemanded(func(p *plan) bool { return !p.Workloads && p.scansKind(r) })

	found, err := scanResource(ctx, facts, r)
	if !facts.Next.IsZero() {
		watchers.RerunIn(ctx, facts.Next.Sub(s.hub.Now()))
	}

	return found, err
}

func (s *scope) certificatesOf(kind string) *rules.Certificates {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.certificates[kind] == nil {
		s.certificates[kind] = &rules.Certificates{Forbidden: func() bool { return !s.requested().Secrets }}
	}

	return s.certificates[kind]
}

func (s *scope) askKubelets(ctx context.Context) (rules.Scanned, error) {
	kubelets := s.requested().Kubelets
	if kubelets == nil {
		return rules.Scanned{}, nil
	}

	defer s.followUsage()
	return rules.Scanned{}, kubelets.Ask(ctx, rules.NewFacts(s.hub, s.namespace), s.scanner.Results()[rules.Claims.Resource].Found.Bound)
}

// followUsage has the PVCs judged again after any view has asked kubelets.
func (s *scope) followUsage() {
	s.usageMu.Lock()
	defer s.usageMu.Unlock()

	if version := s.hub.Mounts().Version(); version != s.usage {
		s.usage = version
		s.scanner.Outdate(rules.Claims.Resource)
	}
}

// repeatForbidden is for a demand of few kinds, which are worth trying in more namespaces.
func (s *scope) repeatForbidden(p *plan) {
	for name, result := range s.scanner.Results() {
		if apierrors.IsForbidden(result.Err) && p.scansKind(result.Resource) {
			s.scanner.Outdate(name)
		}
	}
}

// repeatForRequest repeats the scans that read more with a [Request].
func (s *scope) repeatForRequest() {
	s.scanner.Outdate(volumeScan)
	s.scanner.Outdate("services")

	for name, result := range s.scanner.Results() {
		if refs.IsGateway(result.Resource.Group, result.Resource.Kind) {
			s.scanner.Outdate(name)
		}
	}
}

// reportMissingStatuses is a scan that keeps an empty list of faults from looking like a healthy cluster.
func reportMissingStatuses(ctx context.Context) (rules.Scanned, error) {
	coverage.Record(ctx, watchers.GapOf(coverage.Statuses, coverage.ErrNotCollected))
	return rules.Scanned{}, nil
}

// scanResource reads a kind in its turn. Secrets and ConfigMaps are only of interest as Helm's storage.
func scanResource(ctx context.Context, s *rules.Facts, r cluster.Resource) (rules.Scanned, error) {
	for _, storage := range []kinds.Resource{helm.Secrets, helm.ConfigMaps} {
		if r.FullName() == rules.FullName(storage) {
			return statusrules.ScanReleases(ctx, s, storage)
		}
	}

	return scanKind(ctx, s, kinds.Discovered(r))
}

// scanKind reads and judges all objects of a kind.
func scanKind(ctx context.Context, s *rules.Facts, of kinds.Resource) (rules.Scanned, error) {
	return judgeObjects(ctx, s, of, func(take func(watchers.Object)) error {
		if !slices.Contains(rules.Workloads, of.GVR) {
			return s.ListObjects(ctx, of, func(o *unstructured.Unstructured) { take(o) }).Err
		}

		const annotations, managedFields = 12, 17
		cut := encoded.Cut{encoded.Metadata: encoded.Drop(annotations, managedFields)}

		if read := s.List(ctx, of, watchers.AsTyped(of.Kind, cut, take)); read.Level() == coverage.Failed {
			return read.Err
		}
		return nil // the watch of the same kind reports that it is withheld
	})
}

// judgeObjects runs the passes of all rules for a kind over the objects that each hands over.
func judgeObjects(ctx context.Context, s *rules.Facts, of kinds.Resource, each func(func(watchers.Object)) error) (rules.Scanned, error) {
	var passes []rules.Pass
	for _, r := range allRules {
		if r.Start != nil && r.AppliesTo(of) {
			passes = append(passes, r.Start(s, of))
		}
	}

	var present rules.Presence
	delivered := false
	err := each(func(o watchers.Object) {
		delivered = true
		present.Add(o.GetNamespace(), o.GetName())
		for _, p := range passes {
			p.Offer(o)
		}
	})

	k := rules.Scanned{At: s.Now, Verdicts: map[string]rules.Versioned{}, Read: coverage.Read{Resource: rules.FullName(of), Err: err}}
	k.Present = present
	for _, p := range passes {
		if p.Finish != nil {
			p.Finish(ctx, &k)
		}
	}
	s.NoteGraces(k.Suspects)
	if !Judged(of) {
		k.Verdicts = nil
	}

	if (delivered || coverage.CoveredBy(err) != nil) && coverage.IsWithheld(err) { // the objects that were read keep their verdicts
		k.Gap = watchers.GapOf(rules.FullName(of), err)
		return k, nil
	}

	return k, err
}
