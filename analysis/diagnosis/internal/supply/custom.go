package supply

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/needs"
	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

const (
	// mostObjects limits the requests for one fault.
	mostObjects = 12
	// mostRelatives is how many kinds are searched for an object's children. Providers of clouds have hundreds.
	mostRelatives = 12
	// pendingFor is from when on an object that is on its way explains who waits for it.
	pendingFor = 2 * time.Minute
)

func (t *tracer) customRoot(ctx context.Context, f *rules.Fault) Lead {
	found := t.hub.Get(ctx, f.Of.GVR, f.Namespace, f.Name)
	if !found.Found() {
		return Lead{}
	}

	return t.behind(ctx, found.Object, f.Why+" "+f.Warning.Message)
}

// secretMaker is for a Secret that is missing, or lacks a key.
func (t *tracer) secretMaker(ctx context.Context, f *rules.Fault) Lead {
	return t.makerOf(ctx, f.Culprit)
}

func (t *tracer) makerOf(ctx context.Context, secret kinds.ObjectName) Lead {
	maker, of, gap := refs.FindMaker(ctx, t.hub, secret)
	switch {
	case maker == nil && gap.Level >= coverage.Forbidden:
		return unread(gap.Resource, gap)
	case maker == nil:
		return Lead{}
	}

	name, verb := of.NameOf(maker), " creates "
	if refs.OnlyMerges(maker) {
		verb = " merges keys into "

		if t.isAbsent(ctx, secret) {
			return Lead{Why: called(name) + " has creationPolicy Merge, so it does not create " + called(secret) + "."}
		}
	}

	lead := t.at(ctx, of, maker)
	if _, hasStatus := maker.Object["status"]; !hasStatus && !rules.StatusesRemoved(t.hub) && t.hasWaited(maker.GetCreationTimestamp().Time) {
		lead = Lead{Root: name, Short: called(name) + " has no status", Why: "It has no status, so no controller has processed it."}
	}

	lead.Why = strings.TrimSpace(called(name) + verb + called(secret) + ". " + lead.Why)
	return lead
}

// isAbsent reads only metadata.
func (t *tracer) isAbsent(ctx context.Context, secret kinds.ObjectName) bool {
	exists := false

	query := watchers.Query{GVR: needs.ResourceOf(secret.Kind), Namespace: secret.Namespace, Fields: "metadata.name=" + secret.Name}
	read := t.hub.List(coverage.Untracked(ctx), query, watchers.AsMetas(func(m *kinds.Meta) { exists = exists || m.Name == secret.Name }))

	return !exists && read.Conclusive()
}

// behind looks at what an object needs, and then at what it owns. message is what it says itself.
func (t *tracer) behind(ctx context.Context, o *unstructured.Unstructured, message string) (lead Lead) {
	served, err := t.hub.Resources(ctx)
	if err != nil {
		return lead
	}

	for _, link := range refs.LinksOf(o, served.List) {
		switch {
		case lead.explains():
			return lead
		case link.To.Group != "":
			lead = lead.or(t.named(ctx, link.Of, link.To))
		case link.To.Kind == "Secret" && rules.Mentions(message, link.To.Name): // it may be stale without doing harm
			lead = lead.or(t.makerOf(ctx, link.To))
		}
	}
	if lead.explains() {
		return lead
	}

	return lead.or(t.below(ctx, o, served.List))
}

func (t *tracer) named(ctx context.Context, of kinds.Resource, name kinds.ObjectName) Lead {
	if t.seen[name] || len(t.seen) >= mostObjects {
		return Lead{}
	}

	switch found := t.hub.Get(ctx, of.GVR, name.Namespace, name.Name); {
	case found.Absent():
		return Lead{Root: name, Short: "no " + called(name), Why: called(name) + " does not exist."}
	case found.Unknown():
		return unread(called(name), watchers.GapOf("", found.Err))
	default:
		return t.at(ctx, of, found.Object)
	}
}

// below prefers the newest child, since controllers keep those of earlier attempts.
func (t *tracer) below(ctx context.Context, owner *unstructured.Unstructured, served []cluster.Resource) (lead Lead) {
	relatives := refs.Relatives(owner.GroupVersionKind().Group, served)
	relatives = slices.DeleteFunc(relatives, func(of kinds.Resource) bool {
		return of.Namespaced != (owner.GetNamespace() != "") || of.Kind == owner.GetKind()
	})
	if len(relatives) > mostRelatives {
		return lead
	}

	type child struct {
		of     kinds.Resource
		object *unstructured.Unstructured
	}
	var children []child

	for _, of := range relatives {
		read := t.hub.List(ctx, watchers.Query{GVR: of.GVR, Namespace: owner.GetNamespace()}, watchers.AsObjects(func(o *unstructured.Unstructured) {
			if slices.ContainsFunc(o.GetOwnerReferences(), func(by metav1.OwnerReference) bool { return by.UID == owner.GetUID() && by.Name == owner.GetName() }) {
				children = append(children, child{of, o})
			}
		}))
		if read.Level() >= coverage.Forbidden {
			lead = lead.or(unread(read.Resource, watchers.GapOf("", read.Err)))
		}
	}

	slices.SortStableFunc(children, func(a, b child) int {
		return b.object.GetCreationTimestamp().Compare(a.object.GetCreationTimestamp().Time)
	})
	for _, c := range children {
		if !lead.explains() {
			lead = lead.or(t.at(ctx, c.of, c.object))
		}
	}

	return lead
}

// at returns the deepest explanation that an object leads to, which may be its own.
func (t *tracer) at(ctx context.Context, of kinds.Resource, o *unstructured.Unstructured) Lead {
	name := of.NameOf(o)
	if t.seen[name] || len(t.seen) >= mostObjects || o.GetDeletionTimestamp() != nil {
		return Lead{}
	}
	t.seen[name] = true

	verdict, fault := t.inspect(ctx, of, o)
	since := cmp.Or(verdict.Since, o.GetCreationTimestamp().Time)

	switch {
	case fault != nil && fault.Severity >= finding.Warning:
		lead := t.behind(ctx, o, fault.Why+" "+fault.Warning.Message).or(leadTo(name, said(fault)))
		lead.Failing = append([]kinds.ObjectName{name}, lead.Failing...)
		return lead

	case verdict.Health == finding.Progressing && t.hasWaited(since):
		events, _ := t.hub.EventsAbout(ctx, of.Kind, name.Namespace, name.Name, string(o.GetUID())) // without them, it says less
		message := cmp.Or(status.Message(o), rules.FurtherWarning(events, rules.Reason{Since: since}, t.hub.Now()).Message, verdict.Why)
		lead := t.behind(ctx, o, message)
		if lead.explains() || message == "" {
			return lead
		}

		lead = leadTo(name, message)
		lead.Why = called(name) + " has been pending for " + figure.Age(t.hub.Now().Sub(since)) + ": " + rules.WithPeriod(message)
		return lead

	default:
		return Lead{}
	}
}

func (t *tracer) hasWaited(since time.Time) bool { return t.hub.Now().Sub(since) >= pendingFor }
