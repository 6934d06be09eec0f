package dump

import (
	"cmp"
	"regexp"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Format is the tool that has written a dump.
type Format string

// The formats.
const (
	Plain        Format = "kubectl get or API responses"
	ClusterInfo  Format = "kubectl cluster-info dump"
	Troubleshoot Format = "troubleshoot.sh support bundle"
	MustGather   Format = "OpenShift must-gather"
	Sonobuoy     Format = "Sonobuoy results"
	Velero       Format = "Velero backup"
	Rancher      Format = "Rancher, Longhorn or Harvester support bundle"
	Insights     Format = "OpenShift Insights archive"
	Cilium       Format = "Cilium sysdump"
	Istio        Format = "Istio bug report"
	Fathom       Format = "fathom dump"
)

// role is what a file holds.
type role uint8

const (
	someObjects role = iota // nothing says that they are all of their kind
	wholeList               // all of a kind in the path's namespace, or in the cluster
	partOfList              // the same, together with the files beside it
	clusterList             // all of a kind in all namespaces
	kubectlList             // a list without a selector, whose items show its scope
	containerLog
	podLog // it only counts if the dump's pods show whose it is; see assignLogs
	kubeletFile
	ignored
)

// layout says what the files at some paths hold. Its pattern matches the end of a path, and names parts of a [place].
type layout struct {
	pattern    string
	format     Format // set if such a path proves the format
	role       role
	omitsEmpty bool                                // the kind was listed in all collected namespaces, but only those with objects have a file
	twoLogs    bool                                // the previous log may follow the current one
	joinsNames bool                                // <pod> is POD-CONTAINER
	endpoint   string                              // of a kubeletFile
	record     func(r *records, data []byte) error // reads a file about the dump itself
}

// layouts are tried in order. <name> stands for one path segment, or a part of it.
var layouts = []layout{
	{pattern: `(__MACOSX/.*|\._[^/]*|\.git/.*)`, role: ignored},

	{pattern: IndexFile, format: Fathom, record: (*records).readIndex},
	{pattern: RootDir + `/objects/<resource>/\d+\.json`, format: Fathom},
	{pattern: RootDir + `/logs/<namespace>/<pod>/<container>(?P<previous>\.previous)?\.log`, role: containerLog},
	{pattern: RootDir + `/kubelets/<node>/configz\.json`, role: kubeletFile, endpoint: "configz"},

	{pattern: `cluster-resources/custom-resources/custom-resources-errors\.json`, record: (*records).readCustomResourceErrors},
	{pattern: `cluster-resources/(auth-cani-list/.*|image-pull-secrets/.*|groups\.json|(custom-resources/)?[^/]*-errors\.json|.*logs-errors\.log)`, role: ignored},
	{pattern: `cluster-resources/resources\.json`, format: Troubleshoot, record: (*records).readDiscovery},
	{pattern: `cluster-resources/pods/logs/<namespace>/<pod>/<container>(?P<previous>-previous)?\.log`, role: containerLog},
	{pattern: `cluster-resources/custom-resources/<resource>(/<namespace>)?\.(json|yaml)`, format: Troubleshoot, role: wholeList, omitsEmpty: true},
	{pattern: `cluster-resources/<resource>(/<namespace>)?\.(json|yaml)`, format: Troubleshoot, role: wholeList},
	{pattern: `cluster-info/cluster_version\.json`, record: (*records).readServerVersion},
	{pattern: `node-metrics/<node>\.json`, role: kubeletFile, endpoint: "stats/summary"},

	{pattern: `resources/(cluster|ns/<namespace>)/<group>_v[^_/]+_<resource>\.json`, format: Sonobuoy, role: wholeList},
	{pattern: `podlogs/<namespace>/<pod>/logs/<container>\.txt`, role: containerLog},
	{pattern: `hosts/<node>/configz\.json`, role: kubeletFile, endpoint: "configz"},
	{pattern: `meta/query-time\.json`, format: Sonobuoy, record: (*records).readQueries},
	{pattern: `meta/config\.json`, record: (*records).readSonobuoyConfig},
	{pattern: `meta/run\.log`, record: (*records).readRunLog},
	{pattern: `serverversion\.json`, record: (*records).readServerVersion},
	{pattern: `plugins/[^/]+/(results/.*|sonobuoy_results\.yaml|definition\.json)`, role: ignored},

	// Velero repeats each object in a directory for each version. Of cluster-scoped kinds, it may have only what is used.
	{pattern: `resources/[^/]+/v\d[^/]*/(cluster|namespaces/[^/]+)/[^/]+\.json`, role: ignored},
	{pattern: `resources/pods/namespaces/[^/]+/[^/]+\.json`, format: Velero}, // it skips those that are terminating
	{pattern: `resources/<resource>/namespaces/<namespace>/[^/]+\.json`, format: Velero, role: partOfList},
	{pattern: `resources/<resource>/cluster/[^/]+\.json`, format: Velero},

	// Of other cluster-scoped kinds, such as RBAC, must-gather has only the objects that belong to an operator.
	{pattern: `cluster-scoped-resources/<group>/(?P<resource>nodes|persistentvolumes|storageclasses)/[^/]+\.yaml`, format: MustGather, role: partOfList},
	{pattern: `namespaces/<namespace>/(?P<resource>pods)/[^/]+/[^/]+\.yaml`, format: MustGather},
	{pattern: `(cluster-scoped-resources|namespaces/<namespace>)/` + groupDirectory + `/<resource>\.yaml`, format: MustGather, role: wholeList},
	{pattern: `(cluster-scoped-resources|namespaces/<namespace>)/` + groupDirectory + `/<resource>/[^/]+\.yaml`, format: MustGather},
	{pattern: `namespaces/<namespace>/pods/<pod>/<container>/[^/]+/logs/(current|(?P<previous>previous))(\.insecure)?\.log`, role: containerLog},
	{pattern: `timestamp`, record: (*records).readTimestamps},
	{pattern: `host_service_logs/.*\.log`, role: ignored},

	// Harvester's collector picks some Secrets and settings.
	{pattern: `yamls/(namespaced/[^/]+/v1/secrets|cluster/harvesterhci\.io/[^/]+/settings)\.yaml`, format: Rancher},
	{pattern: `yamls/(cluster|namespaced/<namespace>)/(<group>/)?v\d[^/]*/<resource>\.yaml`, format: Rancher, role: wholeList, omitsEmpty: true},
	{pattern: `supportbundle_[^/]+/metadata\.yaml`, record: (*records).readRancherMetadata},
	{pattern: `supportbundle_[^/]+/nodes/.*`, role: ignored},
	{pattern: `bundleGenerationError\.log`, record: (*records).readRancherErrors},

	// See insightsKinds too. Only the first sort of log is never filtered, so it wins.
	{pattern: `insights-operator/gathers\.json`, format: Insights, role: ignored},
	{pattern: `config/clusteroperator/[^/]+\.json`, format: Insights},
	{pattern: `config/pod/<namespace>/logs/<pod>/<container>_(current|(?P<previous>previous))\.log`, role: containerLog},
	{pattern: `config/pod/<namespace>/logs/<pod>/(errors|messages)\.log`, role: podLog},
	{pattern: `namespaces/<namespace>/pods/<pod>/containers/<container>/logs(?P<previous>-previous)?/last-\d+-lines\.log`, role: podLog},
	{pattern: `namespaces/<namespace>/pods/<pod>/<container>/(current|(?P<previous>previous))\.log`, role: podLog},

	// People put times in file names too, so these prove no format; see isSysdumpList.
	{pattern: `k8s-(?P<resource>pods|services|endpoints|endpointslices|events|leases|namespaces|networkpolicies|nodes)` + sysdumpTime + `\.yaml`, role: clusterList},
	{pattern: `k8s-version` + sysdumpTime + `\.txt`, record: (*records).readPrintedVersion},
	{pattern: `logs-<pod>` + sysdumpTime + `(?P<previous>-prev)?\.log`, role: podLog, joinsNames: true},
	{pattern: `(cilium\w+|gatewayapi-\w+|ingressclasses)` + sysdumpTime + `\.yaml`, role: kubectlList},
	{pattern: `((cilium-bugtool|cilium-helm|hubble-flows)-[^/]+|(k8s|cilium|clustermesh)[^/]*-metrics)` + sysdumpTime + `.*`, role: ignored},

	{pattern: `cluster/k8s-(cluster-)?resources`, format: Istio, role: kubectlList},
	{pattern: `cluster/(crs|nodes|pods|secrets)`, role: kubectlList},
	{pattern: `cluster/kubectl-version`, record: (*records).readPrintedVersion},
	{pattern: `proxies/<namespace>/<pod>/(?P<container>istio-proxy)\.log`, role: containerLog, twoLogs: true},
	{pattern: `istio/<namespace>/<pod>/(?P<container>discovery)\.log`, role: containerLog, twoLogs: true},
	{pattern: `operator/<namespace>/<pod>/operator\.log`, role: podLog, twoLogs: true},
	{pattern: `cni/<pod>/cni\.log`, role: podLog, twoLogs: true},

	// Rancher's, and last because it is the least specific.
	{pattern: `logs/<namespace>/<pod>/<container>\.log(?P<previous>\.1)?`, role: podLog},
}

const sysdumpTime = `-\d{8}-\d{6}`

// isSysdumpList tells Cilium's lists, such as a PodList, from kubectl's, whose kind is List.
func isSysdumpList(l *list) bool { return l.place.role == clusterList && l.itemKind() != "" }

const groupDirectory = `(?P<group>core|apps|batch|policy|autoscaling|[^/]+\.[^/]+)`

// directoryNames are troubleshoot.sh's own names for resources. In others, it only adds dashes.
var directoryNames = map[string]string{"pvcs": "persistentvolumeclaims", "pvs": "persistentvolumes"}

// place is what a path says about its file.
type place struct {
	*layout
	resource       string // see catalog.byName
	namespace      string
	pod, container string
	node           string
	previous       bool
	kind           schema.GroupVersionKind // if the path names that instead of a resource
}

func (p place) logName() LogName { return LogName{p.namespace, p.pod, p.container, p.previous} }

var (
	anywhere    = &layout{}
	placeholder = regexp.MustCompile(`(^|[^P])<(\w+)>`)
)

var compiledLayouts = sync.OnceValue(func() []*regexp.Regexp {
	compiled := make([]*regexp.Regexp, len(layouts))
	for i, l := range layouts {
		compiled[i] = regexp.MustCompile(`/` + placeholder.ReplaceAllString(l.pattern, `$1(?P<$2>[^/]+?)`) + `$`)
	}

	return compiled
})

func locate(path string) place {
	path = "/" + path

	for i, pattern := range compiledLayouts() {
		match := pattern.FindStringSubmatch(path)
		if match == nil {
			continue
		}

		part := func(name string) string {
			if at := pattern.SubexpIndex(name); at >= 0 {
				return match[at]
			}
			return ""
		}

		return place{
			layout:    &layouts[i],
			resource:  resourceName(part("resource"), part("group")),
			namespace: part("namespace"),
			pod:       part("pod"),
			container: part("container"),
			node:      part("node"),
			previous:  part("previous") != "",
		}
	}

	return place{layout: anywhere}
}

func resourceName(name, group string) string {
	switch {
	case group != "" && group != "core":
		return name + "." + group
	case strings.Contains(name, "."):
		return name
	default:
		return cmp.Or(directoryNames[name], strings.ReplaceAll(name, "-", ""))
	}
}
