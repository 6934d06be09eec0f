package faults

import (
	"cmp"
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/helm"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// sweep reads all kinds in turn that are not watched, and keeps what may be a fault.
type sweep struct {
	scan.Scanner[Scanned]
	certificates certificates
	mounts       int  // the version by which the claims were judged
	KeepAll      bool // the verdicts on objects without a fault are kept, too

	forOne        bool // it judges one object, and opens no watch
	lacksSiblings bool // of that object
}

// Scanned is what is kept of a kind.
type Scanned struct {
	suspects []*suspect
	others   map[string]calm // by ID
	routers  []*refs.Object  // what leads to services
	gap      coverage.Gap    // why some objects have no verdict
	mute     bool            // none of its objects has a status, so nothing can be said about them
	bound    map[string]bool // the namespaces of the objects, if they are claims with a volume

	reports  map[kinds.ObjectName]*templateReport
	requests nodeRequests  // see [sweep.scanRequests]
	read     coverage.Read // of the objects that the passes have taken
}

// Complete reports whether all objects were read.
func (k Scanned) Complete() bool { return !isGap(k.gap) }

// addUnlessSuspected adds the suspects of the objects against which no earlier rule has anything.
func (k *Scanned) addUnlessSuspected(more []*suspect) {
	if len(more) == 0 {
		return
	}

	suspected := sets.New[string]()
	for _, x := range k.suspects {
		suspected.Insert(x.ID())
	}

	k.suspects = append(k.suspects, slices.DeleteFunc(more, func(x *suspect) bool { return suspected.Has(x.ID()) })...)
}

// calm is the verdict on a version of an object that is no suspect.
type calm struct {
	finding.Verdict
	version string
}

func newSweep(h *watchers.Hub, namespace string) *sweep {
	s := &sweep{certificates: certificates{forbidden: func() bool { return true }}}
	s.Hub, s.Namespace, s.Scan = h, namespace, s.look
	s.Order = scan.Order{First: first, Last: waitForPods}
	s.Never = sets.List(sets.New(never...).Delete(WithTemplates...))
	s.Also = map[string]func(context.Context) (Scanned, error){}
	s.Seldom = func(k Scanned) bool { return k.mute && k.routers == nil }
	s.After = func(context.Context) {
		if h.Mounts().Version() != s.mounts { // another view has asked kubelets
			s.Changed(claims)
		}
		s.rescanEdited()
	}
	return s
}

// AddRouters adds the objects of custom resources that lead to services, as far as they have been read.
func (s *sweep) AddRouters(g *refs.Graph) {
	for _, r := range s.Results() {
		g.Add(r.Found.routers...)
	}
}

// first are the kinds that are most likely to explain something, and therefore read first.
var first = []string{"persistentvolumeclaims", "horizontalpodautoscalers.autoscaling", "apiservices.apiregistration.k8s.io", "certificates.cert-manager.io", "persistentvolumes"}

// waitForPods are the kinds whose rules need the list of pods, and that are therefore read last.
var waitForPods = append(slices.Clone(WithTemplates), "services", fullName(networkPolicies))

// never are kinds that have no faults of their own. Those that are watched need not be read, except [WithTemplates].
var never = []string{"pods", "nodes", "namespaces", "events", "events.events.k8s.io", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps",
	"jobs.batch", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
	"controllerrevisions.apps", "componentstatuses", "podtemplates", "replicationcontrollers"}

// fewNamespaces is in how many namespaces each kind is read for somebody who may not read all at once.
const fewNamespaces = 5

func (s *sweep) listObjects(ctx context.Context, of kinds.Resource, take func(*unstructured.Unstructured)) coverage.Read {
	return s.list(ctx, of, watchers.AsObjects(take))
}

// list reads a kind. A sweep repeats this for all kinds, so it falls back on single namespaces only if they are few.
func (s *sweep) list(ctx context.Context, of kinds.Resource, into watchers.Collector) coverage.Read {
	query := watchers.Query{GVR: of.GVR, Namespace: s.Namespace}

	read := s.Hub.List(ctx, query, into)
	if read.Level() != coverage.Forbidden || s.Namespace != "" || !of.Namespaced || len(s.Hub.Namespaces(ctx)) > fewNamespaces {
		return read
	}

	query.EachNamespace = true
	return s.Hub.List(ctx, query, into)
}

// selectionsFor covers some namespaces. A few are read one by one, which a tenant may do too.
func (s *sweep) selectionsFor(namespaces sets.Set[string]) []string {
	if len(namespaces) > fewNamespaces {
		return []string{s.Namespace}
	}

	return sets.List(namespaces)
}

// listInEach returns the first gap.
func listInEach(ctx context.Context, r watchers.Reader, selections []string, q watchers.Query, into watchers.Collector) (gap coverage.Gap) {
	for _, q.Namespace = range selections {
		gap = cmp.Or(gap, gapOf(r.List(ctx, q, into)))
	}

	return gap
}

func (s *sweep) watchedPods(ctx context.Context) ([]feed.Row, coverage.Read) {
	query := watchers.Query{GVR: kinds.Pods(), Namespace: s.Namespace, From: watchers.FromWatch}
	if s.forOne {
		query.From, query.FirstPage = watchers.FromOpenWatch, true
	}

	pods, read := watchers.ListRows[feed.Row](ctx, s.Hub, query)
	if read.More > 0 {
		read.Err = errTooMany
	}

	return pods, read
}

// look reads a kind in its turn. Secrets and ConfigMaps are only of interest as Helm's storage.
func (s *sweep) look(ctx context.Context, r cluster.Resource) (k Scanned, err error) {
	for _, storage := range []kinds.Resource{helm.Secrets, helm.ConfigMaps} {
		if r.FullName() == fullName(storage) {
			k.suspects, err = s.releases(storage)(ctx)
			return k, err
		}
	}

	return s.ScanKind(ctx, kinds.Discovered(r))
}

// ScanKind reads and judges all objects of a kind.
func (s *sweep) ScanKind(ctx context.Context, of kinds.Resource) (Scanned, error) {
	return s.JudgeObjects(ctx, of, func(take func(watchers.Object)) error {
		if !slices.Contains(workloads, of.GVR) {
			return s.listObjects(ctx, of, func(o *unstructured.Unstructured) { take(o) }).Err
		}

		const annotations, managedFields = 12, 17
		cut := encoded.Cut{encoded.Metadata: encoded.Drop(annotations, managedFields)}

		if read := s.list(ctx, of, watchers.AsTyped(of.Kind, cut, take)); read.Level() == coverage.Failed {
			return read.Err
		}
		return nil // the watch of the same kind reports that it is withheld
	})
}

// JudgeObjects runs the passes of all rules for a kind over the objects that each hands over.
func (s *sweep) JudgeObjects(ctx context.Context, of kinds.Resource, each func(func(watchers.Object)) error) (Scanned, error) {
	var passes []pass
	for _, r := range rules {
		if r.start != nil && r.appliesTo(of) {
			passes = append(passes, r.start(s, of))
		}
	}

	delivered := false
	err := each(func(o watchers.Object) {
		delivered = true
		for _, p := range passes {
			p.offer(o)
		}
	})

	k := Scanned{others: map[string]calm{}, read: coverage.Read{Resource: fullName(of), Err: err}}
	for _, p := range passes {
		if p.finish != nil {
			p.finish(ctx, &k)
		}
	}
	k.mute = k.mute && !hasOwnRule(of)

	if (delivered || coverage.CoveredBy(err) != nil) && coverage.IsWithheld(err) { // the objects that were read keep their verdicts
		k.gap = watchers.GapOf(fullName(of), err)
		return k, nil
	}

	return k, err
}

// cannotList ends a sentence with why a resource could not be read.
func cannotList(resource string, err error) string {
	if apierrors.IsForbidden(err) {
		return "forbidden: needs list on " + resource + "."
	}
	return resource + " could not be read: " + withPeriod(cluster.Explain(err))
}
