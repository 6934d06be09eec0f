package kube

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// whoUndoes says who will undo or overwrite a change to an object, because it is made from a source elsewhere.
func whoUndoes(o metav1.Object) []string {
	l, a := o.GetLabels(), o.GetAnnotations()
	if owner := metav1.GetControllerOf(o); owner != nil {
		return []string{fmt.Sprintf("%s %s controls it and may undo this: change that instead.", owner.Kind, owner.Name)}
	}
	flux := func(kind string) string { return l[kind+".toolkit.fluxcd.io/name"] }
	argo, _, _ := strings.Cut(a["argocd.argoproj.io/tracking-id"], ":")
	argo = cmp.Or(l["argocd.argoproj.io/instance"], argo)
	switch {
	case flux("kustomize") != "":
		return []string{fmt.Sprintf("Flux manages it (Kustomization %s) and will undo this: change its source.", flux("kustomize"))}
	case flux("helm") != "":
		return []string{fmt.Sprintf("Flux manages it (HelmRelease %s) and may undo this: change its values.", flux("helm"))}
	case argo != "":
		return []string{fmt.Sprintf("Argo CD manages it (Application %s) and may undo this: change its source.", argo)}
	case a["meta.helm.sh/release-name"] != "" && slices.ContainsFunc(o.GetManagedFields(), appliedByHelm):
		return []string{fmt.Sprintf("It belongs to the Helm release %s: the next upgrade puts back what the chart sets, but fails on a changed field unless it is run with --force-conflicts.", a["meta.helm.sh/release-name"])}
	case l["app.kubernetes.io/managed-by"] == "Helm":
		return []string{fmt.Sprintf("It belongs to the Helm release %s: the next upgrade may overwrite this.", a["meta.helm.sh/release-name"])}
	}
	return nil
}

// appliedByHelm reports whether Helm 4 has applied fields on the server, where they conflict with the changes of others.
func appliedByHelm(f metav1.ManagedFieldsEntry) bool {
	return f.Manager == "helm" && f.Operation == metav1.ManagedFieldsOperationApply
}
