package collect

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/versions"
)

// fakeAPI has at most one object of each resource, and watches that deliver nothing. It is for what takes minutes of
// polling and backoff; test/cluster has the collector on a real API server.
type fakeAPI struct {
	mu                   sync.Mutex
	uid                  string
	revision             int
	resources            []cluster.Resource
	objects              map[string]string
	refusals             map[string]error // by "list RESOURCE/NAMESPACE" or "watch RESOURCE/NAMESPACE"
	requests             map[string]int
	delays               map[string]time.Duration // of lists, by resource
	listing, mostListing int
	silent               bool
	open                 int
	mostOpen             int
}

func (a *fakeAPI) with(do func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	do()
}

func (a *fakeAPI) serve(group string, names ...string) {
	for _, name := range names {
		a.with(func() {
			a.resources = append(a.resources, cluster.Resource{Group: group, Version: "v1", Name: name, Kind: "K", Namespaced: true})
		})
	}
}

func (a *fakeAPI) put(resource string) {
	const object = `{"metadata":{"namespace":"shop","name":"x","uid":%q,"resourceVersion":"%d","creationTimestamp":%q,
		"annotations":{"copy":"ZQX"}},"spec":%[2]d}`

	a.with(func() {
		a.revision++
		a.objects[resource] = fmt.Sprintf(object, resource, a.revision, time.Now().Format(time.RFC3339))
	})
}

func (a *fakeAPI) request(verb string, opt watchers.ListOptions) (err error) {
	key := verb + " " + opt.GVR.Resource + "/" + opt.Namespace
	a.with(func() {
		a.requests[key]++
		err = a.refusals[key]
	})

	return err
}

func (a *fakeAPI) Resources(context.Context) (served *cluster.Resources, _ error) {
	a.with(func() { served = &cluster.Resources{List: slices.Clone(a.resources)} })
	return served, nil
}

func (a *fakeAPI) Get(_ context.Context, gvr schema.GroupVersionResource, _, name string) (object []byte, _ error) {
	a.with(func() { object = fmt.Appendf(nil, `{"metadata":{"uid":%q}}`, a.uid) })
	return object, a.request("get", watchers.ListOptions{GVR: gvr, Namespace: name})
}

func (a *fakeAPI) List(ctx context.Context, opt watchers.ListOptions) (page watchers.Page, _ error) {
	var delay time.Duration
	defer a.with(func() { a.listing-- })

	a.with(func() {
		a.listing++
		delay, a.mostListing = a.delays[opt.GVR.Resource], max(a.mostListing, a.listing)
		page.ResourceVersion = strconv.Itoa(a.revision)
		if object := a.objects[opt.GVR.Resource]; object != "" {
			page.Items = [][]byte{[]byte(object)}
		}
	})

	if delay > 0 && !run.Sleep(ctx, delay, nil) {
		return watchers.Page{}, ctx.Err()
	}
	return page, a.request("list", opt)
}

func (a *fakeAPI) Watch(ctx context.Context, opt watchers.ListOptions, _ string, _ func(watch.EventType, []byte) error) error {
	if err := a.request("watch", opt); err != nil {
		return err
	}

	a.with(func() { a.open++; a.mostOpen = max(a.mostOpen, a.open) })
	defer a.with(func() { a.open-- })

	run.Sleep(ctx, 5*time.Minute, nil)
	return nil
}

func (a *fakeAPI) LastHeard() time.Time { return time.Now() }

func (a *fakeAPI) IsSilent() (silent bool) {
	a.with(func() { silent = a.silent })
	return silent
}

func withCollector(t *testing.T, test func(*testing.T, *fakeAPI, *Collector)) {
	synctest.Test(t, func(t *testing.T) {
		api := &fakeAPI{uid: "a", revision: 100, objects: map[string]string{}, refusals: map[string]error{}, requests: map[string]int{}}
		api.delays = map[string]time.Duration{}
		api.serve("", "configmaps", "secrets")

		group := run.NewGroup(t.Context(), func(p run.Panic) { t.Errorf("panic: %v\n%s", p.Value, p.Stack) })
		defer group.Stop()

		test(t, api, New(group, Options{API: api, Memory: versions.Limits{Size: 1 << 30}, Fallback: []string{"shop"}}))
	})
}

// pass moves the bubble's clock.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func wantChanges(t *testing.T, c *Collector, want string) {
	t.Helper()

	var got []string
	c.Stores()[0].Changes(t.Context(), &versions.Cursor{}, versions.Visitor{
		Gap: func(gap versions.Gap) { got = append(got, gap.Why) },
		Change: func(change versions.Write) {
			got = append(got, change.Resource.Name)
			if change.Resource.Name == "secrets" && strings.Contains(string(change.After), "ZQX") {
				t.Errorf("a Secret has its annotations: %s", change.After)
			}
		},
	})

	if slices.Sort(got); strings.Join(slices.Compact(got), ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func isWatched(c *Collector, resource, namespace string) bool {
	return slices.ContainsFunc(c.Status().Streams, func(s StreamStatus) bool {
		return s.Watched && s.Resource.Name == resource && s.Namespace == namespace
	})
}

func TestKindsWithObjectsGetTheWatches(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.serve("coordination.k8s.io", "leases")
		api.serve("discovery.k8s.io", "endpointslices")
		for i := range 80 {
			api.serve("example.com", fmt.Sprint("k", i))
		}
		api.put("k79")

		if pass(time.Hour); len(api.requests) > 0 || c.Status() != nil {
			t.Fatalf("before it was asked: %v", api.requests)
		}

		c.Collect("")
		if pass(time.Second); !isWatched(c, "k79", "") || isWatched(c, "k70", "") || c.Status().Starting {
			t.Errorf("got %+v", c.Status())
		}

		api.put("k70")
		api.serve("example.com", "late")
		api.put("late")
		pass(11 * time.Minute)

		wantChanges(t, c, "k70, late")
		if api.mostOpen != MaxWatches || !isWatched(c, "k70", "") || api.requests["list leases/"]+api.requests["list endpointslices/"] > 0 {
			t.Errorf("%d watches at once; requests: %v", api.mostOpen, api.requests)
		}
	})
}

func TestATenantCollectsWhatItMay(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		for _, request := range []string{"list configmaps/", "list secrets/", "watch secrets/shop"} {
			api.refusals[request] = apierrors.NewForbidden(schema.GroupResource{}, "", nil)
		}

		c.Collect("")
		pass(time.Second)
		api.put("secrets")
		pass(20 * time.Minute)

		wantChanges(t, c, "secrets")
		if !isWatched(c, "configmaps", "shop") || api.requests["list configmaps/"] != 1 || api.requests["watch secrets/shop"] != 1 {
			t.Errorf("requests: %v", api.requests)
		}
	})
}

func TestAllNamespacesReplaceOne(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.put("configmaps")
		c.Collect("shop")
		pass(time.Second)
		c.Collect("team-*")
		pass(time.Second)

		wantChanges(t, c, "")
		if api.open != 2 || !isWatched(c, "configmaps", "") {
			t.Errorf("%d watches: %+v", api.open, c.Status())
		}
	})
}

func TestInterruptionsAreGaps(t *testing.T) {
	for why, interrupt := range map[string]func(*fakeAPI, *Collector){
		"fathom or this machine was suspended": func(_ *fakeAPI, c *Collector) { c.current.suspendedAt.Store(new(time.Now())) },
		"etcd was restored":                    func(api *fakeAPI, _ *Collector) { api.with(func() { api.revision = 50 }) },
		"the collection was stopped": func(_ *fakeAPI, c *Collector) {
			c.Stop()
			pass(time.Minute)
			c.Collect("")
		},
		"the watch expired (410)": func(api *fakeAPI, _ *Collector) {
			api.with(func() { api.refusals["watch configmaps/"] = apierrors.NewResourceExpired("too old") })
		},
	} {
		withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
			c.Collect("")
			pass(time.Second)
			api.put("configmaps")
			interrupt(api, c)
			pass(15 * time.Minute)

			wantChanges(t, c, "configmaps, "+why)
			if n := api.requests["watch configmaps/"]; n > 15 {
				t.Errorf("%s: %d attempts, want a backoff", why, n)
			}
		})
	}
}

func TestAnotherClusterEndsTheRecording(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		c.Record(t.TempDir(), versions.Limits{Size: 1 << 30})
		c.Collect("")
		pass(time.Second)
		before := c.Stores()

		api.with(func() { api.uid = "b" })
		pass(time.Minute)

		text, failed := c.DescribeRecording()
		if after := c.Stores(); !failed || !strings.Contains(text, "another cluster") || len(before) != 2 || len(after) != 1 || after[0] == before[0] {
			t.Errorf("got %q, and %d stores", text, len(after))
		}
	})
}

func TestStatesAreUnknownWhileTheConnectionStalls(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		c.Collect("")
		began := time.Now()

		for _, silent := range []bool{false, true, false} {
			api.with(func() { api.silent = silent })
			pass(21 * time.Second)
		}

		for after, known := range map[time.Duration]bool{10 * time.Second: true, 30 * time.Second: false, 55 * time.Second: true} {
			if _, err := c.Stores()[0].At(began.Add(after)); (err == nil) != known {
				t.Errorf("after %v: %v", after, err)
			}
		}
		wantChanges(t, c, "")
	})
}

func TestASecondCollectorTakesOverTheRecording(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, first *Collector) {
		dir, second := t.TempDir(), New(first.group, first.options)
		api.serve("example.com", "doomed")
		api.put("doomed")

		for _, c := range []*Collector{first, second} {
			c.Record(dir, versions.Limits{})
			c.Collect("")
			pass(3 * time.Second)
		}
		if text, _ := second.DescribeRecording(); !strings.Contains(text, "another fathom records") {
			t.Errorf("beside the first: %s", text)
		}

		first.Stop()
		api.with(func() {
			api.resources = api.resources[:2]
			api.refusals["list doomed/"] = apierrors.NewNotFound(schema.GroupResource{}, "")
		})
		pass(2 * time.Minute)

		deleted := false
		second.Stores()[1].Changes(t.Context(), &versions.Cursor{}, versions.Visitor{Change: func(change versions.Write) {
			deleted = change.Deleted && change.Before != nil
		}})
		if text, _ := second.DescribeRecording(); !strings.HasPrefix(text, "recording to") || !deleted {
			t.Errorf("after the first: %s; the object of the deleted CRD has its row: %v", text, deleted)
		}
	})
}

func TestANamespaceIsCollectedOnceItExists(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.refusals["get namespaces/shop"] = apierrors.NewNotFound(schema.GroupResource{}, "shop")
		c.Collect("shop")

		if pass(time.Minute); api.mostOpen > 0 || c.Status().Describe() != "shop (not found)" {
			t.Errorf("%d watches for %s", api.mostOpen, c.Status().Describe())
		}

		api.with(func() { clear(api.refusals) })
		api.put("configmaps")
		pass(probeEvery)
		wantChanges(t, c, "configmaps")
	})
}

func TestAnAdministratorContinuesATenantsRecording(t *testing.T) {
	withCollector(t, func(t *testing.T, _ *fakeAPI, c *Collector) {
		dir := t.TempDir()
		tenants, err := versions.Record(dir, "shop/a", versions.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		tenants.Close()

		c.Record(dir, versions.Limits{})
		c.Collect("")
		if pass(time.Second); !c.IsRecording() {
			t.Error(c.DescribeRecording())
		}
	})
}
