package cluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"fathom/analysis/history"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
	"fathom/watchers"
	"fathom/watchers/collect"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// randomKinds are what the test writes, by resource.
var randomKinds = map[string]string{"configmaps": "ConfigMap", "secrets": "Secret", "serviceaccounts": "ServiceAccount"}

// etcdWrite is what an independent watch of etcd has seen.
type etcdWrite struct {
	codec.ObjectID
	revision int64
	at       time.Time
	content  string // empty for a deletion
}

// collected is a read-only fathom without etcd that collects and records one namespace.
type collected struct {
	*sandbox
	namespace, dir string
	random         *rand.Rand
	collector      *collect.Collector
	latest         atomic.Pointer[history.Timeline]

	mu     sync.Mutex
	writes []etcdWrite
}

func TestCollectedHistory(t *testing.T) {
	s := useControlPlane(t, withPlants, testcluster.Alone)

	c := &collected{sandbox: s, namespace: s.namespace(t), dir: t.TempDir(), random: rand.New(rand.NewPCG(1, 0))}
	c.start(t)
	c.watchEtcd(t)

	c.writeRandomly(t, 150)
	if gaps := c.checkTimeline(t); len(gaps) > 0 {
		t.Errorf("without a restart, there is the gap %q", gaps[0].Summary)
	}

	for restart := range 2 {
		c.Run(t, "restart", "apiserver")
		waitUntil(t, "the API server is ready", func(ctx context.Context) bool {
			return c.kube.Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).Error() == nil
		})
		ready := time.Now()

		c.writeRandomly(t, 40)
		c.awaitWatches(t)
		c.writeRandomly(t, 170)

		gaps := c.checkTimeline(t)
		if len(gaps) <= restart || gaps[len(gaps)-1].At.Sub(ready) > 30*time.Second {
			t.Fatalf("got the gaps %v, want one that ends within 30 s of %v", gaps, ready)
		}
		t.Logf("%s; it ends %v after readiness", gaps[len(gaps)-1].Summary, gaps[len(gaps)-1].At.Sub(ready))
	}

	c.checkRecording(t)
	t.Run("a new CRD and a deleted pod", c.testLateKinds)
}

func (c *collected) start(t *testing.T) {
	g := group(t)
	options := readOnly(testsandbox.Options(t, c.Kubeconfig()))
	options.Etcd.Disabled = true
	connected := testsandbox.Open(t, options)

	hub, err := watchers.NewHub(g, connected.Kube().Config(), watchers.Options{Client: connected.Kube().ClientFor})
	must(t, err)

	chooser := stored.NewChooser(g, connected, hub, stored.FileOptions{})
	chooser.EnableCollection()

	c.collector = chooser.Collector()
	c.collector.Record(c.dir, versions.Limits{Size: 1 << 30})
	c.collector.Collect("")
	c.awaitWatches(t)

	tracker := history.NewTracker(history.Sources{Hub: hub, Chooser: chooser}, history.Query{Namespace: c.namespace})
	c.latest.Store(&history.Timeline{})
	g.Go("timeline", func(ctx context.Context) { tracker.Run(ctx, c.latest.Store) })
}

func (c *collected) awaitWatches(t *testing.T) {
	eventually(t, "all kinds are collected", func() error {
		status := c.collector.Status()
		if status.Starting || status.Err != nil || slices.ContainsFunc(status.Streams, func(s collect.StreamStatus) bool { return s.Err != nil }) {
			return fmt.Errorf("%+v", status)
		}
		return nil
	})
}

// contentOf leaves out the data of Secrets, which is not kept.
func contentOf(t *testing.T, value []byte) string {
	object, err := watchers.Unstructured(value)
	if err != nil {
		t.Error(err)
	}
	if object.GetKind() == "Secret" {
		delete(object.Object, "data")
	}

	return fmt.Sprint(object.GetUID(), object.GetLabels(), object.Object["data"])
}

func (c *collected) watchEtcd(t *testing.T) {
	g := group(t)
	answers := c.Etcd(t).Watch(g.Context(), "/registry/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-answers

	g.Go("etcd watch", func(context.Context) {
		for answer := range answers {
			for _, event := range answer.Events {
				id, _ := codec.ObjectOf("", string(event.Kv.Key))
				if id.Namespace != c.namespace || randomKinds[id.Resource] == "" || !strings.HasPrefix(id.Name, "random-") {
					continue
				}

				write := etcdWrite{ObjectID: id, revision: event.Kv.ModRevision, at: time.Now()}
				if event.Type == clientv3.EventTypePut {
					write.content = contentOf(t, event.Kv.Value)
				}

				c.mu.Lock()
				c.writes = append(c.writes, write)
				c.mu.Unlock()
			}
		}
	})
}

func (c *collected) seenInEtcd() []etcdWrite {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.writes
}

func (c *collected) writeRandomly(t *testing.T, count int) {
	config := testsandbox.Config(t, c.Cluster)
	config.QPS, config.Burst = 30, 1 // a gap begins two seconds before a restart, which must not cover all writes
	client := dynamic.NewForConfigOrDie(config)
	resources := slices.Sorted(maps.Keys(randomKinds))

	for i := range count {
		resource := resources[c.random.IntN(len(resources))]
		c.writeOne(t, client.Resource(watchers.GVR("", "v1", resource)).Namespace(c.namespace), resource)

		if i == count/2 {
			_, err := c.Etcd(t).Compact(t.Context(), c.mark(t))
			must(t, err)
		}
	}
}

func (c *collected) writeOne(t *testing.T, objects dynamic.ResourceInterface, resource string) {
	name := fmt.Sprint("random-", c.random.IntN(4))

	value := fmt.Sprintf(`"%d"`, 1000+c.random.IntN(9000)) // also valid base64
	if c.random.IntN(3) == 0 {
		value = "null"
	}

	patch := `{"data":{"k%d":%s}}`
	if resource == "serviceaccounts" {
		patch = `{"metadata":{"labels":{"k%d":%s}}}`
	}

	var err error
	if c.random.IntN(6) == 0 {
		err = objects.Delete(t.Context(), name, metav1.DeleteOptions{})
	} else {
		_, err = objects.Patch(t.Context(), name, types.MergePatchType, fmt.Appendf(nil, patch, c.random.IntN(2), value), metav1.PatchOptions{})
	}

	if apierrors.IsNotFound(err) {
		var object unstructured.Unstructured
		object.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind(randomKinds[resource]))
		object.SetName(name)
		_, err = objects.Create(t.Context(), &object, metav1.CreateOptions{})
	}
	must(t, err)
}

// mark writes one more object, and returns its revision once the watch of etcd has seen that.
func (c *collected) mark(t *testing.T) int64 {
	marker := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "random-marker-"}}
	marker, err := c.kube.CoreV1().ConfigMaps(c.namespace).Create(t.Context(), marker, metav1.CreateOptions{})
	must(t, err)

	revision, err := strconv.ParseInt(marker.ResourceVersion, 10, 64)
	must(t, err)

	waitUntil(t, "etcd reports the marker", func(context.Context) bool {
		return slices.ContainsFunc(c.seenInEtcd(), func(w etcdWrite) bool { return w.revision == revision })
	})
	return revision
}

// entries has the steps of folded rows in their own places.
func (c *collected) entries() (changes, gaps []*history.Change) {
	for _, entry := range c.latest.Load().Entries {
		switch {
		case entry.Type == history.Gap && entry.Since().Before(entry.At):
			gaps = append(gaps, entry)
		case len(entry.Steps) > 0:
			changes = append(changes, entry.Steps...)
		default:
			changes = append(changes, entry)
		}
	}

	slices.SortFunc(changes, history.Compare)
	return changes, gaps
}

func (c *collected) checkTimeline(t *testing.T) (gaps []*history.Change) {
	c.mark(t)

	eventually(t, "every write is in the timeline, in order, or in a gap", func() error {
		var changes []*history.Change
		changes, gaps = c.entries()
		last := -1

		for _, write := range c.seenInEtcd() {
			i := slices.IndexFunc(changes, func(entry *history.Change) bool { return entry.Revision == write.revision })
			inGap := slices.ContainsFunc(gaps, func(gap *history.Change) bool { return write.at.After(gap.Since()) && write.at.Before(gap.At) })

			switch {
			case inGap:
				continue
			case i <= last:
				return fmt.Errorf("%+v is at position %d, after %d", write, i, last)
			case changes[i].Object.Name != write.Name || (changes[i].Type == history.Deletion) != (write.content == ""):
				return fmt.Errorf("%+v has the row %+v", write, changes[i])
			case write.content != "" && write.Resource != "secrets" && contentOf(t, changes[i].After) != write.content:
				return fmt.Errorf("%+v has the version %s", write, changes[i].After)
			}
			last = i
		}
		return nil
	})

	return gaps
}

// checkRecording reads the recording as a second process would, while it is written.
func (c *collected) checkRecording(t *testing.T) {
	_, gaps := c.entries()
	end := time.Now()

	var recording *stored.Origin
	waitUntil(t, "the recording is flushed", func(context.Context) bool {
		var err error
		recording, err = stored.OfRecording(c.dir)
		must(t, err)
		t.Cleanup(recording.Close)

		return recording.Saved.After(end)
	})

	writes := c.seenInEtcd()
	compared := 0

	for _, point := range c.random.Perm(len(writes)) {
		got, err := c.recordedAt(t, recording, writes[point].revision)
		nearGap := slices.ContainsFunc(gaps, func(gap *history.Change) bool {
			return writes[point].at.After(gap.Since().Add(-time.Second)) && writes[point].at.Before(gap.At)
		})
		if err != nil && nearGap {
			continue
		}
		must(t, err)

		want := map[string]string{}
		for _, write := range writes[:point+1] {
			want[write.Resource+"/"+write.Name] = write.content
		}
		maps.DeleteFunc(want, func(_, content string) bool { return content == "" })

		if compared++; !maps.Equal(want, got) {
			t.Fatalf("revision %d differs (-etcd +recording):\n%s", writes[point].revision, cmp.Diff(want, got))
		}
	}

	if t.Logf("%d of %d states compared", compared, len(writes)); compared < 100 {
		t.Error("want at least 100")
	}
}

func (c *collected) recordedAt(t *testing.T, recording *stored.Origin, revision int64) (map[string]string, error) {
	then, err := recording.At(t.Context(), revision)
	if err != nil {
		return nil, err
	}

	contents := map[string]string{}
	for resource := range randomKinds {
		page, err := then.List(t.Context(), watchers.ListOptions{GVR: watchers.GVR("", "v1", resource), Namespace: c.namespace, Form: watchers.OnlyMeta})
		if err != nil {
			return nil, err
		}

		for _, item := range page.Items {
			object, err := watchers.Unstructured(item)
			must(t, err)

			if resource == "secrets" && object.Object["data"] != nil {
				t.Fatalf("a Secret was recorded with its data: %s", item)
			}
			if strings.HasPrefix(object.GetName(), "random-") {
				contents[resource+"/"+object.GetName()] = contentOf(t, item)
			}
		}
	}

	return contents, nil
}

func (c *collected) testLateKinds(t *testing.T) {
	c.Apply(t, `---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: glazes.example.org}, spec: {group: example.org,
  scope: Namespaced, names: {plural: glazes, kind: Glaze}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`)
	c.Kubectl(t, "wait", "--for=condition=Established", "crd/glazes.example.org")
	c.Apply(t, "---\n{apiVersion: example.org/v1, kind: Glaze, metadata: {name: blue, namespace: "+c.namespace+"}}")

	c.Kubectl(t, "run", "single", "-n", c.namespace, "--image", "app:1")
	c.Kubectl(t, "delete", "pod", "single", "-n", c.namespace, "--force")

	for _, want := range []string{"Glaze blue created", "Pod single deleted"} {
		waitUntil(t, want, func(context.Context) bool {
			changes, _ := c.entries()
			return slices.ContainsFunc(changes, func(e *history.Change) bool { return e.Object.Kind+" "+e.Object.Name+" "+e.Summary == want })
		})
	}
}
