package collect

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"fathom/watchers"
	"fathom/watchers/versions"
)

func (a *fakeAPI) serveSlowly(group string, kinds int, delay time.Duration) {
	for i := range kinds {
		name := fmt.Sprint(group, i)
		a.delays[name] = delay
		a.serve(group, name)
	}
}

func TestKindsThatHangDelayNoOthers(t *testing.T) {
	for _, hanging := range []int{3, 40} {
		withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
			api.serveSlowly("fruit", hanging, time.Hour)
			api.serve("example.com", "widgets")
			api.serve("", "pods")

			c.Collect("shop,bank")
			if pass(2 * time.Second); !isWatched(c, "pods", "bank") || !isWatched(c, "widgets", "bank") {
				t.Errorf("behind %d kinds: %+v", hanging, c.Status())
			}

			pass(overdueAfter)
			isMisreported := func(s StreamStatus) bool { return (s.Err == errNoResponse) != (s.Resource.Group == "fruit") }
			if status := c.Status(); status.Starting || slices.ContainsFunc(status.Streams, isMisreported) {
				t.Errorf("the status does not name the %d kinds: %+v", hanging, status)
			}

			pass(20 * time.Minute)
			api.serve("fruit", "healthy")
			if pass(discoverEvery + time.Second); !isWatched(c, "healthy", "bank") {
				t.Errorf("the retries of %d kinds delay a new one", hanging)
			}

			api.with(func() { clear(api.delays) })
			if pass(longestBackoff + requestTimeout); c.Status().CollectedSince("fruit2.fruit", "shop,bank").IsZero() {
				t.Errorf("after the repair: %+v", c.Status())
			}
		})
	}
}

func TestConcurrentListsAreBounded(t *testing.T) {
	for delay, want := range map[time.Duration]int{10 * time.Millisecond: 1, time.Hour: mostReads + 1} {
		withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
			for _, group := range []string{"a", "b", "c", "d", "e", "f"} {
				api.serveSlowly(group, 10, delay)
			}
			api.serve("", "pods")

			c.Collect("")
			if pass(9 * time.Second); api.mostListing != want || !isWatched(c, "pods", "") {
				t.Errorf("lists of %v: %d at once, want %d and the pods", delay, api.mostListing, want)
			}
		})
	}
}

func TestAnOvertakenListKeepsItsRevision(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.serveSlowly("fruit", 1, 20*time.Second)
		api.serve("", "pods")

		c.Collect("")
		pass(time.Millisecond)
		api.put("configmaps")
		pass(time.Minute)

		wantChanges(t, c, "") // its lower revision is no restore of etcd
		if slow := c.current.streams[2]; slow.Resource.Name != "fruit0" || !slow.inMainEtcd || slow.watch == nil {
			t.Errorf("%+v", slow)
		}
	})
}

func TestAListFromBeforeARestoreIsDiscarded(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.serveSlowly("fruit", 1, 20*time.Second)
		c.Record(t.TempDir(), versions.Limits{})
		c.Collect("")

		pass(time.Second)
		api.with(func() { api.revision = 50 })
		pass(34 * time.Second)

		if slow := c.current.streams[2]; slow.version != "50" || slow.watch == nil {
			t.Errorf("%+v", slow)
		}
	})
}

// pagedAPI has 100 pages of the group fruit, with one new object on each.
type pagedAPI struct{ *fakeAPI }

func (a pagedAPI) List(ctx context.Context, opt watchers.ListOptions) (watchers.Page, error) {
	const object = `{"metadata":{"namespace":"shop","name":"x%d","uid":"%[1]d","resourceVersion":"1","creationTimestamp":%q}}`

	page, err := a.fakeAPI.List(ctx, opt)
	if number := len(opt.Continue); opt.GVR.Group == "fruit" && number < 100 {
		page.Items = [][]byte{fmt.Appendf(nil, object, number, time.Now().Add(time.Second).Format(time.RFC3339))}
		page.Continue = opt.Continue + "."
	}

	return page, err
}

func TestALongListLetsOthersPass(t *testing.T) {
	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.serveSlowly("fruit", 1, slowAfter/2)
		api.serve("", "pods")
		c.options.API = pagedAPI{api}

		c.Collect("")
		if pass(longestTurn); !isWatched(c, "pods", "") || isWatched(c, "fruit0", "") || !c.Status().Starting {
			t.Errorf("during the list: %+v", c.Status())
		}

		pass(time.Minute)
		created := 0
		c.Stores()[0].Changes(t.Context(), &versions.Cursor{}, versions.Visitor{Change: func(versions.Write) { created++ }})

		if created != 100 || !isWatched(c, "fruit0", "") {
			t.Errorf("%d of 100 objects: %+v", created, c.Status())
		}
	})
}
