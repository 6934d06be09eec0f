package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/diff/edits"
	"fathom/test/kit/testcluster"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

func snapshotOf(t *testing.T, c *testcluster.Cluster) *stored.Origin {
	file := filepath.Join(t.TempDir(), "backup.db")
	if _, stderr, code := testcluster.Fathom(t, c.Env(t), "snapshot", "save", file); code != 0 {
		t.Fatal(stderr)
	}
	o, err := stored.OfFile(t.Context(), file, stored.FileOptions{})
	must(t, err)
	t.Cleanup(o.Close)
	return o
}

// from returns an environment whose objects come from an origin.
func from(t *testing.T, conn *cluster.Cluster, o *stored.Origin) *views.Env {
	env := servedEnv(t, conn)
	env.Hub = watchers.NewHubOf(env.Group, o, watchers.Options{Saved: o.Saved})
	return env
}

// notStored are the resources that an API server makes up, or serves a second time under another name.
var notStored = []string{"componentstatuses", "events.events.k8s.io", "nodes.metrics.k8s.io", "pods.metrics.k8s.io"}

// testStoredObjects compares every object and its cells from etcd and from a snapshot with what client-go gets from the API server.
func testStoredObjects(t *testing.T, c *testcluster.Cluster, conn *cluster.Cluster) {
	known, err := conn.Kube().ResourcesNow(t.Context())
	must(t, err)
	served := catalog(t, servedEnv(t, conn), time.Now())
	for _, o := range []*stored.Origin{stored.OfEtcd(conn.Etcd(), nil), snapshotOf(t, c)} {
		env := from(t, conn, o)
		held := catalog(t, env, time.Now())
		objects, cells := 0, 0
		for _, r := range known.List {
			if slices.Contains(notStored, r.FullName()) {
				continue
			}
			if got, _ := env.Resources().Lookup(r.FullName()); fmt.Sprint(got) != fmt.Sprint(r) {
				t.Errorf("%s has the resource %+v, and the API server %+v", o, got, r)
			}
			got := map[string]*unstructured.Unstructured{}
			must(t, env.Hub.List(t.Context(), watchers.Query{GVR: r.GVR()}, watchers.AsObjects(func(u *unstructured.Unstructured) { got[string(u.GetUID())] = u })).Err)
			want, err := conn.Kube().Dynamic().Resource(r.GVR()).List(t.Context(), metav1.ListOptions{})
			if must(t, err); len(got) != len(want.Items) {
				t.Errorf("%s has %d %s, and the API server %d", o, len(got), r.FullName(), len(want.Items))
			}
			for _, u := range want.Items {
				switch same := got[string(u.GetUID())]; {
				case same == nil:
					t.Errorf("%s lacks %s %s", o, r.Kind, u.GetName())
				case u.GetLabels()["apiserver.kubernetes.io/identity"] != "": // the API server renews its lease meanwhile
				default:
					objects++
					for _, e := range edits.Between(u.Object, same.Object) {
						t.Errorf("%s: %s of %s %s is %v, and from the API server %v", o, e.Field(), r.Kind, u.GetName(), e.Is, e.Was)
					}
				}
			}
			if len(got) > 0 && r.Name != "leases" && kinds.Of(r.GVR()) == nil {
				cells += sameCells(t, served, held, r.FullName())
			}
		}
		if t.Logf("%s: %d objects and %d cells of %d resources", o, objects, cells, len(known.List)); objects < 500 || cells < 1000 {
			t.Error("that is too few to show much")
		}
	}
}

// sameCells compares the columns that a stored origin has, which may be fewer. It returns how many cells that were.
func sameCells(t *testing.T, served, held *views.Catalog, resource string) (n int) {
	rows := func(cat *views.Catalog) (all []map[string]json.RawMessage) {

		must(t, json.Unmarshal([]byte(printedAs(t, cat, pane.Ref{View: resource}, views.JSONFormat)), &all))
		return all
	}
	want, got := rows(served), rows(held)
	for i := range min(len(got), len(want)) {
		for _, field := range slices.Sorted(maps.Keys(got[i])) {
			if n++; field != "verdict" && !reflect.DeepEqual(got[i][field], want[i][field]) { // that goes by the clock, until the objects are aged
				t.Errorf("%s %s: %s is %s, and from the API server %s", resource, got[i]["name"], field, got[i][field], want[i][field])
			}
		}
	}
	return n
}

// unlike matches the column with when a row was read, and the age of a Secret, of which etcd is only asked for the name.
var unlike = regexp.MustCompile(`(?m)(?:READ|0s|<future>|-)$|( Secret .* )(?:10d|-)$`)

// testStoredViews compares the views that put many objects together.
func testStoredViews(t *testing.T, c *testcluster.Cluster, conn *cluster.Cluster) {
	file := snapshotOf(t, c)
	file.Saved = time.Now() // its newest object may be the lease of the API server, or one that was aged
	var wg sync.WaitGroup
	defer wg.Wait()
	for line, word := range map[string]string{"apps -A": "checkout", "faults -A": "crash loop", "xray deploy -A": "Secret", "placement -A": "worker", "services -A": "frontend"} {
		wg.Go(func() {
			t.Run(line, func(t *testing.T) {
				rows := func(env *views.Env) string {
					return unlike.ReplaceAllString(printed(t, catalog(t, env, file.Saved), line), "$1")
				}
				want := rows(servedEnv(t, conn))
				for _, o := range []*stored.Origin{stored.OfEtcd(conn.Etcd(), nil), file} {
					same(t, want, rows(from(t, conn, o)), word)
				}
			})
		})
	}
}
