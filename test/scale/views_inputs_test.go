//go:build scale

package scale

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-api/pkg/apis/apiextensions/v1"

	"fathom/test/kit/realistic"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// The input at size 1, besides the cluster.
const (
	flatKeys          = 3000
	treeKeys          = 3000
	keysPerDirectory  = 15
	deletedKeys       = 100
	leasedKeys        = 20
	busyKeyRevisions  = 500
	linesPerContainer = 1000
	newApps           = 50
)

const (
	busyKey       = "/busy"
	writeArchive  = "dump $DIR/cluster.tar.gz"
	writeSnapshot = "snapshot save $DIR/etcd.db"
)

// expand splits a line into words, and makes the inputs that it names. So a run of a few rows prepares only what they read.
func (r *viewsRun) expand(line string) []string {
	variables := map[string]func() string{
		"DIR":      func() string { return r.dir },
		"POD":      func() string { return r.generated().Pod },
		"ARCHIVE":  func() string { return r.output("cluster.tar.gz", fromAPI, writeArchive) },
		"SNAPSHOT": func() string { return r.output("etcd.db", fromNode, writeSnapshot) },
		"JSON":     func() string { return r.list("cluster.json", realistic.WriteJSON, r.generated().Objects) },
		"YAML":     func() string { return r.list("cluster.yaml", realistic.WriteYAML, r.generated().Objects) },
		"UPGRADE":  func() string { return r.list("upgrade.yaml", realistic.WriteYAML, r.generated().Upgrade) },
		"NEW":      func() string { return r.text("new.yaml", manifestsOf(newApps*r.size, "new")) },
		"BROKEN":   func() string { return r.text("broken.yaml", manifestsOf(newApps*r.size, "missing")) },
		"LOGS":     r.logDump,
	}

	words := strings.Fields(line)
	for i, word := range words {
		words[i] = os.Expand(word, func(name string) string { return variables[name]() })
	}
	return words
}

// connect returns what makes fathom read from a source, and from nothing else. Peers use the same environment.
func (r *viewsRun) connect(from source) (flags, env []string) {
	// The caches in HOME stay warm, as a user's are. The state is new, so that no row restores another's screen.
	env = []string{"HOME=" + r.dir, "XDG_STATE_HOME=" + r.t.TempDir(), "PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8", "TERM=xterm-256color"}
	offline := func(file string) []string { return r.expand("--no-etcd --source " + file) }

	switch from {
	case fromAPI:
		return []string{"--no-etcd"}, append(env, "KUBECONFIG="+r.liveCluster().Kubeconfig())
	case fromNode:
		env = append(env, "KUBECONFIG="+r.liveCluster().Kubeconfig())
		return []string{"--host-root", r.c.HostRoot()}, append(env, r.c.EtcdEnv(r.t)...)
	case fromLogAPI:
		return []string{"--no-etcd"}, append(env, "KUBECONFIG="+serveLogs(r.t, r.containerLog()))
	case fromArchive:
		return offline("$ARCHIVE"), env
	case fromJSON:
		return offline("$JSON"), env
	case fromYAML:
		return offline("$YAML"), env
	case fromSnapshot:
		return offline("$SNAPSHOT"), env
	case fromLogDump:
		return offline("$LOGS"), env
	default:
		return []string{"--no-etcd"}, env
	}
}

func (r *viewsRun) generated() *realistic.Cluster {
	if r.objects == nil {
		r.objects = r.shape.Generate(r.size, time.Now())
		r.note("generated %d objects", len(r.objects.Objects))
	}
	return r.objects
}

// output returns a file that a command writes.
func (r *viewsRun) output(name string, from source, command string) string {
	path := filepath.Join(r.dir, name)
	if _, err := os.Stat(path); err != nil {
		r.measure(viewRow{use{line: command}, from, asCommand})
	}
	return path
}

func (r *viewsRun) list(name string, write func(io.Writer, []realistic.Object) error, objects []realistic.Object) string {
	path := filepath.Join(r.dir, name)
	if _, err := os.Stat(path); err != nil {
		testactions.Must(r.t, writeList(path, write, objects))
	}
	return path
}

func writeList(path string, write func(io.Writer, []realistic.Object) error, objects []realistic.Object) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(write(file, objects), file.Close())
}

func (r *viewsRun) text(name, content string) string {
	path := filepath.Join(r.dir, name)
	testactions.Must(r.t, os.MkdirAll(filepath.Dir(path), 0o700))
	testactions.Must(r.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (r *viewsRun) containerLog() simulatedLog {
	return simulateLog(func(lines, _ int) bool { return lines == linesPerContainer*r.size })
}

func (r *viewsRun) logDump() string {
	log := string(r.containerLog().plain)
	for i := range searchedContainers {
		name := fmt.Sprint("web-", i)
		r.text("logs/default/"+name+"/logs.txt", fmt.Sprintf("==== START logs for container app of pod default/%s ====\n%s==== END logs for container app of pod default/%[1]s ====\n", name, log))
	}

	r.text("logs/default/pods.json", podList(loggingPods()))
	r.text("logs/nodes.json", `{"apiVersion":"v1","kind":"NodeList","items":[]}`)
	return filepath.Join(r.dir, "logs")
}

// liveCluster starts a sandbox without controllers, and writes the objects into its etcd. Through the API server that would take minutes,
// and lose their statuses and ages.
func (r *viewsRun) liveCluster() *testcluster.Cluster {
	if r.c != nil {
		return r.c
	}

	r.c = testcluster.Start(r.t, "--seed", "none", "--nodes", "3", "--members", "1")
	for _, component := range []string{"controller-manager", "scheduler", "kwok"} {
		r.c.Run(r.t, "kill", component)
	}

	client := r.c.Etcd(r.t)
	var services, others []clientv3.Op
	for _, o := range r.generated().Objects {
		put := clientv3.OpPut(realistic.Stored(o))
		if _, isService := o.(*corev1.Service); isService {
			services = append(services, put)
		} else {
			others = append(others, put)
		}
	}
	r.commit(client, others)
	r.putPlainKeys(client)
	r.commit(client, services) // last, or the API server warns of each whose IPAddress it has not seen yet

	r.awaitDiscovery()
	r.warmCaches()
	r.note("loaded the sandbox")
	return r.c
}

// awaitDiscovery waits for the last CRD. Otherwise the dump may lack kinds that later rows see.
func (r *viewsRun) awaitDiscovery() {
	testcluster.Eventually(r.t, rowTimeout, "the discovery of all CRDs", func() error {
		served, err := r.c.KubectlCommand("api-resources", "-o", "name").Output()
		if err != nil {
			return err
		}

		names := strings.Fields(string(served))
		for _, o := range r.generated().Objects {
			if crd, ok := o.(*apiextensionsv1.CustomResourceDefinition); ok && !slices.Contains(names, crd.Name) {
				return fmt.Errorf("%s is not served", crd.Name)
			}
		}
		return nil
	})
}

// warmCaches has the API server start its cache for each custom kind, and the clients fill theirs.
func (r *viewsRun) warmCaches() {
	r.rest()
	r.measure(viewRow{use{line: "find no-such-name", peer: "kubectl get namespaces"}, fromAPI, printed})
	r.rest()
}

func (r *viewsRun) putPlainKeys(client *clientv3.Client) {
	value := strings.Repeat("value ", 30)
	var puts []clientv3.Op

	for i := range flatKeys * r.size {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("/flat/%06d", i), value))
	}
	for i := range treeKeys * r.size {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("/tree/%05d/%06d", i/keysPerDirectory, i), value))
	}
	for i := range deletedKeys * r.size {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("/deleted/%05d", i), value))
	}
	for i := range leasedKeys * r.size {
		lease, err := client.Grant(r.t.Context(), int64(2*time.Hour/time.Second))
		testactions.Must(r.t, err)
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("/leased/%05d", i), "needle", clientv3.WithLease(lease.ID)))
	}
	r.commit(client, puts)
	r.commit(client, []clientv3.Op{clientv3.OpDelete("/deleted/", clientv3.WithPrefix())})

	for i := range busyKeyRevisions * r.size {
		r.commit(client, []clientv3.Op{clientv3.OpPut(busyKey, fmt.Sprint(value, i))})
	}
}

// commit stays within etcd's limits for a transaction: 128 operations, and 1.5 MB.
func (r *viewsRun) commit(client *clientv3.Client, ops []clientv3.Op) {
	for len(ops) > 0 {
		var count, size int
		for count < min(len(ops), 128) && size < 1e6 {
			size += len(ops[count].ValueBytes())
			count++
		}

		_, err := client.Txn(r.t.Context()).Then(ops[:count]...).Commit()
		testactions.Must(r.t, err)
		ops = ops[count:]
	}
}

// manifestsOf returns four objects for each app.
func manifestsOf(apps int, configMap string) string {
	const app = `---
{apiVersion: v1, kind: ConfigMap, metadata: {name: new-%[1]d}, data: {level: info}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: new-%[1]d}}
---
{apiVersion: v1, kind: Service, metadata: {name: new-%[1]d}, spec: {selector: {app: new-%[1]d}, ports: [{port: 80}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: new-%[1]d}, spec: {selector: {matchLabels: {app: new-%[1]d}},
  template: {metadata: {labels: {app: new-%[1]d}},
    spec: {serviceAccountName: new-%[1]d, containers: [{name: app, image: 'app:1', envFrom: [{configMapRef: {name: %[2]s-%[1]d}}]}]}}}}
`

	var all strings.Builder
	for i := range apps {
		fmt.Fprintf(&all, app, i, configMap)
	}

	return all.String()
}
