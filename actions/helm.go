package actions

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/figure"
)

// Helm is a change of a release that the user's own helm carries out. Rules for plugins apply to it too.
type Helm struct {
	Says     []string // what will happen
	Destroys bool     // data are lost that no revision has
	Argv     []string
	Run      func(context.Context) error
}

// RollBack returns the action that runs helm rollback.
func (h Helm) RollBack() Action { return h.action("rollback", "Roll back", "create") }

// Uninstall returns the action that runs helm uninstall. Rules for deleting apply to it.
func (h Helm) Uninstall() Action {
	a := h.action("uninstall", "Uninstall", "delete")
	a.Verb = "delete"
	return a
}

// action runs a command of helm. verb is what that does with the Secrets of the release; only the chart knows what else it needs.
func (h Helm) action(command, title, verb string) Action {
	a := Program(command, title, strings.Join(h.Argv, " "), "releases", verb == "delete" || h.Destroys, func(ctx context.Context) (string, error) {
		return "helm " + command + " has succeeded", h.Run(ctx)
	})
	runs := a.Preview
	a.ID = "helm." + command
	a.Permission = func(t Target) []Permission {
		return []Permission{{Verb: verb, Resource: "secrets", Namespace: t.Namespace}}
	}
	a.Preview = func(ctx context.Context, c *cluster.Cluster, t Target, input string) ([]string, error) {
		lines, err := runs(ctx, c, t, input)
		return slices.Concat(h.Says, lines), err
	}
	return a
}

// HelmLoss is what a change of a release destroys beyond the objects themselves.
type HelmLoss struct {
	Lines  []string // untrusted text
	Claims []Target // that go with the pods of its StatefulSets
}

// Delete adds what is lost with an object that Helm deletes.
func (l *HelmLoss) Delete(ctx context.Context, c *cluster.Cluster, t Target, live *unstructured.Unstructured) {
	var lines []string
	switch t.Resource + "." + t.Group {
	case "persistentvolumeclaims.", "persistentvolumes.":
		lines = storedData(ctx, c, t, live)
	case "namespaces.", "customresourcedefinitions.apiextensions.k8s.io":
		lines = contents(ctx, c, t, live)
	case "statefulsets.apps":
		l.claims(ctx, c, t, live, "whenDeleted", 0)
	}
	if len(lines) > 0 {
		l.Lines = append(l.Lines, t.String()+": "+strings.Join(lines, " "))
	}
}

// Apply adds what is lost if Helm makes a StatefulSet what a manifest says.
func (l *HelmLoss) Apply(ctx context.Context, c *cluster.Cluster, t Target, live, manifest *unstructured.Unstructured) {
	number := func(o *unstructured.Unstructured, otherwise int64, path ...string) int64 {
		v, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
		if n, err := strconv.ParseInt(fmt.Sprint(v), 10, 64); err == nil { // a manifest has floats
			return n
		}
		return otherwise
	}
	if want := number(manifest, 1, "spec", "replicas"); want < number(live, 1, "spec", "replicas") {
		l.claims(ctx, c, t, manifest, "whenScaled", number(manifest, 0, "spec", "ordinals", "start")+want)
	}
}

// claims adds the claims of a StatefulSet from an ordinal on, if its policy for that occasion deletes them.
func (l *HelmLoss) claims(ctx context.Context, c *cluster.Cluster, t Target, set *unstructured.Unstructured, when string, from int64) {
	policy, _, _ := unstructured.NestedString(set.Object, "spec", "persistentVolumeClaimRetentionPolicy", when)
	templates, _, _ := unstructured.NestedSlice(set.Object, "spec", "volumeClaimTemplates")
	if policy != "Delete" || len(templates) == 0 {
		return
	}
	all, err := c.Kube().Typed().CoreV1().PersistentVolumeClaims(t.Namespace).List(ctx, metav1.ListOptions{})
	claim := claimTarget(t.Namespace, "")
	if err != nil {
		l.Claims = append(l.Claims, claim)
		l.Lines = append(l.Lines, fmt.Sprintf("%s deletes volume claims with its pods, and their data may be lost. Which ones could not be read: %s", t, cluster.Explain(err)))
		return
	}
	var names []string
	for _, template := range templates {
		fields, _ := template.(map[string]any)
		name, _, _ := unstructured.NestedString(fields, "metadata", "name")
		for i := range all.Items {
			ordinal, ours := strings.CutPrefix(all.Items[i].Name, name+"-"+t.Name+"-")
			if n, err := strconv.ParseInt(ordinal, 10, 64); ours && err == nil && n >= from {
				claim.Name = all.Items[i].Name
				l.Claims, names = append(l.Claims, claim), append(names, claim.Name)
			}
		}
	}
	if len(names) > 0 {
		l.Lines = append(l.Lines, fmt.Sprintf("%s deletes %s with its pods, and the data unless the volume is retained: %s.", t, figure.Plural(len(names), "volume claim"), strings.Join(names, ", ")))
	}
}
