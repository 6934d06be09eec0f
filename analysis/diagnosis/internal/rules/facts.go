package rules

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/certs"
	"fathom/analysis/needs"
	"fathom/analysis/network"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Facts is what one run of a pass reads from. The hub records the reads, so that the pass runs again when one changes.
type Facts struct {
	Clock
	Hub       *watchers.Hub
	Namespace string // a selection

	Certificates *Certificates      // of the kind; they outlast the run
	Served       []cluster.Resource // for the links of custom resources
	IsOneOfMany  bool               // all other kinds are read too

	Comparison *Comparison // nil for a view

	ForOne        bool // it judges one object, and opens no watch
	LacksSiblings bool // of that object
}

// NewFacts returns those for a run that begins now, and may read no Secret.
func NewFacts(h *watchers.Hub, namespace string) *Facts {
	return &Facts{Clock: Clock{Now: h.Now()}, Hub: h, Namespace: namespace, Certificates: &Certificates{Forbidden: func() bool { return true }}}
}

// Scanned is what is kept of a kind.
type Scanned struct {
	At          time.Time // of the clock
	Suspects    []*Suspect
	Victims     []*Suspect                          // only name the objects whose verdict in others is another object's fault, or lacks its certificate
	Verdicts    map[string]Versioned                // by ID
	Problems    map[network.Problem]finding.Verdict // what each means for the routes that have it
	Hosts       map[kinds.ObjectName][]string       // of the routes, by their objects and by their Services
	Routers     []*refs.Object                      // what leads to services
	Gap         coverage.Gap                        // why some objects have no verdict
	LacksStatus bool                                // none of its objects has a status, so nothing can be said about them
	Bound       map[string]bool                     // the namespaces of the objects, if they are claims with a volume

	Mounts             int // the version of the volume usage by which claims were judged
	UnmeasuredVolumes  int
	UnreadCertificates int // except those that a gap names

	Regressions Regressions

	Checks   []Check // only for a [Comparison]
	Reports  map[kinds.ObjectName]*TemplateReport
	Requests NodeRequests  // see [Facts.ScanRequests]
	Read     coverage.Read // of the objects that the passes have taken
	Present  Presence      // these objects, or Helm's releases
}

// TemplateReport is what is wrong with a template.
type TemplateReport struct {
	*needs.Report
	Blocked *Reason // a connection; may be nil
	// Suspects are the addresses that may explain a failure. Each pass adds them to the workload's fault, so they are worded once.
	Suspects Reason
}

// AddUnlessSuspected adds the suspects of the objects against which no earlier rule has anything.
func (k *Scanned) AddUnlessSuspected(more []*Suspect) {
	if len(more) == 0 {
		return
	}

	suspected := sets.New[string]()
	for _, x := range k.Suspects {
		suspected.Insert(x.ID())
	}

	k.Suspects = append(k.Suspects, slices.DeleteFunc(more, func(x *Suspect) bool { return suspected.Has(x.ID()) })...)
}

// Versioned is the verdict on a version of an object that is no suspect.
type Versioned struct {
	finding.Verdict
	Version string
	Hint    string // on an object that is fine. Only its preview has it, since a list would show it as a problem.
}

// List reads a kind. If all kinds are read, it falls back on single namespaces only if they are few.
func (s *Facts) List(ctx context.Context, of kinds.Resource, into watchers.Collector) coverage.Read {
	query := watchers.Query{GVR: of.GVR, Namespace: s.Namespace}

	read := s.Hub.List(ctx, query, into)
	if read.Level() != coverage.Forbidden || s.Namespace != "" || !of.Namespaced || s.IsOneOfMany && len(s.Hub.Namespaces(ctx)) > FewNamespaces {
		return read
	}

	query.EachNamespace = true
	return s.Hub.List(ctx, query, into)
}

// SelectionsFor covers some namespaces. A few are read one by one, which a tenant may do too.
func (s *Facts) SelectionsFor(namespaces sets.Set[string]) []string {
	if len(namespaces) > FewNamespaces {
		return []string{s.Namespace}
	}

	return sets.List(namespaces)
}

// ListInEach returns the first gap.
func ListInEach(ctx context.Context, r watchers.Reader, selections []string, q watchers.Query, into watchers.Collector) (gap coverage.Gap) {
	for _, q.Namespace = range selections {
		gap = cmp.Or(gap, GapOf(r.List(ctx, q, into)))
	}

	return gap
}

func (s *Facts) WatchedPods(ctx context.Context) ([]feed.Row, coverage.Read) {
	query := watchers.Query{GVR: kinds.Pods(), Namespace: s.Namespace, From: watchers.FromWatch}
	if s.ForOne {
		query.From, query.FirstPage = watchers.FromOpenWatch, true
	}

	pods, read := watchers.ListRows[feed.Row](ctx, s.Hub, query)
	if read.More > 0 {
		read.Err = ErrTooMany
	}

	return pods, read
}

// CannotList ends a sentence with why a resource could not be read.
func CannotList(resource string, err error) string {
	if apierrors.IsForbidden(err) {
		return "forbidden: needs list on " + resource + "."
	}
	return resource + " could not be read: " + WithPeriod(cluster.Explain(err))
}

// Certificates knows when the certificates of ingresses expire. In read-only mode, no Secret is read.
type Certificates struct {
	Forbidden func() bool // at the moment; may be nil
	Known     map[types.NamespacedName]certs.TLSSecret
}

func (c *Certificates) IsForbidden() bool { return c.Forbidden != nil && c.Forbidden() }

// IsUnused reports whether nothing may be read, and nothing is left from when it was allowed.
func (c *Certificates) IsUnused() bool { return c.IsForbidden() && len(c.Known) == 0 }

func IgnoreForbidden(err error) error {
	if apierrors.IsForbidden(err) {
		return nil
	}
	return err
}

// ErrTooMany stands for what follows the first page, because a preview follows the cursor and reads no more.
var ErrTooMany = errors.New("too many for a preview")
