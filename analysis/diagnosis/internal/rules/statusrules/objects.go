// Package statusrules judges any object by its status, and finds idle operators, failed Helm releases and stuck namespaces.
package statusrules

import (
	"cmp"
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// StatusRule judges an object of any kind by what it says about itself.
var StatusRule = rules.Rule{Start: startStatuses}

func startStatuses(s *rules.Facts, of kinds.Resource) rules.Pass {
	var suspects []*rules.Suspect
	var objects, withStatus int
	others := map[string]rules.Versioned{}
	protected := map[*rules.Suspect]*unstructured.Unstructured{}
	now := s.Now

	take := func(o *unstructured.Unstructured) {
		objects++
		if _, has := o.Object["status"]; has {
			withStatus++
		}

		switch x, verdict := Suspicion(o, of); {
		case x != nil:
			x.ReadAt = now
			suspects = append(suspects, x)
			if x.Reason.Protected {
				protected[x] = o
			}
			if refs.IsCustom(of.GVR.Group) && x.Reason.Cause != rules.StuckDeletion {
				x.Links = linksOf(o, x.Reason.Why, s.Served)
			}
		default:
			m := kinds.Meta{UID: string(o.GetUID()), Namespace: o.GetNamespace(), Name: o.GetName()}
			others[m.ID()] = rules.Versioned{Verdict: verdict, Version: o.GetResourceVersion()}
		}
	}

	finish := func(ctx context.Context, k *rules.Scanned) {
		holders := refs.Holders{Reader: s.Hub}
		for x, o := range protected {
			node := x.Reason.Culprit
			x.Reason = deleting(o, holders.Protection(ctx, of, o))
			x.Reason.Culprit = node
		}

		k.Suspects, k.Verdicts, k.LacksStatus = suspects, others, objects > 0 && withStatus == 0
	}

	return rules.Pass{Take: take, Finish: finish}
}

func linksOf(o *unstructured.Unstructured, message string, served []cluster.Resource) rules.Links {
	var links rules.Links
	if !refs.OnlyMerges(o) { // whether it is to blame depends on whether the Secret exists, which package supply reads
		links.Product = refs.ProductOf(o)
	}

	if owners := o.GetOwnerReferences(); len(owners) > 0 {
		links.Owner = kinds.NameIn(o.GetNamespace(), owners[0].APIVersion, owners[0].Kind, owners[0].Name)
	}
	for _, link := range refs.LinksOf(o, served) {
		links.Needs = append(links.Needs, link.To)
	}

	for _, name := range refs.NamedIn(message, o, served) {
		if name != links.Owner {
			links.Needs = append(links.Needs, name)
		}
	}

	// The health of an Argo CD Application is that of its worst resource.
	if watchers.TextAt(o.Object, "status", "health", "status") == "Degraded" {
		for _, r := range watchers.ObjectsAt(o.Object, "status", "resources") {
			links.Needs = append(links.Needs, kinds.ObjectName{
				Group: watchers.TextAt(r, "group"), Kind: watchers.TextAt(r, "kind"), Namespace: watchers.TextAt(r, "namespace"), Name: watchers.TextAt(r, "name"),
			})
		}
	}

	return links
}

// Suspicion judges an object of a kind that is not watched. It returns a suspect, or else the verdict.
func Suspicion(o *unstructured.Unstructured, of kinds.Resource) (*rules.Suspect, finding.Verdict) {
	s := &rules.Suspect{Meta: kinds.MetaFrom(o), Of: of, Severity: finding.Critical, Grace: rules.Patience, Meanwhile: finding.Is(finding.Progressing, "")}
	if o.GetDeletionTimestamp() != nil {
		s.Severity, s.Grace, s.Meanwhile.Cause = finding.Info, 2*rules.Patience, "terminating"
		s.Reason = deleting(o, refs.Protection(o))
		s.Finalizers = o.GetFinalizers()
		if said := watchers.TextAt(o.Object, "status", "detachError", "message"); said != "" { // deleting an attachment is what detaches it
			s.Severity, s.Reason.Short, s.Reason.Why = finding.Critical, "", "Failed to detach the volume: "+said
		}
		if node := cmp.Or(watchers.TextAt(o.Object, "status", "nodeName"), watchers.TextAt(o.Object, "status", "nodeRef", "name")); node != "" && isMachine(of) {
			s.Grace, s.Reason.Culprit = rules.DrainPatience, rules.NodeNamed(node)
		}
		s.PartOf = []kinds.ObjectName{{Kind: "Namespace", Name: s.Namespace}}
		return s, finding.Verdict{}
	}
	r := status.Read(o, of.GVR.GroupResource())
	switch why := unbound(o, of); {
	case why != nil:
		s.Reason = *why
	case r.Health.IsFault():
		s.Reason, s.Severity = rules.Reason{Cause: r.Cause, Why: r.Why, Since: r.Since}, r.Severity
		s.PartOf = []kinds.ObjectName{of.NameOf(s)} // see [Verdicts.All]
		if !r.Until.IsZero() {
			s.Grace, s.Until, s.Meanwhile = 0, r.Until, r.After // what has ended will not get better
		}
	case r.Then.Why != "":
		s.Reason, s.Severity, s.Meanwhile = rules.Reason{Cause: r.Then.Cause, Why: r.Then.Why, Since: r.Then.Since}, r.Then.Severity, r.Verdict
	default:
		return nil, r.Verdict
	}
	if r.Silent && s.Reason.Silent == "" {
		s.Reason.Silent = "The controller"
	}
	s.Reason.Since = cmp.Or(s.Reason.Since, s.Created)
	if name := watchers.TextAt(o.Object, "spec", "service", "name"); of.Kind == "APIService" && name != "" {
		s.Reason.Culprit = refs.Service(watchers.TextAt(o.Object, "spec", "service", "namespace"), name)
	}
	if owner := metav1.GetControllerOf(o); owner != nil && of.Kind == "HorizontalPodAutoscaler" { // KEDA serves its metrics
		s.Links.Needs = []kinds.ObjectName{kinds.NameIn(s.Namespace, owner.APIVersion, owner.Kind, owner.Name)}
	}
	if to, ok := refs.ScaleTarget(o); ok {
		s.Affects = []kinds.ObjectName{to}
	}
	return s, finding.Verdict{}
}

// isMachine is true of the resources of Karpenter and Cluster API whose deletion drains a node.
func isMachine(of kinds.Resource) bool { return of.Kind == "NodeClaim" || of.Kind == "Machine" }

// OwnVerdict judges an object by what it says about itself.
func OwnVerdict(o *unstructured.Unstructured, of kinds.Resource, now time.Time) finding.Verdict {
	s, verdict := Suspicion(o, of)
	if s == nil {
		return verdict
	}

	if why := s.ReasonAt(nil, coverage.NotServed, now); why != nil {
		return why.Verdict(s.Severity)
	}
	return s.Early()
}

// deleting says why an object that is being deleted is still there. protection is that of [refs.Holders].
func deleting(o *unstructured.Unstructured, protection string) rules.Reason {
	why := cmp.Or(protection, "Deletion is blocked by finalizers: "+strings.Join(o.GetFinalizers(), ", ")+".")
	short := "deletion blocked by " + strings.Join(o.GetFinalizers(), ", ")
	return rules.Reason{Cause: rules.StuckDeletion, Short: short, Since: o.GetDeletionTimestamp().Time, Why: why, Protected: protection != ""}
}

// unbound says why a claim has no volume. It returns nil if it has one.
func unbound(o *unstructured.Unstructured, of kinds.Resource) *rules.Reason {
	phase := watchers.TextAt(o.Object, "status", "phase")
	class := cmp.Or(watchers.TextAt(o.Object, "metadata", "annotations", corev1.BetaStorageClassAnnotation), watchers.TextAt(o.Object, "spec", "storageClassName"))
	named := watchers.TextAt(o.Object, "spec", "volumeName")
	switch {
	case of.GVR.GroupResource() != rules.Claims:
	case phase == "Lost":
		return &rules.Reason{Cause: rules.Volume, Why: "The bound PersistentVolume no longer exists. The data is lost unless there is a backup."}
	case phase == "Pending" && named != "":
		return rules.LacksVolume("PVC "+o.GetName(), ": waiting for PersistentVolume "+named+" (spec.volumeName).")
	case phase == "Pending" && class == "":
		return rules.LacksVolume("PVC "+o.GetName(), ": storageClassName is empty, and no PersistentVolume matches.")
	case phase == "Pending":
		r := rules.LacksVolume("The PVC", " yet.")
		r.Short = "PVC not provisioned (StorageClass " + class + ")"
		r.Silent = "The provisioner for StorageClass " + class
		if by := o.GetAnnotations()[rules.ProvisionerAnnotation]; by != "" {
			r.Silent, r.Next = "Provisioner "+by, "Check that the provisioner is installed and running."
		}
		return r
	}
	return nil
}
