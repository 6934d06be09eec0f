package keys

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/test/kit/testactions"
)

func TestUndoOfAMoveKeepsASharedPassword(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/api/password", password)
	o.put("/app/worker/password", password)

	moved := o.run(etcdactions.MoveKeys(prefix("/app/"), "/new/"))
	o.put("/new/worker/password", "rotated-Value-77")

	undone := o.undo(moved)
	o.want(undone, actions.Done, map[string]string{"/app/api/password": password, "/new/worker/password": "rotated-Value-77"})
	testactions.WantContains(t, undone.Message, "written since: /new/worker/password.")
}

func TestCopyStaysIfItsOriginalCannotGoBack(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/a", "1")
	o.put("/app/b", "2")

	moved := o.run(etcdactions.MoveKeys(prefix("/app/"), "/new/"))
	o.put("/app/b", "theirs")

	undone := o.undo(moved)
	o.want(undone, actions.Done, map[string]string{"/app/a": "1", "/app/b": "theirs", "/new/b": "2"})
	testactions.WantContains(t, undone.Message, "created again since: /app/b.", "whose original cannot be restored: /new/b.")
}

// testdata has the records as 0.7.0 wrote them for the same changes, on a new etcd.
func TestRecordsOf070AreUndoneByTheNewRules(t *testing.T) {
	for name, c := range map[string]struct {
		change *etcdactions.Batch
		theirs string // a key that another client writes afterwards
		want   map[string]string
	}{
		"move": {
			etcdactions.MoveKeys(prefix("/app/"), "/new/"), "/new/worker/password",
			map[string]string{"/app/api/password": password, "/app/host": "db", "/new/worker/password": "theirs"},
		},
		"move-recreated": {
			etcdactions.MoveKeys(prefix("/app/"), "/new/"), "/app/host",
			map[string]string{"/app/api/password": password, "/app/host": "theirs", "/new/host": "db", "/app/worker/password": password},
		},
		"lease": {
			etcdactions.LeaseKeys(prefix("/app/"), etcdactions.Lease{ID: 0x77}), "/app/worker/password",
			map[string]string{"/app/api/password": password, "/app/host": "db", "/app/worker/password": "theirs"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOperator(startEtcd(t, 1))
			o.grantWithID(0x77)
			o.put("/app/api/password", password)
			o.put("/app/host", "db")
			o.put("/app/worker/password", password)

			changed := o.run(c.change)
			kind, _, _ := strings.Cut(name, "-")
			record, err := os.ReadFile("testdata/0.7.0-" + kind + ".json")
			testactions.Must(t, err)

			ofThisEtcd := strings.Replace(string(record), "ETCDID", fmt.Sprintf("%x", o.get("/").Header.ClusterId), 1)
			testactions.Must(t, o.rig.Journal.Keep(changed.AuditID, []byte(ofThisEtcd)))
			o.restart(o.rig.Journal.Path())

			o.put(c.theirs, "theirs")
			o.want(o.undo(changed), actions.Done, c.want)
		})
	}
}

// On kine, 0.7.0 recorded a copy without its original if it was stopped between the two.
func TestHalfMoveOf070KeepsItsCopy(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/a", "1")
	moved := o.run(etcdactions.MoveKeys(prefix("/app/"), "/new/"))

	record := fmt.Sprintf(`{"format":3,"action":"keys.move","target":{"Kind":"Key","Resource":"keys","Name":"/app/"},
		"batch":{"keys":[{"name":%q,"is":{"text":"1"},"revision":3}],"etcdID":"%x"}}`, base64.StdEncoding.EncodeToString([]byte("/new/a")), o.get("/").Header.ClusterId)
	testactions.Must(t, o.rig.Journal.Keep(moved.AuditID, []byte(record)))

	o.want(o.undo(moved), actions.Refused, map[string]string{"/new/a": "1"})
}

func TestInterruptedChangeSaysWhatIsKnownToBeDone(t *testing.T) {
	o, p := behindProxy(startEtcd(t, 1))
	o.restart(o.rig.Journal.Path())
	for i := range 300 {
		o.put(fmt.Sprint("/app/", i), "x")
	}
	before := o.contents()

	writes := 0
	p.set(flavour{}, func(apply func() error) error {
		if writes++; writes < 3 {
			return apply()
		}
		p.isDown.Store(true)
		return errDown
	})
	outcome := o.run(etcdactions.DeleteKeys(prefix("/app/")))
	p.set(flavour{}, nil)

	if testactions.WantContains(t, outcome.Message, "256 of 300 keys deleted, with 44 more in the last transaction"); outcome.Status != actions.Unknown {
		t.Errorf("the outcome is %s", outcome.Status)
	}

	// As after a kill, the journal has only the intent.
	journalled, err := os.ReadFile(o.rig.Journal.Path())
	testactions.Must(t, err)
	intent, _, _ := strings.Cut(string(journalled), "\n")
	testactions.Must(t, os.WriteFile(o.rig.Journal.Path(), []byte(intent+"\n"), 0o600))
	o.restart(o.rig.Journal.Path())

	past, err := o.rig.Past(t.Context(), 1)
	testactions.Must(t, err)
	testactions.WantContains(t, past[0].Message, "Known to be done: 256 of 300 keys.")
	o.want(o.undo(outcome), actions.Done, before)
}

func TestTransactionsShrinkToEtcdsLimits(t *testing.T) {
	for name, limit := range map[string]func(*embed.Config){
		"--max-txn-ops":       func(c *embed.Config) { c.MaxTxnOps = 5 },
		"--max-request-bytes": func(c *embed.Config) { c.MaxRequestBytes = 20_000 },
	} {
		t.Run(name, func(t *testing.T) {
			o, p := behindProxy(startEtcd(t, 1, limit))
			for i := range 100 {
				o.put(fmt.Sprint("/old/", i), strings.Repeat("x ", 4000)) // the first transaction is too large for gRPC too
			}
			before := o.contents()

			p.set(flavour{}, func(apply func() error) error {
				err := apply()
				if all, _ := o.Get(t.Context(), "/", clientv3.WithPrefix(), clientv3.WithCountOnly()); all.Count != 100 {
					t.Errorf("a move was split: there are %d keys", all.Count)
				}
				return err
			})

			moved := o.run(etcdactions.MoveKeys(prefix("/old/"), "/new/"))
			if moved.Status != actions.Done || len(o.get("/new/").Kvs) != 100 {
				t.Fatalf("%s: %s", moved.Status, moved.Message)
			}
			o.want(o.undo(moved), actions.Done, before)
		})
	}
}

func TestRuleAgainstDeletingRefusesToMakeKeysExpire(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	lease := o.grant(3600)
	o.put("/app/a", "x")
	o.put("/leased/a", "y", clientv3.WithLease(lease))
	before := o.contents()

	o.rig.SetRules(false, "{for: delete, deny: true, because: Nothing is deleted here.}")
	for _, batch := range []*etcdactions.Batch{
		etcdactions.LeaseKeys(prefix("/app/"), etcdactions.Lease{TTL: 2 * time.Second}),
		etcdactions.LeaseKeys(prefix("/leased/"), etcdactions.Lease{TTL: 2 * time.Second}),
		etcdactions.LeaseKeys(prefix("/app/"), etcdactions.Lease{ID: int64(lease)}),
		etcdactions.CopyKeys(prefix("/leased/"), "/app/"),
	} {
		outcome := o.run(batch)
		o.want(outcome, actions.Refused, before)
		testactions.WantContains(t, outcome.Message, "Nothing is deleted here.")

		o.want(o.rig.RunAll(batch.Action(), "", batch.Target())[0], actions.Denied, before) // a rule that came after the confirmation
	}

	o.want(o.run(etcdactions.LeaseKeys(prefix("/leased/"), etcdactions.Lease{})), actions.Done, map[string]string{"/app/a": "x", "/leased/a": "y"})
}

func TestUndoOfACopyStoresNoPassword(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/password", "sunflower")

	copied := o.run(etcdactions.CopyKeys([]etcdactions.Span{{Key: "/app/password"}}, "/app/x"))
	o.want(o.undo(copied), actions.Done, map[string]string{"/app/password": "sunflower"})

	for path, text := range o.stateFiles() {
		if strings.Contains(string(text), "sunflower") {
			t.Errorf("%s has the password: %s", path, text)
		}
	}
}
