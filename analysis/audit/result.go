package audit

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/safe"
)

// Status is how a check has come out.
type Status string

// The statuses.
const (
	Fail          Status = "fail"
	Unknown       Status = "unknown"
	Accepted      Status = "accepted" // it fails, and an exception says why that is all right
	Pass          Status = "pass"
	NotApplicable Status = "not applicable"
)

// Statuses are in the order of how much attention they need.
var Statuses = []Status{Fail, Unknown, Accepted, Pass, NotApplicable}

// Format is the version of a report in JSON.
const Format = 1

// Report is an audit. All its text is masked, and has no character that a terminal would obey. The names of its fields must not change.
type Report struct {
	Format     int       `json:"format"`
	Fathom     string    `json:"fathom"` // its version
	At         time.Time `json:"at"`
	AsOf       time.Time `json:"asOf,omitzero"` // of a saved state
	Source     string    `json:"source"`
	Cluster    Cluster   `json:"cluster"`
	Namespaces string    `json:"namespaces,omitempty"` // if it is not of the whole cluster
	UpgradeTo  string    `json:"upgradeTo,omitempty"`
	Checks     []Outcome `json:"checks"`
	Since      *Since    `json:"since,omitempty"`
	Who        Who       `json:"who"`
	Requests   Requests  `json:"requests"`
	Unread     []string  `json:"unread"`
	Notices    []Notice  `json:"notices,omitempty"`

	// Gaps are the reads that have not succeeded. Their text is untrusted.
	Gaps []coverage.Gap `json:"-"`

	unaskedNodes []string
}

// Cluster says which cluster was looked at.
type Cluster struct {
	Context string `json:"context,omitempty"`
	Server  string `json:"server,omitempty"`
	UID     string `json:"uid,omitempty"` // of its namespace kube-system
	Version string `json:"version,omitempty"`
}

// Who is who has looked.
type Who struct {
	Account string   `json:"account,omitempty"` // USER@MACHINE
	User    string   `json:"user,omitempty"`    // as the API server knows them
	Groups  []string `json:"groups,omitempty"`
	Etcd    string   `json:"etcd,omitempty"` // the subject of their certificate
}

// Requests are those that the audit has sent.
type Requests struct {
	Sent    int            `json:"sent"`
	Kinds   map[string]int `json:"kinds"`
	Refused int            `json:"refused"` // by read-only mode
	Log     string         `json:"log,omitempty"`
	Seq     uint64         `json:"seq,omitempty"` // and Hash: of the last record in the log
	Hash    string         `json:"hash,omitempty"`

	// Uncounted means that the audit shared its connection with other views, so the other fields say nothing.
	Uncounted bool `json:"uncounted,omitempty"`
}

// Outcome is a check with its results.
type Outcome struct {
	ID       string   `json:"id"`
	Group    string   `json:"group"`
	Title    string   `json:"title"`
	Problem  string   `json:"problem,omitempty"` // only if it fails
	Severity string   `json:"severity"`
	CIS      string   `json:"cis,omitempty"`
	Fix      string   `json:"fix"`
	Status   Status   `json:"status"` // the worst of its results, without those of system components
	Results  []Result `json:"results"`

	Level finding.Severity `json:"-"`
}

// Result is what a check says of one object or, without one, of all.
type Result struct {
	Status Status `json:"status"`
	Object string `json:"object,omitempty"` // KIND/NAMESPACE/NAME, or KIND/NAME
	Field  string `json:"field,omitempty"`
	Why    string `json:"why"`
	Source string `json:"source,omitempty"`
	Fix    string `json:"fix,omitempty"`    // if it is not that of the check
	System bool   `json:"system,omitempty"` // it is about a part of Kubernetes itself, which needs more rights than others
	Reason string `json:"reason,omitempty"` // and Until: of the exception that accepts it
	Until  string `json:"until,omitempty"`
	New    bool   `json:"new,omitempty"` // it is known not to have failed in the report of [Report.Since]

	Evidence Place `json:"-"`

	ownerUnread string // see object
}

// Place is where the evidence can be seen: an object, or a view. Its text is untrusted.
type Place struct {
	GVR                   schema.GroupVersionResource
	Kind, Namespace, Name string
	View                  string
	Find                  string // a text that leads to the field in the object; may be empty
}

// object is what a result is about.
type object struct {
	kind, namespace, name string
	place                 Place
	source                string // if that is not the origin of the objects
	system                bool
	ownerUnread           string // why it is not known which workload this ReplicaSet or Job belongs to
}

func (o object) id() string {
	return strings.Join(slices.DeleteFunc([]string{o.kind, o.namespace, o.name}, func(s string) bool { return s == "" }), "/")
}

// Clean returns untrusted text as a report has it.
func Clean(text string) string { return safe.String(text).String() }

func (r *Report) add(group string, c *Check, results []Result) {
	for i := range results {
		x := &results[i]
		for _, text := range []*string{&x.Object, &x.Field, &x.Why, &x.Source, &x.Fix} {
			*text = Clean(*text)
		}
	}
	r.Checks = append(r.Checks, Outcome{ID: c.ID, Group: group, Title: c.Title, Problem: c.Problem,
		Severity: c.Severity.String(), Level: c.Severity, CIS: c.CIS, Fix: c.Fix, Results: results})
}

// settle puts the results in order, and gives the check its status.
func (o *Outcome) settle() {
	rank := func(r Result) int {
		if n := slices.Index(Statuses, r.Status); !r.System {
			return n
		}
		return len(Statuses)
	}
	slices.SortStableFunc(o.Results, func(a, b Result) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Object, b.Object)) })
	if o.Status = o.Results[0].Status; o.Results[0].System {
		o.Status = Pass
	}

	if o.Status != Fail {
		o.Problem = ""
	}
}

// Heading states what the audit has found. An exception can also accept an unknown result, so it proves no problem.
func (o *Outcome) Heading() string {
	switch o.Status {
	case Fail:
		return o.Problem
	case Unknown:
		return "Not verified: " + o.Title
	case Accepted:
		return "Waived: " + o.Title
	default:
		return o.Title
	}
}

// Split returns the results without those of system components, and those.
func (o *Outcome) Split() (own, system []Result) {
	if i := slices.IndexFunc(o.Results, func(r Result) bool { return r.System }); i >= 0 {
		return o.Results[:i], o.Results[i:]
	}
	return o.Results, nil
}

// Count returns how many checks of a group have a status. Without a group, it counts in all.
func (r *Report) Count(group string, s Status) (n int) {
	for _, o := range r.Checks {
		if o.Status == s && (group == "" || o.Group == group) {
			n++
		}
	}
	return n
}

// CountSkippedKubelets returns how many nodes were left out of the sample of kubelets.
func (r *Report) CountSkippedKubelets() int { return len(r.unaskedNodes) }

// Summary says how many checks have each status.
func (r *Report) Summary() string {
	var all []string
	for _, s := range Statuses {
		if n := r.Count("", s); n > 0 {
			all = append(all, figure.Count(n)+" "+string(s))
		}
	}
	return figure.Plural(len(r.Checks), "check") + ": " + strings.Join(all, ", ") + "."
}

// Severities returns those of the checks that fail, and of those that have an unknown result apart from system components.
func (r *Report) Severities() (failed, unknown []finding.Severity) {
	for _, check := range r.Checks {
		if check.Status == Fail {
			failed = append(failed, check.Level)
		}
		if slices.ContainsFunc(check.Results, func(x Result) bool { return x.Status == Unknown && !x.System }) {
			unknown = append(unknown, check.Level)
		}
	}

	return failed, unknown
}

// LacksPods reports whether they were forbidden. Without them, an audit says next to nothing about a namespace.
func (r *Report) LacksPods() bool {
	return slices.ContainsFunc(r.Gaps, func(gap coverage.Gap) bool { return gap.Resource == string(pods) && gap.Level == coverage.Forbidden })
}

// ReadFailed reports whether a server error or a timeout has left the report incomplete.
func (r *Report) ReadFailed() bool { return slices.ContainsFunc(r.Gaps, coverage.Gap.Fails) }

// ReadFailedBeyondKubelets is [Report.ReadFailed] without the requests that the API server proxies to kubelets.
func (r *Report) ReadFailedBeyondKubelets() bool {
	return slices.ContainsFunc(r.Gaps, func(gap coverage.Gap) bool { return gap.Fails() && gap.Resource != string(kubelets) })
}

// Worst orders checks by how much attention they need.
func Worst(a, b Outcome) int {
	return cmp.Or(cmp.Compare(slices.Index(Statuses, a.Status), slices.Index(Statuses, b.Status)), cmp.Compare(b.Level, a.Level))
}

func some(names []string) string { return figure.Some(names, 3) }

func counted(n int, sort string) string {
	if n != 1 && strings.HasSuffix(sort, "s") {
		return figure.Count(n) + " " + sort + "es"
	}
	return figure.Plural(n, sort)
}
