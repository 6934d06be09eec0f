package keys

import (
	"bytes"
	stdcmp "cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/cluster"
	"fathom/test/kit/testactions"
	"fathom/watchers/etcd/export"
)

const password = "Zq8vLm2xPw91"

// operator confirms and runs changes as the dialog does.
type operator struct {
	*etcd
	rig *testactions.Rig
	// beforeSending sees what fathom writes to its connections. It may be nil.
	beforeSending func([]byte)
	through       string // the address of a proxy, or ""
}

type tappedConn struct {
	net.Conn
	operator *operator
}

func (c tappedConn) Write(p []byte) (int, error) {
	if tap := c.operator.beforeSending; tap != nil {
		tap(p)
	}

	return c.Conn.Write(p)
}

func newOperator(e *etcd) *operator { return newOperatorWith(e, nil) }

// newOperatorWith connects with some ETCDCTL variables.
func newOperatorWith(e *etcd, variables map[string]string) *operator {
	options := cluster.Options{KubeOptional: true, Flags: &cluster.Flags{KubeConfig: new(os.DevNull)}, Etcd: cluster.EtcdOptions{
		Endpoints: e.urls, Env: func(name string) string { return variables[name] }, HostRoot: e.TempDir(),
	}}

	o := &operator{etcd: e}
	options.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, stdcmp.Or(o.through, address))
		return tappedConn{conn, o}, err
	}

	o.rig = testactions.Connect(e.T, options, etcdactions.Known())
	return o
}

// confirm returns the confirmation, and what runs it.
func (o *operator) confirm(action actions.Action, target actions.Target, input string) (actions.Preview, func() actions.Outcome) {
	preview, err := o.rig.Preview(o.Context(), action, target, input)

	return preview, func() actions.Outcome {
		if err != nil {
			return actions.OutcomeOf(err)
		}

		o.rig.Said = map[string]actions.Preview{target.UID: preview}
		return o.rig.RunAll(action, input, target)[0]
	}
}

func (o *operator) run(batch *etcdactions.Batch) actions.Outcome {
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	return run()
}

func (o *operator) undo(change actions.Outcome) actions.Outcome {
	o.Helper()

	record, err := o.rig.Kept(change)
	testactions.Must(o.T, err)
	action, target, input, err := etcdactions.Back(record, nil)
	testactions.Must(o.T, err)

	_, run := o.confirm(action, target, input)
	return run()
}

func (o *operator) want(outcome actions.Outcome, status actions.Status, contents map[string]string) {
	o.Helper()

	if diff := cmp.Diff(contents, o.contents()); outcome.Status != status || diff != "" {
		o.Fatalf("%s, want %s: %s\n%s", outcome.Status, status, outcome.Message, diff)
	}
}

func prefix(key string) []etcdactions.Span { return []etcdactions.Span{{Key: key, IsPrefix: true}} }

func textOf(p actions.Preview) string { return strings.Join(testactions.Lines(p), "\n") }

func TestPrefixIsDeletedWithoutItsNeighbours(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	for _, key := range []string{"/app", "/app/a", "/app/b", "/app/c/d", "/app2/x"} {
		o.put(key, "x")
	}

	batch := etcdactions.DeleteKeys(prefix("/app/"))
	preview, run := o.confirm(batch.Action(), batch.Target(), "")
	if testactions.WantContains(t, textOf(preview), "3 keys will be deleted", "/app/c/d"); preview.Destroys {
		t.Error("a deletion that undo can restore requires the name")
	}

	o.put("/app/late", "x")
	if left, why := actions.AskAgain([]actions.Outcome{run()}); len(left) != 1 || !strings.Contains(why, "/app/late") || len(o.contents()) != 6 {
		t.Fatalf("a key that was not shown: %q, %v", why, o.contents())
	}

	o.want(o.run(batch), actions.Done, map[string]string{"/app": "x", "/app2/x": "x"})
}

func TestMoveNamesWhatItOverwrites(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	for key, value := range map[string]string{"/a/1": "x", "/a/2": "x", "/b/1": "x", "/b/2": "other"} {
		o.put(key, value)
	}

	batch := etcdactions.MoveKeys(prefix("/a/"), "/b/")
	preview, _ := o.confirm(batch.Action(), batch.Target(), "")
	testactions.WantContains(t, textOf(preview), "overwritten in 1 key: /b/2.")
}

func TestImportWithoutValuesWarns(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/a", "x")

	batch := etcdactions.ImportKeys([]*mvccpb.KeyValue{{Key: []byte("/app/a")}, {Key: []byte("/app/b")}})
	preview, _ := o.confirm(batch.Action(), batch.Target(), "")
	testactions.WantContains(t, textOf(preview), "The value will be emptied for 1 key: /app/a.")
}

func TestUndoLeavesTheSameKeys(t *testing.T) { proveUndo(startEtcd(t, 1), 6) }

func proveUndo(e *etcd, rounds int) {
	o, random := newOperator(e), rand.New(rand.NewPCG(1, 106))
	lease := e.grant(3600)
	name := func() string { return fmt.Sprintf("/app/%c/%d", 'a'+random.IntN(3), random.IntN(200)) }
	value := func() []byte { return [][]byte{nil, {0, 0xff}, fmt.Append(nil, "v", random.IntN(50))}[random.IntN(3)] }

	for range 500 {
		e.put(name(), string(value()), clientv3.WithLease(lease*clientv3.LeaseID(random.IntN(2))))
	}

	change := func() *etcdactions.Batch {
		spans := prefix(name()[:len("/app/a/")+random.IntN(2)])
		switch to := fmt.Sprintf("/app/%c/", 'a'+random.IntN(5)); random.IntN(5) {
		case 0:
			return etcdactions.DeleteKeys(append(spans, etcdactions.Span{Key: name()}))
		case 1:
			return etcdactions.CopyKeys(spans, to)
		case 2:
			return etcdactions.MoveKeys(spans, to)
		case 3:
			return etcdactions.LeaseKeys(spans, []etcdactions.Lease{{}, {ID: int64(lease)}, {TTL: time.Hour}}[random.IntN(3)])
		default:
			return etcdactions.ImportKeys([]*mvccpb.KeyValue{{Key: []byte(name()), Value: value()}, {Key: []byte("/new\xff"), Value: value(), Lease: 7}})
		}
	}

	for range rounds {
		var done []actions.Outcome
		var before []map[string]string

		for len(done) < 4 {
			contents := o.contents()
			if outcome := o.run(change()); outcome.Status == actions.Done {
				done, before = append(done, outcome), append(before, contents)
			} else {
				o.want(outcome, actions.Refused, contents)
			}
		}

		for i, outcome := range slices.Backward(done) {
			o.want(o.undo(outcome), actions.Done, before[i])
		}
	}
}

func TestInterruptedMoveLosesNothingAndIsUndone(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	for i := range 200 {
		o.put(fmt.Sprintf("/old/%03d", i), fmt.Sprint(i))
	}
	before := o.contents()

	// Another client writes a key after the last check, so the second transaction fails.
	var interfere sync.Once
	o.beforeSending = func(request []byte) {
		if bytes.Contains(request, []byte("/new/100")) && bytes.Contains(request, []byte("/old/100")) {
			interfere.Do(func() { o.put("/old/100", "theirs") })
		}
	}

	batch := etcdactions.MoveKeys(prefix("/old/"), "/new/")
	_, run := o.confirm(batch.Action(), batch.Target(), "")
	outcome := run()
	if testactions.WantContains(t, outcome.Message, "/old/100 was modified", "64 of 200 keys moved"); len(o.contents()) != 200 {
		t.Errorf("%d keys are left", len(o.contents()))
	}

	before["/old/100"] = "theirs"
	o.want(o.undo(outcome), actions.Done, before)
}

func TestMaskedValuesStayOutOfTheUndoRecord(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/db/password", password)
	o.put("/db/note", "log in with "+password)
	o.put("/db/host", "pg")
	before := o.contents()

	renamed := o.run(etcdactions.MoveKeys([]etcdactions.Span{{Key: "/db/password"}}, "/db/plain"))
	o.want(o.undo(renamed), actions.Done, before)
	o.want(o.undo(o.run(etcdactions.MoveKeys(prefix("/db/"), "/old/"))), actions.Done, before)

	batch := etcdactions.DeleteKeys(prefix("/db/"))
	preview, run := o.confirm(batch.Action(), batch.Target(), "")
	if testactions.WantContains(t, textOf(preview), "Undo cannot restore 2 keys"); !preview.Destroys {
		t.Error("losing a password does not require the name")
	}
	o.want(o.undo(run()), actions.Done, map[string]string{"/db/host": "pg"})

	records, _ := filepath.Glob(filepath.Join(filepath.Dir(o.rig.Journal.Path()), "undo", "*.json"))
	for _, file := range append(records, o.rig.Journal.Path()) {
		if text, err := os.ReadFile(file); err != nil || bytes.Contains(text, []byte(password)) || len(records) != 6 {
			t.Errorf("%s, one of %d records: %v\n%s", file, len(records), err, text)
		}
	}
}

func TestRulesAndTheNameApplyToEachKey(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/registry/pods/shop/web", "x")
	o.put("/app/a", "x")
	before := o.contents()

	batch := etcdactions.CopyKeys(prefix("/app/"), "/registry/pods/shop/")
	preview, _ := o.confirm(batch.Action(), batch.Target(), "")
	if testactions.WantContains(t, textOf(preview), "bypasses the API server"); !preview.Destroys {
		t.Error("a write under the prefix of Kubernetes does not require the name")
	}

	o.rig.SetRules(false, "{for: delete, in: shop, deny: true, because: it is the rule}")
	o.want(o.run(etcdactions.DeleteKeys(prefix("/"))), actions.Refused, before)
	o.want(o.run(etcdactions.MoveKeys(prefix("/registry/"), "/old/")), actions.Refused, before)
}

func TestExportIsWhatEtcdctlPrints(t *testing.T) {
	o := newOperator(startEtcd(t, 1))
	o.put("/app/\xff", "\x00\x01")
	o.put("/app/empty", "", clientv3.WithLease(o.grant(3600)))
	for i := range 300 {
		o.put(fmt.Sprint("/app/", i), "x")
	}
	before, file := o.contents(), filepath.Join(t.TempDir(), "keys.json")

	action, target := etcdactions.ExportKeys(prefix("/app/"), file)
	_, run := o.confirm(action, target, file)
	o.want(run(), actions.Done, before)

	_, again := o.confirm(action, target, file)
	testactions.WantContains(t, again().Message, "already exists: enter another name")

	want, err := json.Marshal((*pb.RangeResponse)(o.get("/app/"))) // as etcdctl's printer does
	testactions.Must(t, err)
	got, err := os.ReadFile(file)
	if info, _ := os.Stat(file); err != nil || string(got) != string(want)+"\n" || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v\n got %.300s\nwant %.300s", err, got, want)
	}

	_, kvs, err := export.Read(bytes.NewReader(got))
	testactions.Must(t, err)
	o.remove("/app/", clientv3.WithPrefix())
	o.want(o.run(etcdactions.ImportKeys(kvs)), actions.Done, before)
}
