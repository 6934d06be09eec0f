package forecast

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/change"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/kube/applier"
	"fathom/internal/kube/impact"
	"fathom/watchers/kinds"
)

// Plan is what a tool would do with some manifests.
type Plan struct {
	// Tools has the likeliest first, and only that if it is certain. It is empty for a deletion.
	Tools []applier.Tool
	// Objects counts the manifests, and the objects that are deleted for lack of one.
	Objects int

	// Intended are the changes if nothing is rejected, and Applied those that are really made.
	Intended, Applied []change.Change
	// IfWhole is Intended with Helm's deletions, if the input does not tell whether it is the whole chart. Otherwise it is empty.
	IfWhole []change.Change
	// IsRejected means that an object is rejected for certain, so that the two may differ.
	IsRejected bool
	// Unread are the manifests that are applied too, but are in neither list, because it is unknown what they change.
	Unread []*unstructured.Unstructured

	dropped           []change.Change
	undecided         []change.Change // dropped, if the input is the whole chart
	changed           int
	findings          []Finding
	doubts            map[kinds.ObjectName]string // for what follows from an object's change
	unchecked, limits []string
	unknown           []string           // see [Result.Unknown]
	unjudged          []kinds.ObjectName // see [Result.Unjudged]
	hasFailed         bool
}

// complete sums up the proposals.
func (p *Proposer) complete(ctx context.Context, plan *Plan) {
	plan.Objects, plan.changed, plan.doubts = plan.Objects+len(plan.dropped), len(plan.dropped), map[kinds.ObjectName]string{}
	namespaces := p.createNamespaces(plan)
	p.refusePending(plan)
	p.skipNeedlessSync(plan)

	for _, one := range p.all {
		if one.isChanged {
			plan.Intended = append(plan.Intended, one.Change)
		}
		if one.isUnread {
			plan.Unread = append(plan.Unread, one.object.Manifest)
		} else if one.isChanged || len(one.rejections) > 0 {
			plan.changed++
		}
		plan.noteUnseen(one)
		plan.findings, plan.doubts[one.name] = append(plan.findings, one.findings()...), one.dependsOnTool
	}

	plan.IsRejected = slices.ContainsFunc(plan.findings, func(f Finding) bool { return f.Category == Rejected && !f.IsUnknown() })
	plan.Intended = slices.Concat(namespaces, plan.Intended, plan.dropped)
	if len(plan.undecided) > 0 {
		plan.IfWhole = slices.Concat(plan.Intended, plan.undecided)
	}

	if p.Deletes {
		plan.Applied = plan.Intended
	} else {
		p.play(plan, namespaces)
	}

	plan.findings = append(plan.findings, p.findResets(ctx, plan)...)
	plan.unchecked = append(plan.unchecked, p.describeUnchecked()...)
	plan.hasFailed = plan.hasFailed || p.hasFailed.Load()
}

// noteUnseen lets the role view pass a pipeline. Any other object that cannot be read leaves the forecast incomplete.
func (plan *Plan) noteUnseen(one *proposal) {
	if one.isDryRunForbidden {
		plan.unknown = append(plan.unknown, dryRuns)
	}

	switch {
	case !one.isUnread && !one.isPresumed:
	case !one.isTooDeep && coverage.IsWithheldFromView(one.Of.GVR.GroupResource()):
		plan.unknown = append(plan.unknown, one.Of.GVR.Resource)
	default:
		plan.unjudged = append(plan.unjudged, one.name)
	}
}

var helmRelease = kinds.ObjectName{Group: "helm.sh", Kind: "Release"}

func (p *Proposer) refusePending(plan *Plan) {
	if p.release.pending == "" {
		return
	}

	name := helmRelease
	name.Namespace, name.Name = p.tools[0].Release.Namespace, p.tools[0].Release.Name

	plan.findings = append(plan.findings, Finding{
		Category: Rejected, Severity: finding.Critical, When: Now, Object: name, Cause: "rejected",
		Why:   "Helm refuses an upgrade while the release is " + p.release.pending + ".",
		Doubt: "that operation may still end", Blame: Blame{Changed: name, Verb: "changed"},
	})
}

// AddTo adds what the planning has found to the forecast of the applied changes. intended is that of the intended ones, and only
// needed if the plan is rejected.
func (plan *Plan) AddTo(r, intended *Result) {
	if plan.IsRejected {
		r.addIntended(intended)
	}

	for i, f := range r.Findings {
		r.Findings[i].Doubt = cmp.Or(f.Doubt, plan.doubts[f.Changed])
	}

	r.Findings, r.Changed = append(r.Findings, plan.findings...), plan.changed
	r.Unchecked, r.Limits = slices.Concat(plan.unchecked, r.Unchecked), append(r.Limits, plan.limits...)
	r.Unknown, r.Unjudged = append(r.Unknown, plan.unknown...), plan.unjudged
	r.HasFailed = r.HasFailed || plan.hasFailed
	r.Sort()
}

// findingKey identifies a finding across forecasts.
type findingKey struct {
	category Category
	object   kinds.ObjectName
	cause    string
}

func (f Finding) key() findingKey { return findingKey{f.Category, f.Object, f.Cause} }

func keysOf(all []Finding) sets.Set[findingKey] {
	keys := sets.New[findingKey]()
	for _, f := range all {
		keys.Insert(f.key())
	}

	return keys
}

// addIfWhole takes the forecast of [Plan.IfWhole]. The harm that only this has is unknown, and leaves the result undecided.
func (r *Result) addIfWhole(ifWhole *Result) {
	known := keysOf(r.Findings)

	for _, f := range ifWhole.Findings {
		if known.Has(f.key()) || f.Category == Audit || f.IsUnknown() {
			continue
		}

		f.Doubt = "the input may be only a part of the chart, and then nothing is deleted"
		r.Findings, r.Undecided = append(r.Findings, f), append(r.Undecided, f.Severity)
	}

	r.HasFailed = r.HasFailed || ifWhole.HasFailed
	r.Sort()
}

func (r *Result) addIntended(intended *Result) {
	now, later := keysOf(r.Findings), keysOf(intended.Findings)

	for i, f := range r.Findings {
		if !later.Has(f.key()) {
			r.Findings[i].Stage = HalfApplied
		}
	}
	for _, f := range intended.Findings {
		if !now.Has(f.key()) {
			f.Stage = OnceAccepted
			r.Findings = append(r.Findings, f)
		}
	}

	for _, what := range intended.Unchecked {
		if !slices.Contains(r.Unchecked, what) {
			r.Unchecked = append(r.Unchecked, what)
		}
	}
	r.Limits = sets.List(sets.New(slices.Concat(r.Limits, intended.Limits)...))
	r.Unknown = append(r.Unknown, intended.Unknown...)
	r.HasFailed = r.HasFailed || intended.HasFailed
}

// Notes says which objects are re-created.
func (plan *Plan) Notes() (all impact.Notes) {
	for _, c := range plan.Applied {
		if c.IsRecreated {
			all = append(all, impact.Info.Each(plan.Tools[0].Title+" deletes and re-creates it.").About(impact.Object(c.Name()))...)
		}
	}

	return all
}
