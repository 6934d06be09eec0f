package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testsandbox"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// lists are the views that are compared, each with words that it must show.
var lists = map[string][]string{
	"apps -A":                     {"checkout"},
	"apps shop":                   {"checkout"},
	"faults -A":                   {"shop"},
	"faults shop":                 {"shop"},
	"gc -A":                       {"forgotten", "orphan"},
	"gc shop":                     {"forgotten", "orphan"},
	"xray deploy -A":              {"ConfigMap"},
	"xray sts -n data":            {"PersistentVolumeClaim"},
	"xray svc -n shop":            {"Pod"},
	"xray virtualmachines -A":     {"VirtualMachine"},
	"who-can get secrets -n shop": {"alice", "editors", "system:masters"},
	"who-can delete nodes":        {"node-controller"},
}

// The sample workloads are copied from a real API server to the origin in memory, which has them as etcd does, and no server at all.
func TestSameOnEveryOrigin(t *testing.T) {
	c := ownLong(t, "--steady", "--members", "1", "--nodes", "8")
	c.Kubectl(t, "delete", "apiservice", "v1beta1.metrics.k8s.io") // usage is not an object
	for _, writer := range []string{"controller-manager", "scheduler", "kwok"} {
		c.Run(t, "kill", writer)
	}
	c.Kubectl(t, "apply", "-f", "testdata/origins.yaml")
	conn := testsandbox.Open(t, testsandbox.Options(t, c.Kubeconfig()))
	withEtcd := testsandbox.Open(t, testsandbox.Options(t, c.Kubeconfig(), c.EtcdEnv(t)...))
	t.Run("stored objects", func(t *testing.T) { testStoredObjects(t, c, withEtcd) })
	c.Age(t)

	copied, objects := copyOf(t, conn.Kube())
	now := time.Now().Add(-time.Hour) // so that it does not show when something was read
	both := func(t *testing.T) (served, held *views.Catalog) {
		return catalog(t, servedEnv(t, conn), now), catalog(t, testenv.OfOrigin(t, copied), now)
	}

	var wg sync.WaitGroup // lists mostly wait
	defer wg.Wait()
	for line, words := range lists {
		wg.Go(func() {
			t.Run(line, func(t *testing.T) {
				served, held := both(t)
				same(t, printed(t, served, line), printed(t, held, line), words...)
			})
		})
	}
	wg.Go(func() {
		t.Run("one verdict", func(t *testing.T) { testOneVerdict(t, conn) })
	})
	wg.Go(func() {
		t.Run("stored views", func(t *testing.T) { testStoredViews(t, c, withEtcd) })
	})
	wg.Go(func() {
		t.Run("dump", func(t *testing.T) { testDump(t, c, conn) })
	})
	t.Run("where", func(t *testing.T) {
		served, held := both(t)
		i := slices.IndexFunc(objects, func(o pane.Object) bool { return o.Name == "postgres-0" }) // it has a volume
		ref := pane.Ref{View: "where", Namespace: objects[i].Namespace, Object: objects[i]}
		same(t, printedRef(t, served, ref), printedRef(t, held, ref), "its node", "fits", "cordoned")
	})
	t.Run("previews", func(t *testing.T) {
		served, held := both(t) // no list is open that could spare a preview its reading
		var all strings.Builder
		for _, o := range objects {
			text := preview(t, served, o)
			same(t, text, preview(t, held, o))
			all.WriteString(text)
		}
		shows(t, all.String(), "Events", "FailedScheduling", "Pods  ", "Used by", "Pod slots", "Rollout", "Target port")
	})
}

func same(t *testing.T, served, held string, words ...string) {
	t.Helper()
	if served != held {
		t.Errorf("from the API server:\n%s\nfrom the other origin:\n%s", served, held)
	}
	shows(t, served, words...)
}

func shows(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q is missing:\n%s", w, text)
		}
	}
}

// previewed are the kinds of which all objects are previewed.
var previewed = []string{"Pod", "Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob", "Service", "Ingress", "Node", "Namespace",
	"PersistentVolumeClaim", "PersistentVolume", "ConfigMap", "HorizontalPodAutoscaler", "PodDisruptionBudget", "VirtualMachine"}

// copyOf reads all objects with client-go. It returns an origin with them, and those that are to be previewed.
func copyOf(t *testing.T, k *cluster.Kube) (to *testorigin.Origin, some []pane.Object) {
	var known *cluster.Resources
	testcluster.Eventually(t, patience, "discovery without the metrics API", func() (err error) {
		known, err = k.ResourcesNow(t.Context())
		if err == nil && (len(known.Partial) > 0 || slices.ContainsFunc(known.List, func(r cluster.Resource) bool { return r.Group == "metrics.k8s.io" })) {
			err = errors.New("it is still there")
		}
		return err
	})
	to = testorigin.New()
	for _, r := range known.List {
		list, err := k.Dynamic().Resource(r.GVR()).List(t.Context(), metav1.ListOptions{})
		must(t, err)
		var objects []runtime.Object
		for _, u := range list.Items {
			o, err := scheme.Scheme.New(r.GVK())
			if err != nil {
				o = &u
			} else {
				must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, o))
			}
			if objects = append(objects, o); slices.Contains(previewed, r.Kind) {
				some = append(some, pane.Object{GVR: r.GVR(), Kind: r.Kind, Namespace: u.GetNamespace(), Name: u.GetName(), UID: string(u.GetUID())})
			}
		}
		to.Put(kinds.Discovered(r), objects...)
	}
	for _, kind := range previewed {
		if !slices.ContainsFunc(some, func(o pane.Object) bool { return o.Kind == kind }) {
			t.Errorf("there is no %s", kind)
		}
	}
	return to, some
}

// servedEnv reads from the API server. Dozens of views load at once, so a late heartbeat must not count as an outage.
func servedEnv(t *testing.T, conn *cluster.Cluster) *views.Env {
	env := testenv.Picture(false)
	env.Cluster, env.Group = conn, testviews.Group(t)
	env.Changes = env.Group.Child()

	var err error
	env.Hub, err = watchers.NewHub(env.Group, conn.Kube().Config(), watchers.Options{Client: conn.Kube().ClientFor, BeatTimeout: patience})
	must(t, err)

	return env
}

// catalog returns the views of an environment whose clock stands still.
func catalog(t *testing.T, env *views.Env, now time.Time) *views.Catalog {
	env.Now, env.Patience = func() time.Time { return now }, patience
	cat := views.NewCatalog(env, app.Views(), "")
	must(t, cat.WaitForResources(t.Context()))
	return cat
}

func printed(t *testing.T, cat *views.Catalog, line string) string {
	ref, err := cat.Resolve(line, "")
	must(t, err)
	return printedRef(t, cat, ref)
}

func printedRef(t *testing.T, cat *views.Catalog, ref pane.Ref) string {
	return printedAs(t, cat, ref, views.WideFormat)
}

func printedAs(t *testing.T, cat *views.Catalog, ref pane.Ref, format views.Format) string {
	p, err := cat.Pane(ref)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var out strings.Builder
	must(t, views.Print(ctx, p, format, &out))
	return out.String()
}

// preview returns what a preview shows left of the log, which only an API server has.
func preview(t *testing.T, cat *views.Catalog, o pane.Object) string {
	const width = 400
	p, err := cat.Pane(pane.Ref{View: "preview", Namespace: o.Namespace, Object: o})
	must(t, err)
	p.Open()
	defer p.Close()
	further, _ := testviews.CarryOut(p.(pane.Starter).Start()).(tea.BatchMsg)
	for _, cmd := range further {
		testviews.CarryOut(cmd)
	}
	if st := p.State(); st.Phase != feed.Live {
		t.Errorf("%s %s was not read: %+v", o.Kind, o.Name, st)
	}
	lines := strings.Split(testviews.Frame(p, width, 80), "\n")
	if left, _, ok := strings.Cut(lines[0], "Logs from "); ok {
		for i, l := range lines {
			lines[i] = strings.TrimRight(ansi.Truncate(l, ansi.StringWidth(left), ""), " ")
		}
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}
