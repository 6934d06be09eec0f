package keys

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/test/kit/testactions"
)

// chosen returns the action after the user has made a choice for what has outdated its confirmation.
func chosen(action actions.Action, outdated actions.Outcome, choice actions.Choice) actions.Action {
	busy := action.Busy().Merge(actions.BusyAfter([]actions.Outcome{outdated}))
	busy.Choice = choice

	return action.WithBusy(busy)
}

// choose makes any choice, or none.
func (w *safetyWatch) choose(action actions.Action, outdated actions.Outcome) actions.Action {
	action = chosen(action, outdated, actions.Choice(w.random.IntN(3)))

	w.included = ""
	if action.Busy().Choice == actions.Include {
		w.included = action.Busy().Names(100)
	}
	return action
}

// Over a slow link, a heartbeat arrives during every round trip.
func TestHeartbeatWithTheSameValueOutdatesNothing(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))
	lease := clientv3.WithLease(o.grant(3600))
	beat := func() { o.put("/service/status", "up", lease) }

	for name, batch := range map[string]func() *etcdactions.Batch{
		"prefix": func() *etcdactions.Batch { return etcdactions.MoveKeys(prefix("/service/"), "/moved/") },
		"marks":  func() *etcdactions.Batch { return etcdactions.MoveKeys(o.shownKeys("/service/"), "/moved/") },
	} {
		o.remove("/moved/", clientv3.WithPrefix())
		o.put("/service/k", "v")
		beat()

		move := batch()
		beat()
		_, run := o.confirm(move.Action(), move.Target(), "")
		beat()

		p.set(flavour{}, func(apply func() error) error {
			if o.contents()["/moved/status"] == "" {
				beat()
			}
			return apply()
		})
		if outcome := run(); outcome.Status != actions.Done || len(o.get("/service/").Kvs) > 0 || len(o.get("/moved/").Kvs) != 2 {
			t.Errorf("%s: %s: %v", name, outcome.Message, o.contents())
		}
	}
}

func TestIncludedKeyIsRecordedAsItWasDeleted(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))
	for _, name := range []string{"quiet", "counter", "password", "later"} {
		o.put("/app/"+name, "first-"+name)
	}

	batch := etcdactions.DeleteKeys(prefix("/app/"))
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	o.put("/app/counter", "1")
	o.put("/app/password", password)
	action := chosen(batch.Action(), run(), actions.Include)

	// The choice is only for the keys that were named.
	_, run = o.confirm(action, batch.Target(), "")
	o.put("/app/later", "hotfix")
	if left, why := actions.AskAgain([]actions.Outcome{run()}); len(left) != 1 || !strings.Contains(why, "/app/later") {
		t.Fatalf("not asked again: %q, %v", why, o.contents())
	}

	_, run = o.confirm(action, batch.Target(), "")
	o.put("/app/password", "Ab1vLm2xPw92")
	count := 1
	p.set(flavour{}, func(apply func() error) error {
		if count < 4 {
			count++
			o.put("/app/counter", fmt.Sprint(count))
		}
		return apply()
	})

	outcome := run()
	p.set(flavour{}, nil)
	o.want(outcome, actions.Done, map[string]string{"/app/password": "Ab1vLm2xPw92"})
	testactions.WantContains(t, outcome.Message, "3 keys deleted", "1 key that undo could not restore: /app/password")

	o.want(o.undo(outcome), actions.Done, map[string]string{"/app/password": "Ab1vLm2xPw92", "/app/quiet": "first-quiet", "/app/counter": "4", "/app/later": "hotfix"})
}

func TestIncludedKeyThatIsNeverStillIsSkipped(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))
	o.put("/app/quiet", "x")
	o.put("/app/counter", "first")

	batch := etcdactions.DeleteKeys(prefix("/app/"))
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	o.put("/app/counter", "0")
	_, run = o.confirm(chosen(batch.Action(), run(), actions.Include), batch.Target(), "")

	count := 0
	p.set(flavour{}, func(apply func() error) error {
		count++
		o.put("/app/counter", fmt.Sprint(count))
		return apply()
	})

	outcome := run()
	p.set(flavour{}, nil)
	o.want(outcome, actions.Done, map[string]string{"/app/counter": fmt.Sprint(count)})
	testactions.WantContains(t, outcome.Message, "written faster than fathom can follow: /app/counter")
}

func TestGrowingPrefix(t *testing.T) {
	o := newOperator(startEtcd(t, 1))

	for choice, want := range map[actions.Choice]map[string]string{
		actions.Skip:    {"/new/1": "x", "/new/2": "x", "/old/3": "x"},
		actions.Include: {"/new/1": "x", "/new/2": "x", "/new/3": "x"},
	} {
		o.remove("/", clientv3.WithPrefix())
		o.put("/old/1", "x")

		batch := etcdactions.MoveKeys(prefix("/old/"), "/new/")
		_, run := o.confirm(batch.Action(), batch.Target(), "")
		o.put("/old/2", "x")

		action := chosen(batch.Action(), run(), choice)
		testactions.WantContains(t, action.Busy().Names(3), "new keys under /old/")

		_, run = o.confirm(action, batch.Target(), "")
		o.put("/old/3", "x")
		o.want(run(), actions.Done, want)
	}
}

func TestIncludingAnOriginalDoesNotIncludeItsDestination(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))
	o.put("/a/status", "0")

	batch := etcdactions.MoveKeys(prefix("/a/"), "/b/")
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	o.put("/a/status", "1")
	_, run = o.confirm(chosen(batch.Action(), run(), actions.Include), batch.Target(), "")
	o.put("/a/status", "2")

	p.set(flavour{}, func(apply func() error) error {
		o.put("/b/status", "theirs")
		return apply()
	})
	o.want(run(), actions.Conflict, map[string]string{"/a/status": "2", "/b/status": "theirs"})
}

func TestCopyAsksAgainIfItsOriginalChanges(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/a/k", "same")
	o.put("/b/k", "same")

	batch := etcdactions.CopyKeys(prefix("/a/"), "/b/")
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	o.put("/a/k", "unshown")
	o.want(run(), actions.Conflict, map[string]string{"/a/k": "unshown", "/b/k": "same"})
}

func TestKeyThatChangesBeforeItsTurnOnKine(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))

	for choice, want := range map[actions.Choice]map[string]string{
		actions.Skip:    {"/b/first": "x", "/a/status": "2"},
		actions.Include: {"/b/first": "x", "/b/status": "2"},
	} {
		p.set(flavour{isKine: true}, nil)
		o.remove("/", clientv3.WithPrefix())
		o.put("/a/first", "x")
		o.put("/a/status", "0")

		batch := etcdactions.MoveKeys(prefix("/a/"), "/b/")
		_, run := o.confirm(batch.Action(), batch.Target(), "")
		o.put("/a/status", "1")
		_, run = o.confirm(chosen(batch.Action(), run(), choice), batch.Target(), "")

		var once sync.Once
		p.set(flavour{isKine: true}, func(apply func() error) error {
			once.Do(func() { o.put("/a/status", "2") })
			return apply()
		})
		o.want(run(), actions.Done, want)
	}
}
