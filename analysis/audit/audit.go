// Package audit checks a cluster's security, whether it is fit for production, and what would block an upgrade. A [Check] is a declaration.
// [Run] reads the evidence that the checks need, once, and lets each judge it. What could not be read makes a check unknown.
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"fathom/analysis/kubelet"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/host"
	"fathom/watchers/snapdate"
	"fathom/watchers/stored"
)

// The groups of checks.
const (
	Security   = "security"
	Production = "production"
	Upgrade    = "upgrade"
)

// CISVersion is the version of the CIS Kubernetes Benchmark whose numbers the checks cite.
const CISVersion = "1.12"

// Check is something that should hold. Its ID never changes, because exceptions and earlier reports name it.
type Check struct {
	ID       string
	Title    string // what holds if it passes
	Problem  string // what holds if it fails, whichever way
	Severity finding.Severity
	CIS      string // may be empty
	Fix      string

	needs  []part // without all of these, it cannot judge
	covers []part // without all of these it cannot pass, but the failures that it finds hold
	scope  scope
	// One of these judges. pod is called with each pod until it has a remark about the pod's workload.
	run func(*judge)
	pod func(*evidence, *corev1.Pod) remark
}

// scope says where a check applies.
type scope uint8

const (
	whole        scope = iota
	inNamespaces       // it also makes sense for some namespaces alone
	ownPlane           // not if a provider runs the control plane
)

type group struct {
	name   string
	checks []*Check
}

var groups = []group{
	{Security, slices.Concat(planeChecks, kubeletChecks, accessChecks, storedChecks, podChecks, networkChecks)},
	{Production, productionChecks},
	{Upgrade, upgradeChecks},
}

// Target is the cluster to look at.
type Target struct {
	Reader watchers.Reader
	Saved  time.Time         // zero unless the objects are a saved state
	API    cluster.APIServer // may be nil
	// SavedKubelets and SavedVersion stand in for the API server, if the origin has them.
	SavedKubelets kubelet.Proxy
	SavedVersion  string
	Cluster       *cluster.Cluster // may be nil
	Source        *stored.Chooser  // may be nil
	Host          *host.Host       // nil unless fathom runs on a control-plane node of this cluster
	// Backups returns the snapshots that fathom knows of, the newest first, and why there may be more. It may be nil.
	Backups func(context.Context) ([]Backup, error)
}

// isLive reports whether the node, the servers and the backups of the present belong to the objects.
func (t Target) isLive() bool { return t.Saved.IsZero() }

// Backup is a snapshot of etcd.
type Backup struct {
	Path    string
	Date    snapdate.Date
	Drilled time.Time // zero if no drill is known
	Failed  bool      // its last drill has
	Problem string    // why it is not known to be a complete snapshot
}

// Options say what to check.
type Options struct {
	Namespaces string           // a selection; empty for the whole cluster
	To         *version.Version // the release to upgrade to; the next one if nil
	Secrets    bool             // read all values in etcd and in the backups, and Helm's releases
	Exceptions []Exception
	Progress   func(doing string) // may be nil
}

// ParseRelease reads the argument of --to.
func ParseRelease(typed string) (*version.Version, error) {
	v, err := version.ParseGeneric(typed)
	if err != nil || v.Major() != 1 {
		return nil, fmt.Errorf("%q is not a Kubernetes version (example: 1.37)", typed)
	}
	return minor(v), nil
}

func minor(v *version.Version) *version.Version { return version.MajorMinor(v.Major(), v.Minor()) }

// Run carries out an audit. It only fails if the objects of the cluster cannot be reached at all, or if it is cancelled.
// After a deadline, it reports what it has.
func Run(ctx context.Context, t Target, o Options) (*Report, error) {
	e, err := gather(ctx, t, o)
	if err != nil {
		return nil, err
	}
	if o.To != nil && e.version != nil && !minor(e.version).LessThan(o.To) {
		return nil, fmt.Errorf("the cluster runs %s, so %s is not an upgrade: specify a later version", e.version, o.To)
	}

	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		e.noteDeadline(context.Cause(ctx))
	case ctx.Err() != nil:
		return nil, errors.Join(errors.New("the audit did not complete"), context.Cause(ctx))
	}

	return e.report(), nil
}

// report lets all checks judge.
func (e *evidence) report() *Report {
	r := e.heading()
	if e.provider != "" && e.Namespaces == "" {
		r.add(Security, providersCheck, []Result{{Status: NotApplicable, Why: e.provider + " manages the control plane and etcd, and does not expose their configuration."}})
	}
	for _, g := range groups {
		for _, c := range g.checks {
			if e.applies(c) {
				r.add(g.name, c, e.judge(c))
			}
		}
	}
	r.except(e.Exceptions, e.Namespaces != "")
	for i := range r.Checks {
		r.Checks[i].settle()
	}
	return r
}

// ProviderCheck is the ID of the check that stands for all those of a managed control plane.
const ProviderCheck = "control-plane"

var providersCheck = &Check{ID: ProviderCheck, Title: "The control plane is configured securely", Fix: "Ask the provider for its own audit report."}

func (e *evidence) applies(c *Check) bool {
	return c.scope == inNamespaces || e.Namespaces == "" && (c.scope != ownPlane || e.provider == "")
}

func (e *evidence) judge(c *Check) []Result {
	j := &judge{evidence: e}
	for _, p := range c.needs {
		if why := e.unread[p]; why != "" {
			return []Result{{Status: Unknown, Why: why}}
		}
	}
	if c.pod != nil {
		j.workloads(c)
	} else {
		c.run(j)
	}

	for _, p := range c.covers {
		j.markIncomplete(e.unread[p])
	}
	j.explainUnknownOwners()

	if len(j.results) == 0 {
		j.skip("No matching objects to check.")
	}
	return j.results
}

// judge collects the results of a check.
type judge struct {
	*evidence
	results []Result
}

// remark is what a check says about an object. Without a why, it has nothing to say. Without a status, the object fails.
type remark struct {
	status     Status
	field, why string
	fix        string // if it is not that of the check
}

func failure(field, format string, args ...any) remark {
	return remark{field: field, why: fmt.Sprintf(format, args...)}
}

func doubt(field, format string, args ...any) remark {
	return remark{status: Unknown, field: field, why: fmt.Sprintf(format, args...)}
}

var lastName = regexp.MustCompile(`[\w-]+$`)

// say adds a remark about an object.
func (j *judge) say(o object, m remark) {
	o.place.Find = cmp.Or(o.place.Find, lastName.FindString(strings.TrimSuffix(m.field, "]")))
	if m.why != "" {
		j.results = append(j.results, Result{Status: cmp.Or(m.status, Fail), Object: o.id(), Field: m.field, Why: m.why, Fix: m.fix,
			Source: cmp.Or(o.source, j.origin), System: o.system, Evidence: o.place, ownerUnread: o.ownerUnread})
	}
}

// pass says what was looked at, unless something has failed or is unknown.
func (j *judge) pass(source, format string, args ...any) {
	if !slices.ContainsFunc(j.results, func(r Result) bool { return !r.System }) {
		j.results = append(j.results, Result{Status: Pass, Why: fmt.Sprintf(format, args...), Source: cmp.Or(source, j.origin)})
	}
}

func (j *judge) skip(why string) {
	j.results = append(j.results, Result{Status: NotApplicable, Why: why})
}

func (j *judge) unknown(why string) { j.results = append(j.results, Result{Status: Unknown, Why: why}) }

// markIncomplete withdraws what the check has said about all objects, unless why is empty.
func (j *judge) markIncomplete(why string) {
	if why == "" {
		return
	}

	j.results = slices.DeleteFunc(j.results, func(r Result) bool {
		return r.Object == "" && (r.Status == Pass || r.Status == NotApplicable)
	})
	j.unknown(why)
}

// each judges some things of one sort, and passes if there are any.
func each[T any](j *judge, sort string, all []T, look func(T) (object, remark)) {
	var sources []string
	seen := map[string]bool{}
	for _, one := range all {
		o, m := look(one)
		if j.say(o, m); o.source != "" && !seen[o.source] {
			seen[o.source] = true
			sources = append(sources, o.source)
		}
	}
	switch n := len(all); {
	case n == 0:
	case len(j.results) > 0:
		j.pass(some(sources), "All objects pass, except system components.")
	default:
		j.pass(some(sources), "Checked: %s.", counted(n, sort))
	}
}
