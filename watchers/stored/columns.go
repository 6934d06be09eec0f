package stored

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/watchers"
)

// column is a column of a built-in resource. Its name and its cells are those of the API server, with which a test compares them.
type column struct {
	name, kind string
	priority   int32 // 1: only in the wide layout
	text       text
}

type (
	object = *unstructured.Unstructured
	text   func(object) string
)

func word(name string, t text) column   { return column{name, "string", 0, t} }
func number(name string, t text) column { return column{name, "integer", 0, t} }
func wide(name string, t text) column   { return column{name, "string", 1, t} }

var bindingColumns = []column{word("Role", joined("/", at("roleRef.kind"), at("roleRef.name"))),
	wide("Users", subjects("User")), wide("Groups", subjects("Group")), wide("ServiceAccounts", subjects("ServiceAccount"))}

// builtInColumns has the most common resources without typed rows.
var builtInColumns = map[string][]column{
	"configmaps": {number("Data", count("data", "binaryData"))},
	"secrets":    {word("Type", at("type")), number("Data", count("data"))},
	"endpoints":  {word("Endpoints", endpoints)},
	"persistentvolumeclaims": {word("Status", phase), word("Volume", at("spec.volumeName")), word("Capacity", at("status.capacity.storage")),
		word("Access Modes", accessModes("status")), word("StorageClass", at("spec.storageClassName")), wide("VolumeMode", or(at("spec.volumeMode"), "<unset>"))},
	"persistentvolumes": {word("Capacity", at("spec.capacity.storage")), word("Access Modes", accessModes("spec")), word("Reclaim Policy", at("spec.persistentVolumeReclaimPolicy")),
		word("Status", phase), word("Claim", joined("/", at("spec.claimRef.namespace"), at("spec.claimRef.name"))), word("StorageClass", at("spec.storageClassName"))},
	"resourcequotas":           {word("Request", quota(false)), word("Limit", quota(true))},
	"replicationcontrollers":   {number("Desired", at("spec.replicas")), number("Current", or(at("status.replicas"), "0")), number("Ready", or(at("status.readyReplicas"), "0"))},
	"controllerrevisions.apps": {word("Controller", or(controller, "<none>")), number("Revision", at("revision"))},
	"horizontalpodautoscalers.autoscaling": {word("Reference", joined("/", at("spec.scaleTargetRef.kind"), at("spec.scaleTargetRef.name"))),
		word("MinPods", or(at("spec.minReplicas"), "<unset>")), number("MaxPods", at("spec.maxReplicas")), number("Replicas", or(at("status.currentReplicas"), "0"))},
	"poddisruptionbudgets.policy": {word("Min Available", or(at("spec.minAvailable"), "N/A")), word("Max Unavailable", or(at("spec.maxUnavailable"), "N/A")),
		number("Allowed Disruptions", or(at("status.disruptionsAllowed"), "0"))},
	"leases.coordination.k8s.io":                                   {word("Holder", at("spec.holderIdentity"))},
	"networkpolicies.networking.k8s.io":                            {word("Pod-Selector", podSelector)},
	"ingressclasses.networking.k8s.io":                             {word("Controller", at("spec.controller"))},
	"rolebindings.rbac.authorization.k8s.io":                       bindingColumns,
	"clusterrolebindings.rbac.authorization.k8s.io":                bindingColumns,
	"priorityclasses.scheduling.k8s.io":                            {number("Value", at("value")), word("PreemptionPolicy", at("preemptionPolicy"))},
	"storageclasses.storage.k8s.io":                                {word("Provisioner", at("provisioner")), word("ReclaimPolicy", at("reclaimPolicy")), word("VolumeBindingMode", at("volumeBindingMode"))},
	"volumeattachments.storage.k8s.io":                             {word("Attacher", at("spec.attacher")), word("PV", at("spec.source.persistentVolumeName")), word("Node", at("spec.nodeName"))},
	"certificatesigningrequests.certificates.k8s.io":               {word("SignerName", at("spec.signerName")), word("Requestor", at("spec.username")), word("Condition", or(approval, "Pending"))},
	"apiservices.apiregistration.k8s.io":                           {word("Service", or(joined("/", at("spec.service.namespace"), at("spec.service.name")), "Local")), word("Available", or(available, "Unknown"))},
	"mutatingwebhookconfigurations.admissionregistration.k8s.io":   {number("Webhooks", count("webhooks"))},
	"validatingwebhookconfigurations.admissionregistration.k8s.io": {number("Webhooks", count("webhooks"))},
}

// at is the value of a field, or "".
func at(path string) text {
	return func(o object) string {
		if v, _, _ := unstructured.NestedFieldNoCopy(o.Object, strings.Split(path, ".")...); v != nil {
			return fmt.Sprint(v)
		}
		return ""
	}
}

func or(t text, otherwise string) text {
	return func(o object) string { return cmp.Or(t(o), otherwise) }
}

func joined(by string, a, b text) text {
	return func(o object) string { return strings.Trim(a(o)+by+b(o), by) }
}

// count is how many entries some maps or lists of objects have together.
func count(fields ...string) text {
	return func(o object) string {
		n := 0
		for _, f := range fields {
			entries, _, _ := unstructured.NestedStringMap(o.Object, f)
			n += len(entries) + len(watchers.ObjectsAt(o.Object, f))
		}
		return strconv.Itoa(n)
	}
}

func phase(o object) string {
	if o.GetDeletionTimestamp() != nil {
		return "Terminating"
	}
	return at("status.phase")(o)
}

func accessModes(in string) text {
	return func(o object) string {
		has, _, _ := unstructured.NestedStringSlice(o.Object, in, "accessModes")
		var short []string
		for _, m := range [][2]string{{"ReadWriteOnce", "RWO"}, {"ReadOnlyMany", "ROX"}, {"ReadWriteMany", "RWX"}, {"ReadWriteOncePod", "RWOP"}} {
			if slices.Contains(has, m[0]) {
				short = append(short, m[1])
			}
		}
		return strings.Join(short, ",")
	}
}

func subjects(kind string) text {
	return func(o object) string {
		var names []string
		for _, s := range watchers.ObjectsAt(o.Object, "subjects") {
			if name := watchers.TextAt(s, "name"); watchers.TextAt(s, "kind") == kind {
				if kind == "ServiceAccount" {
					name = watchers.TextAt(s, "namespace") + "/" + name
				}
				names = append(names, name)
			}
		}
		return strings.Join(names, ", ")
	}
}

// endpoints are the first three ready ones.
func endpoints(o object) string {
	const most = 3
	subsets := watchers.ObjectsAt(o.Object, "subsets")
	if len(subsets) == 0 {
		return "<none>"
	}

	var all []string
	for _, subset := range subsets {
		ports := watchers.ObjectsAt(subset, "ports")
		if len(ports) == 0 { // a headless Service needs none
			for _, address := range watchers.ObjectsAt(subset, "addresses") {
				all = append(all, watchers.TextAt(address, "ip"))
			}
		}
		for _, port := range ports {
			for _, address := range watchers.ObjectsAt(subset, "addresses") {
				all = append(all, net.JoinHostPort(watchers.TextAt(address, "ip"), fmt.Sprint(port["port"])))
			}
		}
	}
	if len(all) > most {
		return fmt.Sprintf("%s + %d more...", strings.Join(all[:most], ","), len(all)-most)
	}
	return strings.Join(all, ",")
}

func quota(limits bool) text {
	return func(o object) string {
		hard, _, _ := unstructured.NestedStringMap(o.Object, "status", "hard")
		var all []string
		for _, name := range slices.Sorted(maps.Keys(hard)) {
			if strings.HasPrefix(name, "limits.") == limits {
				all = append(all, fmt.Sprintf("%s: %s/%s", name, cmp.Or(watchers.TextAt(o.Object, "status", "used", name), "0"), hard[name]))
			}
		}
		return strings.Join(all, ", ")
	}
}

func controller(o object) string {
	owner := metav1.GetControllerOf(o)
	if owner == nil {
		return ""
	}
	group, _, _ := strings.Cut(owner.APIVersion, "/")
	return strings.ToLower(owner.Kind) + "." + group + "/" + owner.Name
}

func podSelector(o object) string {
	var s metav1.LabelSelector
	fields, _, _ := unstructured.NestedMap(o.Object, "spec", "podSelector")
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &s) // it was decoded from that type
	return metav1.FormatLabelSelector(&s)
}

func approval(o object) string {
	var all []string
	for _, c := range watchers.ObjectsAt(o.Object, "status", "conditions") {
		all = append(all, watchers.TextAt(c, "type"))
	}
	if at("status.certificate")(o) != "" {
		all = append(all, "Issued")
	}
	return strings.Join(all, ",")
}

func available(o object) string {
	for _, c := range watchers.ObjectsAt(o.Object, "status", "conditions") {
		switch status := watchers.TextAt(c, "status"); {
		case watchers.TextAt(c, "type") != "Available":
		case status == "True":
			return status
		default:
			return status + " (" + watchers.TextAt(c, "reason") + ")"
		}
	}
	return ""
}
