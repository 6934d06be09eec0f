//go:build scale

package scale

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"fathom/cmd/fathom/app"
	"fathom/views"
)

// source is where a row reads from.
type source string

const (
	fromAPI      source = "live"     // the API server alone, as kubectl has it
	fromNode     source = "etcd"     // the API server, etcd and the files of a control-plane node
	fromArchive  source = "archive"  // of fathom dump
	fromJSON     source = "json"     // one List
	fromYAML     source = "yaml"     // the same
	fromSnapshot source = "snapshot" // of etcd
	fromLogAPI   source = "log-api"  // a mock API server that has logs
	fromLogDump  source = "log-dump" // the same logs, as kubectl cluster-info dump writes them
	fromNothing  source = "local"
)

// use is one way to call a view or a command. [viewsRun.expand] has the variables that its words may contain.
type use struct {
	line    string   // as typed after "fathom print", or after "fathom" for a command
	sources []source // for a view, those that its Needs allow by default
	keys    string   // pressed once the line's view has loaded, to reach one that has no name or to start its work
	peer    string   // a command that does the same job on a live source
	exit    int      // the exit code, if it is not 0

	onlyPrinted, onlyOnScreen bool
}

func on(sources ...source) []source { return sources }

func kubectlGet(resource string) []use {
	return []use{{line: resource + " -A", peer: "kubectl get " + resource + " -A"}}
}

const (
	firstDeployment = "deployments team-0 app-0"
	firstRelease    = "helm team-0 app-0"
	oneWord         = "logs -l app=web -n default --tail=-1 -o raw --filter needle"
	threeWords      = "logs -l app=web -n default --tail=-1 -o raw --filter timeout|refused|needle"
)

// viewUses has the views for which "NAME -A" is not enough.
var viewUses = map[string][]use{
	"pods":            append(kubectlGet("pods"), use{line: "pods -A", sources: on(fromJSON, fromYAML, fromSnapshot), onlyPrinted: true}),
	"nodes":           kubectlGet("nodes"),
	"namespaces":      kubectlGet("namespaces"),
	"deployments":     kubectlGet("deployments"),
	"statefulsets":    kubectlGet("statefulsets"),
	"daemonsets":      kubectlGet("daemonsets"),
	"replicasets":     kubectlGet("replicasets"),
	"jobs":            kubectlGet("jobs"),
	"cronjobs":        kubectlGet("cronjobs"),
	"services":        kubectlGet("services"),
	"endpointslices":  kubectlGet("endpointslices"),
	"ingresses":       kubectlGet("ingresses"),
	"events":          kubectlGet("events"),
	"other resources": slices.Concat(kubectlGet("secrets"), kubectlGet("crd"), kubectlGet("widget0s")),

	"overview":  {{line: "overview -A", sources: on(fromNode, fromArchive)}},
	"dashboard": {{line: "dashboard -A", sources: on(fromNode, fromArchive), onlyOnScreen: true}},
	"faults":    {{line: "faults -A"}, {line: "faults -A", sources: on(fromJSON), onlyPrinted: true}},
	"audit":     {{line: "audit -A", onlyOnScreen: true}}, // the command prints it
	"capacity":  {{line: "capacity -A"}, {line: "capacity workloads -A", onlyPrinted: true}},
	"lose":      {{line: "lose zone-0"}},
	"find":      {{line: "find app-1"}},
	"xray":      {{line: "xray deploy -A"}},
	"diff":      {{line: "diff $ARCHIVE", sources: on(fromAPI), onlyOnScreen: true}}, // the command prints it
	"deleted":   {{line: "deleted -A", sources: on(fromNode)}},
	"timeline":  {{line: "timeline -A", sources: on(fromNode, fromArchive)}},
	"source":    {{line: "source", sources: on(fromArchive), onlyPrinted: true}},
	"contexts":  {{line: "contexts", sources: on(fromAPI), peer: "kubectl config get-contexts"}},
	"operators": {{line: "operators -A"}},
	"kubelets":  {{line: "kubelets"}},
	"apiserver": {{line: "apiserver", sources: on(fromAPI)}},
	"certs":     {{line: "certs secrets -A", sources: on(fromNode, fromArchive)}},
	"recover":   {{line: "recover"}},

	"logs": {
		{line: "logs -l app=web -n default --tail=-1 -o raw", sources: on(fromLogAPI), peer: "kubectl logs -l app=web -n default --tail=-1", onlyPrinted: true},
		{line: oneWord, sources: on(fromLogDump), onlyPrinted: true},
		{line: threeWords, sources: on(fromLogDump), onlyPrinted: true},
		{line: "logs app=web -n default", sources: on(fromLogDump), onlyOnScreen: true},
	},

	"yaml":       {{line: "yaml deploy/team-0/app-0", peer: "kubectl get deploy/app-0 -n team-0 -o yaml"}},
	"describe":   {{line: "describe deploy/team-0/app-0", peer: "kubectl describe deploy/app-0 -n team-0"}},
	"containers": {{line: "containers $POD -n team-0"}},
	"explain":    {{line: "explain pods.spec", peer: "kubectl explain pods.spec"}},
	"revisions":  {{line: firstDeployment, keys: "R"}},
	"revision":   {{line: firstDeployment, keys: "R\r"}},
	"where":      {{line: "pods team-0 $POD", keys: "W"}},
	"usedby":     {{line: "configmaps team-0 app-0", keys: "u"}},

	// A dump has no content of releases.
	"helm":         {{line: "helm -A", peer: "helm list -A --max 0"}},
	"release":      {{line: firstRelease, keys: "\r\r", sources: on(fromAPI)}},
	"release-diff": {{line: firstRelease, keys: "d", sources: on(fromAPI)}},
	"values":       {{line: firstRelease, keys: "v", sources: on(fromAPI)}},

	"can-i":   {{line: "can-i -n team-0", peer: "kubectl auth can-i --list -n team-0"}},
	"who-can": {{line: "who-can get secrets -A"}},
	"rules":   {{line: "subjects -A", keys: "\r"}},

	"path":  {{line: "path all app-0.team-0"}},
	"dns":   {{line: "dns app-0.team-0"}},
	"reach": {{line: "reach team-0"}},
	"mesh":  {{line: "mesh -A"}},

	"members": {{line: "members", peer: "etcdctl endpoint status --cluster"}},
	"keys":    {{line: "keys /flat/", peer: "etcdctl get /flat/ --prefix --keys-only"}, {line: "keys /tree/"}},
	"value":   {{line: "value " + busyKey, peer: "etcdctl get " + busyKey}},
	"history": {{line: "history " + busyKey, sources: on(fromNode)}},
	"watch":   {{line: "watch /tree/", onlyOnScreen: true}},
	"search": {
		{line: "search / app-1", peer: "etcdctl get / --prefix --keys-only"},
		{line: "search / = needle", sources: on(fromNode), peer: "etcdctl get / --prefix", onlyPrinted: true},
	},
	"deleted-keys": {{line: "deleted-keys /deleted/"}},
	"space":        {{line: "space", onlyPrinted: true}, {line: "space", keys: "r"}},
	"etcd leases":  {{line: "etcd leases", peer: "etcdctl lease list"}},
	"lease-keys":   {{line: "etcd leases", keys: "\r"}},
	"key-diff":     {{line: "history " + busyKey, keys: "d", sources: on(fromNode)}},
	"crosscheck":   {{line: firstDeployment, keys: "V"}},
}

// commandUses has the commands of the shell.
var commandUses = map[string][]use{
	"audit":           {{line: "audit -o html", sources: on(fromAPI, fromArchive)}},
	"config":          {{line: "config", sources: on(fromNothing)}},
	"config schema":   {{line: "config schema", sources: on(fromNothing)}},
	"diff":            {{line: "diff $ARCHIVE", sources: on(fromAPI)}},
	"doctor":          {{line: "doctor", sources: on(fromNode), exit: 1}}, // the controllers are stopped
	"dump":            {{line: writeArchive, sources: on(fromAPI)}},
	"follow":          {{line: "follow deploy/app-0 -n team-0 --settle 0s", sources: on(fromAPI), peer: "kubectl rollout status deploy/app-0 -n team-0"}},
	"help":            {{line: "help", sources: on(fromNothing), peer: "kubectl help"}},
	"keys":            {{line: "keys", sources: on(fromNothing)}},
	"recover":         {{line: "recover --plan", sources: on(fromNode)}},
	"snapshot save":   {{line: writeSnapshot, sources: on(fromNode), peer: "etcdctl snapshot save $DIR/etcdctl.db"}},
	"snapshot status": {{line: "snapshot status $SNAPSHOT", sources: on(fromNothing)}},
	"snapshot drill":  {{line: "snapshot drill $SNAPSHOT", sources: on(fromNothing)}},
	"version":         {{line: "version", sources: on(fromNothing), peer: "kubectl version --client"}},
	"forecast": {
		{line: "forecast -f $UPGRADE --fail-on never", sources: on(fromAPI, fromArchive)},
		{line: "forecast -f $NEW -n team-0 --fail-on never", sources: on(fromAPI)},
		{line: "forecast -f $BROKEN -n team-0 --fail-on never --read-only", sources: on(fromAPI)},
	},
}

// The reasons to leave something out.
const (
	needsKubelet    = "it needs a kubelet, and the generated nodes have none"
	needsPrometheus = "it needs a Prometheus"
	ownState        = "it shows what the user has done, which does not grow with the cluster"
	changesCluster  = "it changes the cluster that the other rows read"
	onlyHelp        = "it only shows the help of its subcommands"
)

// leftOut has views by name, the commands of the prompt after ":", and those of the shell after "fathom ".
var leftOut = map[string]string{
	"shell": needsKubelet, "attach": needsKubelet, "console": needsKubelet, "logs-previous": needsKubelet, "cpus": needsKubelet, "host-logs": needsKubelet,
	"graphs": needsPrometheus, "firing": needsPrometheus, "rightsize": needsPrometheus,
	"forwards": ownState, "sessions": ownState, "journal": ownState, "change": ownState, "backups": ownState, "backup": ownState,

	"layout":   "the dashboard is a layout, and is measured",
	"preview":  "it is open beside each list on screen",
	"progress": "it opens after a change, and fathom follow does the same work",
	"virt":     "it needs KubeVirt",
	"users":    "it reads only on request, and the sandbox's etcd has no users",
	"fleet":    "TestScaleFleet has the contexts for it",

	":new": changesCluster, ":apply": changesCluster,
	":source": "the rows of each source measure it",
	":at":     "TestScaleTravel measures it",

	"fathom print":          "every view is measured through it",
	"fathom snapshot":       onlyHelp,
	"fathom journal":        onlyHelp,
	"fathom journal verify": ownState,
}

const idleDashboard = "dashboard -A"

// idleViews are measured at rest too.
var idleViews = []string{idleDashboard, "overview -A", "pods -A"}

// mode is how a row is run.
type mode string

const (
	asCommand mode = "fathom"
	printed   mode = "print"
	onScreen  mode = "screen"
	atRest    mode = "idle"
)

// viewRow is one line of the report.
type viewRow struct {
	use
	source source
	mode   mode
}

func rowName(from source, how mode, line string) string {
	return string(from) + ": " + string(how) + " " + line
}

func (r viewRow) name() string {
	name := rowName(r.source, r.mode, r.line)
	for _, key := range r.keys {
		name += ", " + strings.ReplaceAll(string(key), "\r", "Enter")
	}
	return name
}

// catalogRows returns the rows of all views and commands, and fails the test for each that has neither a row nor a reason.
func catalogRows(t *testing.T, fathom string) []viewRow {
	var rows []viewRow
	known := map[string]bool{}

	for _, command := range shellCommands(t, fathom) {
		known["fathom "+command] = true
		if commandUses[command] == nil && leftOut["fathom "+command] == "" {
			t.Errorf("fathom %s is not measured: add its arguments to commandUses, or a reason to leftOut", command)
		}
		for _, u := range commandUses[command] {
			for _, from := range u.sources {
				rows = append(rows, viewRow{u, from, asCommand})
			}
		}
	}

	for _, command := range app.Commands() {
		known[":"+command.Name] = true
		if leftOut[":"+command.Name] == "" {
			t.Errorf(":%s is not measured: give it a row, or add a reason to leftOut", command.Name)
		}
	}

	for _, view := range app.Views() {
		known[view.Command()] = true
		rows = append(rows, rowsOfView(t, view)...)
	}

	for _, name := range slices.Concat(slices.Sorted(maps.Keys(viewUses)), slices.Sorted(maps.Keys(leftOut))) {
		if !known[name] {
			t.Errorf("%q is in viewUses or leftOut, but not in the catalog", name)
		}
	}

	for _, line := range idleViews {
		rows = append(rows, viewRow{use{line: line}, fromNode, atRest})
	}
	return rows
}

func rowsOfView(t *testing.T, view views.View) (rows []viewRow) {
	name := view.Command()
	if leftOut[name] != "" {
		return nil
	}

	uses := viewUses[name]
	if uses == nil {
		if view.Arg != nil || view.Object || view.Needs == 0 {
			t.Errorf("the view %s is not measured: add its arguments to viewUses, or a reason to leftOut", name)
			return nil
		}
		uses = []use{{line: name + " -A"}}
	}

	for _, u := range uses {
		if u.sources == nil {
			u.sources = sourcesFor(view.Needs)
		}

		for _, from := range u.sources {
			if !u.onlyOnScreen && u.keys == "" {
				rows = append(rows, viewRow{u, from, printed})
			}
			if !u.onlyPrinted {
				rows = append(rows, viewRow{u, from, onScreen})
			}
		}
	}
	return rows
}

func sourcesFor(needs views.Needs) []source {
	switch {
	case needs.Has(views.Etcd), needs.Has(views.Host):
		return on(fromNode)
	case needs.Has(views.EtcdKeys):
		return on(fromNode, fromSnapshot)
	case needs == views.Objects:
		return on(fromAPI, fromArchive)
	default:
		return on(fromAPI)
	}
}

// shellCommands asks the shell completion, in which only commands have a description.
func shellCommands(t *testing.T, fathom string, parent ...string) (commands []string) {
	complete := exec.Command(fathom, slices.Concat([]string{"__complete"}, parent, []string{""})...)
	complete.Env = []string{"HOME=" + t.TempDir()}
	out, err := complete.Output()
	if err != nil {
		t.Fatalf("listing the commands of %s: %v", fathom, err)
	}

	for candidate := range strings.Lines(string(out)) {
		name, _, isCommand := strings.Cut(candidate, "\t")
		if !isCommand {
			continue
		}

		path := append(slices.Clone(parent), name)
		commands = append(commands, strings.Join(path, " "))
		if name != "help" { // its arguments are the commands again
			commands = append(commands, shellCommands(t, fathom, path...)...)
		}
	}
	return commands
}
