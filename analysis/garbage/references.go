package garbage

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/kube/platform"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// config is an object that is there for others: a ConfigMap, a Secret or a PersistentVolumeClaim.
type config struct {
	*Finding
	known time.Time // since when; only objects that were read later can be known to refer to it
}

// maxTexts is how many texts a reader remembers. The pods of a workload follow each other, so that few are enough.
const maxTexts = 256

var configKinds = []string{"configmaps", "secrets", "persistentvolumeclaims"}

// words is a set of names.
type words = sets.Set[string]

// nameSets is a union that is not copied for each of the many kinds. Only the kinds of configuration add a set.
type nameSets []words

func (all *nameSets) add(names words) {
	if len(names) > 0 {
		*all = append(*all, names)
	}
}

func (all nameSets) Has(name string) bool {
	return slices.ContainsFunc(all, func(names words) bool { return names.Has(name) })
}

// references are the names of objects to which something refers. Without a kind, it may be any; without a namespace, in any.
type references map[kinds.ObjectName]struct{}

// wellKnownNames are built into the add-ons that read them.
var wellKnownNames = []string{
	"istio-ca-secret", "cacerts",
	"velero-repo-credentials", "velero-restic-credentials", // the key of all file system backups
	"longhorn-default-setting", "longhorn-default-resource", "longhorn-storageclass",
}

// hasReader reports whether something is known to read an object although nothing refers to it.
func hasReader(kind string, o metav1.Object) bool {
	if kind == "persistentvolumeclaims" {
		return false
	}
	if platform.IsSystemNamespace(o.GetNamespace()) {
		return true
	}
	labels, annotations := o.GetLabels(), o.GetAnnotations() // an unstructured object copies them
	for _, key := range []string{
		"kubernetes.io/service-account.name", "control-plane.alpha.kubernetes.io/leader", // tokens and locks
		"sealedsecrets.bitnami.com/sealed-secrets-key",                                               // without it, no sealed Secret can be read
		"argocd.argoproj.io/secret-type", "grafana_dashboard", "grafana_datasource", "grafana_alert", // programs find them by these labels
		"istio.io/rev", "istio.io/config", "istio/multiCluster",
		"reflector.v1.k8s.emberstack.com/reflection-allowed", "replicator.v1.mittwald.de/replication-allowed", // they are copied to other namespaces
		"replicator.v1.mittwald.de/replicate-to", "replicator.v1.mittwald.de/replicate-to-matching", "kubed.appscode.com/sync",
		"addonmanager.kubernetes.io/mode", "kots.io/kotsadm", "velero.io/plugin-config",
	} {
		if _, is := labels[key]; is {
			return true
		}
		if _, is := annotations[key]; is {
			return true
		}
	}
	return labels["owner"] == "helm" || refs.IsPublished(o.GetName()) ||
		slices.Contains(wellKnownNames, o.GetName()) || labels["app.kubernetes.io/part-of"] == "argocd"
}

// ofWorkloads are kinds that name workloads and their labels, but no configuration. Objects of any other kind may refer to it.
var ofWorkloads = []string{"services", "networkpolicies.networking.k8s.io", "poddisruptionbudgets.policy", "horizontalpodautoscalers.autoscaling", "resourcequotas",
	"limitranges", "nodes", "namespaces", "customresourcedefinitions.apiextensions.k8s.io", "apiservices.apiregistration.k8s.io"}

// mayNameConfig reports whether a kind that [refs.Refers] does not know has fields for the names of configuration.
func mayNameConfig(r cluster.Resource) bool {
	if scheme.Scheme.IsGroupRegistered(r.Group) {
		return slices.Contains([]string{"persistentvolumes", "storageclasses", "podtemplates", "replicationcontrollers"}, r.Name)
	}

	return !slices.Contains(ofWorkloads, r.FullName())
}

// inventories are fields of a status in which GitOps tools list all that they have applied, whether it is used or not.
var inventories = []string{"resources", "inventory", "operationState", "history", "conditions"}

// refersTo keeps to which configuration an object refers.
func (r *reader) refersTo(o watchers.Object) {
	for _, u := range refs.Of(o) {
		if u.Numbered {
			r.refs[kinds.ObjectName{Kind: "StatefulSet", Namespace: o.GetNamespace(), Name: u.Name}] = struct{}{}
		} else if r.names.Has(u.Name) {
			r.refs[kinds.ObjectName{Kind: u.Kind, Namespace: o.GetNamespace(), Name: u.Name}] = struct{}{}
		}
	}
	found := words{}
	for key, text := range o.GetAnnotations() { // some of ingresses refer to configuration; these contain the object itself, or the name of its release
		if !strings.HasPrefix(key, "kubectl.kubernetes.io/") && !strings.HasPrefix(key, "meta.helm.sh/") {
			r.inText(text, found)
			r.implied(o.GetNamespace(), key, text, false)
		}
	}
	if spec := refs.PodSpec(o); spec != nil {
		r.mentions(o, r.inCommands(spec))
	} else if u, ok := o.(*unstructured.Unstructured); ok {
		for field, value := range u.Object {
			if !slices.Contains(ofWorkloads, r.kind) && !slices.Contains([]string{"metadata", "kind", "apiVersion", "status"}, field) {
				r.in(value, found)
				r.implied(o.GetNamespace(), field, value, false)
			}
		}
		status, _ := u.Object["status"].(map[string]any)
		for field, value := range status { // where controllers name what they have made for others
			if !slices.Contains(inventories, field) && !scheme.Scheme.IsGroupRegistered(r.of.GVR.Group) {
				r.in(value, found)
			}
		}
	}
	r.mentions(o, found)
}

// mentions keeps the names of configuration that occur in texts. They may also mean something else, which then hides a finding. An object in
// another namespace is only meant if that is named, too.
func (r *reader) mentions(o metav1.Object, found words) {
	for n := range found {
		r.refs[kinds.ObjectName{Namespace: o.GetNamespace(), Name: n}] = struct{}{}
		for space := range found {
			r.refs[kinds.ObjectName{Namespace: space, Name: n}] = struct{}{}
		}
	}
}

// inCommands returns the names that occur in the commands and variables of a pod.
func (r *reader) inCommands(spec *corev1.PodSpec) words {
	found := words{}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, arg := range slices.Concat(c.Command, c.Args) {
			r.inText(arg, found)
		}
		for _, e := range c.Env {
			r.inText(e.Value, found)
		}
	}
	return found
}

// inText adds the names that occur in a text to found. The pods of a workload have the same texts, so each is split only once.
func (r *reader) inText(text string, found words) {
	names, known := r.texts[text]
	if !known {
		for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-' || c == '.') }) {
			if r.names.Has(word) {
				names = append(names, strings.Clone(word))
			}
		}
		if len(r.texts) == maxTexts {
			clear(r.texts)
		}
		r.texts[text] = names
	}
	found.Insert(names...)
}

// in does the same for all texts in a value.
func (r *reader) in(v any, found words) {
	switch v := v.(type) {
	case string:
		r.inText(v, found)
	case []any:
		for _, item := range v {
			r.in(item, found)
		}
	case map[string]any:
		for _, item := range v {
			r.in(item, found)
		}
	}
}

// include reports whether one of the references means an object.
func (refs references) include(c kinds.ObjectName) bool {
	for _, r := range []kinds.ObjectName{c, {Namespace: c.Namespace, Name: c.Name}, {Name: c.Name}} {
		if _, ok := refs[r]; ok {
			return true
		}
	}
	if i := strings.LastIndexByte(c.Name, '-'); i > 0 && c.Kind == "PersistentVolumeClaim" { // a StatefulSet takes it again when it grows
		_, ok := refs[kinds.ObjectName{Kind: "StatefulSet", Namespace: c.Namespace, Name: c.Name[:i]}]
		return ok
	}
	return false
}

// unused returns the configuration to which nothing refers.
func unused(read readings, within string) (all []*Finding) {
	named, oldest, looked, narrow := references{}, time.Now(), 0, false
	var missed []string
	for kind, r := range read {
		maps.Copy(named, r.Found.activeRefs)
		maps.Copy(named, r.Found.endedRefs)

		switch level := coverage.LevelOf(r.Err); {
		case slices.Contains(configKinds, kind) && r.At.IsZero() && level == coverage.Failed:
			return nil // they may name a candidate, or be owned by one
		case r.At.IsZero() && (kind == "configmaps" || slices.Contains(configKinds, kind) && level == coverage.Forbidden):
			missed = append(missed, kind)
			continue
		case slices.Contains(configKinds, kind):
			continue
		case r.At.IsZero() && refs.Refers(schema.GroupKind{Group: r.Resource.Group, Kind: r.Resource.Kind}):
			return nil // most references are there
		case r.At.IsZero() && (level == coverage.Failed || level == coverage.NotCollected) && mayNameConfig(r.Resource):
			return nil
		case r.At.IsZero():
			missed = append(missed, kind)
			continue
		}
		looked, narrow = looked+1, narrow || r.Found.narrow
		if r.At.Before(oldest) {
			oldest = r.At
		}
	}
	where := ""
	if narrow {
		where = " in " + within
	}
	where = fmt.Sprintf("Checked %s%s, including custom resources", figure.Plural(looked, "kind"), where)
	nothing := "No object"
	if len(missed) > 0 || narrow {
		nothing = "No readable object"
	}
	if slices.Sort(missed); len(missed) > 0 {
		where += ", but could not list " + figure.Some(missed, 3)
	}
	for _, kind := range configKinds {
		for _, c := range read[kind].Found.config {
			if !c.known.After(oldest) && !named.include(c.Of.NameOf(c)) {
				x := *c.Finding
				x.Why = nothing + " references it, but an application may still read it by name. " + where + "."
				if kind == "persistentvolumeclaims" {
					x.Why = nothing + " references or mounts this PVC, but its data may still be needed. " + where + "."
				}
				all = append(all, &x)
			}
		}
	}
	return all
}
