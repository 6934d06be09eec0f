package engine

import (
	"cmp"
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/refs"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Object is one that a caller has read.
type Object struct {
	Of    kinds.Resource
	Row   feed.Row                   // nil if its kind has no typed rows
	Whole *unstructured.Unstructured // without it, only the rules for rows are applied
	Known []feed.Row                 // the events about it, and its pods, as far as the caller has them

	// IsShown means that the user sees the verdict, which is then worth comparing the rollouts of its namespace.
	IsShown bool
}

// Inspect returns the stored verdict, without a request, if a running subscription covers this version of the object. Otherwise
// it runs the rules for that object alone. It opens no watch, because a preview follows the cursor through all namespaces.
// Of Secrets it reads only metadata.
func (e *Engine) Inspect(ctx context.Context, o Object, now time.Time) (finding.Verdict, *rules.Fault) {
	if o.Row == nil {
		o.Row = &watchers.TableRow{Meta: kinds.MetaFrom(o.Whole)}
	}

	found, isCovered := e.stored(o.Of, o.Row)
	if !isCovered {
		found = e.runRules(ctx, o, now)
	}

	return found.verdict, found.fault
}

// runRules has the rules list what the watches and scans of a subscription would deliver.
func (e *Engine) runRules(ctx context.Context, o Object, now time.Time) inspection {
	judge := newJudge(e.hub, o.Row.GetNamespace())
	judge.doomed = e.doomed.Load()

	one := rules.NewOne(e.hub, judge.Index, o.Row)
	one.Add(o.Known...)
	one.Add(o.Row)

	for _, r := range allRules {
		if r.ReadFor != nil && r.AppliesTo(o.Of) {
			r.ReadFor(ctx, one)
		}
	}

	scanned := map[string]scan.Result[rules.Scanned]{}
	if o.Whole != nil {
		scanned[scannedWith(o.Of)] = scanOne(ctx, one.Facts, o)
	}

	currentFault := func() *rules.Fault { return judge.Verdicts(now, scanned).fault(o.Of, o.Row) }
	for _, of := range podrules.ReadExplanations(ctx, one, currentFault) {
		found, err := scanKind(ctx, one.Facts, of)
		scanned[rules.FullName(of)] = scan.Result[rules.Scanned]{Found: found, Err: err}
	}

	if o.IsShown && e.reviews != nil && mayRegress(o.Of) {
		found, err := e.reviews.scan(ctx, one.Facts)
		scanned[reviewScan] = scan.Result[rules.Scanned]{Found: found, Err: err}
	}

	return judge.Verdicts(now, scanned).inspect(o.Of, o.Row)
}

// scanOne runs the passes over an object, or over the first page of its namespace if they need its siblings.
func scanOne(ctx context.Context, facts *rules.Facts, o Object) scan.Result[rules.Scanned] {
	scanned := o.Of
	if name := scannedWith(o.Of); name != rules.FullName(o.Of) {
		scanned = kinds.ResourceOf(schema.ParseGroupResource(name).WithVersion("v1"))
	}

	if refs.IsCustom(o.Of.GVR.Group) {
		if served, err := facts.Hub.Resources(ctx); err == nil { // without them, it has no links
			facts.Served = served.List
		}
	}

	objects := []*unstructured.Unstructured{o.Whole}
	if planFor(o.Of).Siblings {
		siblings, read := watchers.ListObjects(ctx, facts.Hub, watchers.Query{GVR: scanned.GVR, Namespace: facts.Namespace, FirstPage: true})

		switch {
		case read.Conclusive():
			objects = siblings
		case scanned != o.Of:
			return scan.Result[rules.Scanned]{Err: cmp.Or(read.Err, rules.ErrTooMany)}
		default:
			facts.LacksSiblings = true
		}
	}

	found, err := judgeObjects(ctx, facts, scanned, func(take func(watchers.Object)) error {
		for _, object := range objects {
			take(object)
		}
		return nil
	})

	return scan.Result[rules.Scanned]{Found: found, Err: err}
}
