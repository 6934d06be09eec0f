package actions

import (
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
)

// shortNames are those of the built-in resources. Rules are read before any API server is asked.
var shortNames = map[string]string{
	"configmaps": "cm", "endpoints": "ep", "events": "ev", "limitranges": "limits", "namespaces": "ns", "nodes": "no", "pods": "po",
	"persistentvolumeclaims": "pvc", "persistentvolumes": "pv", "replicationcontrollers": "rc", "resourcequotas": "quota",
	"serviceaccounts": "sa", "services": "svc", "daemonsets": "ds", "deployments": "deploy dp", "replicasets": "rs", "statefulsets": "sts",
	"horizontalpodautoscalers": "hpa", "cronjobs": "cj", "certificatesigningrequests": "csr", "ingresses": "ing", "networkpolicies": "netpol",
	"poddisruptionbudgets": "pdb", "priorityclasses": "pc", "storageclasses": "sc",
}

// BuiltInResource looks up a name of a built-in resource without asking a cluster.
func BuiltInResource(name string) (cluster.Resource, bool) { return builtIn().Lookup(name) }

// builtIn returns the resources that every cluster has, in all of their versions.
var builtIn = sync.OnceValue(func() *cluster.Resources {
	all := []cluster.Resource{
		{Name: "customresourcedefinitions", Kind: "CustomResourceDefinition", Group: "apiextensions.k8s.io", Version: "v1", ShortNames: []string{"crd", "crds"}},
		{Name: "apiservices", Kind: "APIService", Group: "apiregistration.k8s.io", Version: "v1"},
	}
	for gvk := range scheme.Scheme.AllKnownTypes() {
		if scheme.Scheme.Recognizes(gvk.GroupVersion().WithKind(gvk.Kind + "List")) {
			plural, _ := meta.UnsafeGuessKindToResource(gvk)
			all = append(all, cluster.Resource{Name: plural.Resource, Kind: gvk.Kind, Group: gvk.Group, Version: gvk.Version, ShortNames: strings.Fields(shortNames[plural.Resource])})
		}
	}
	slices.SortFunc(all, func(a, b cluster.Resource) int { return strings.Compare(a.FullName(), b.FullName()) })
	return &cluster.Resources{List: all}
})

// families are the first parts of the names of actions that stand for other resources.
var families = map[string][]string{
	"workloads":   {"deployments", "statefulsets", "daemonsets", "replicasets", "jobs", "cronjobs"},
	"autoscalers": {"horizontalpodautoscalers", "scaledobjects"},
	"claims":      {"persistentvolumeclaims"},
}

// ownKinds are the names that mean something to fathom, and are no resource of an API server.
var ownKinds = []string{"etcd", "members", "keys", "helm", "files", "journal", "timeline", "undo", "plugin", "ports"}

// inNoNamespace are common resources that the deletion of a namespace leaves alone.
var inNoNamespace = []string{"nodes", "persistentvolumes", "customresourcedefinitions", "apiservices", "clusterroles", "clusterrolebindings",
	"storageclasses", "priorityclasses", "ingressclasses", "certificatesigningrequests", "validatingwebhookconfigurations", "mutatingwebhookconfigurations"}

// slipOf returns the built-in resource whose name differs from a word by one slip of the fingers, or "". In a short name,
// another letter makes another word: roles, rules.
func slipOf(word string) string {
	for _, r := range builtIn().List {
		for _, name := range []string{r.Name, strings.ToLower(r.Kind)} {
			i := 0
			for i < min(len(word), len(name)) && word[i] == name[i] {
				i++
			}
			a, b := word[i:], name[i:]
			swapped := len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] && a[2:] == b[2:]
			restA, restB := a[min(1, len(a)):], b[min(1, len(b)):]
			if i > 0 && (swapped || len(name) > 6 && (restA == b || a == restB || restA == restB)) {
				return r.Name
			}
		}
	}
	return ""
}
