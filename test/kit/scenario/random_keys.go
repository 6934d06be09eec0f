package scenario

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/actions/journal"
	"fathom/test/kit/testcluster"
)

// UnansweredKeys types randomly into fathom outside of read-only mode, and answers no dialog. No change is sent.
func UnansweredKeys(t *testing.T, c *testcluster.Cluster, mash Mash) {
	rec := testcluster.NewRecorder(t, c)
	newMasher(t, mash, mashEnv(t, c, rec, t.TempDir())).run()
	for _, r := range changes(rec.Requests()) {
		t.Errorf("nothing was confirmed, but fathom sent: %s", r)
	}
}

func mashEnv(t *testing.T, c *testcluster.Cluster, rec *testcluster.Recorder, home string) []string {
	return append(rec.Env(t, c), "HOME="+home, "XDG_STATE_HOME="+home, "TMPDIR="+home, "EDITOR=true", "FATHOM_BACKUP_DIR="+home)
}

// AnsweredKeys types randomly, and confirms an action now and then. Every change is in the journal.
func AnsweredKeys(t *testing.T, c *testcluster.Cluster, mash Mash) {
	rec, home := testcluster.NewRecorder(t, c), t.TempDir()
	env := mashEnv(t, c, rec, home)
	m := newMasher(t, mash, env)
	m.answer = m.answerInSample
	m.run()
	did := changes(rec.Requests())
	if len(did) == 0 {
		t.Errorf("%d answers were given, and nothing was changed", m.Answered)
	}
	records := Journal(t, home)
	for _, r := range did {
		if !recorded(records, r) {
			t.Errorf("this is not in the journal: %s, audit ID %q", r, r.AuditID)
		}
	}
	t.Logf("%d changes, %d records", len(did), len(records))
	if out, errs, code := testcluster.Fathom(t, env, "journal", "verify"); code != 0 {
		t.Errorf("journal verify: exit %d: %s%s", code, out, errs)
	}
}

// readsByRaft are reads that etcd sends through its log. Outside of read-only mode, the view of users makes them on
// request.
var readsByRaft = map[string]bool{
	"/etcdserverpb.Auth/AuthStatus": true, "/etcdserverpb.Auth/UserList": true, "/etcdserverpb.Auth/UserGet": true, "/etcdserverpb.Auth/RoleList": true,
	"/etcdserverpb.Auth/RoleGet": true,
}

// kubeletStats matches the path that volume usage is read from, outside of read-only mode.
var kubeletStats = regexp.MustCompile(`^/api/v1/nodes/[a-z0-9.-]+/proxy/stats/summary$`)

// changes returns the requests that can change something: all except reads and dry runs.
func changes(rs []testcluster.Request) []testcluster.Request {
	var out []testcluster.Request
	for _, r := range rs {
		readsVolumeUsage := r.Method == http.MethodGet && r.Upgrade == "" && kubeletStats.MatchString(r.Path)
		isRead := ReadsOnly(r) || readsByRaft[r.Path] || readsVolumeUsage || isTxnOfRanges(r)

		if !isRead && !strings.Contains(r.Query, "dryRun=All") && !connects.MatchString(r.Path) {
			out = append(out, r)
		}
	}
	return out
}

// isTxnOfRanges reports whether a request reads several keys at once, as the confirmation of a copy does.
func isTxnOfRanges(r testcluster.Request) bool {
	var txn pb.TxnRequest
	if r.Path != pb.KV_Txn_FullMethodName || r.Message(&txn) != nil {
		return false
	}

	isOther := func(op *pb.RequestOp) bool { return op.GetRequestRange() == nil }
	return !slices.ContainsFunc(slices.Concat(txn.Success, txn.Failure), isOther)
}

// connects matches the paths of shells and port-forwards, which their keys open without a question.
var connects = regexp.MustCompile(`/pods/[^/]+/(exec|attach|portforward)$`)

// recorded reports whether the journal contains an intent for a change. Requests to the API server contain its audit
// ID. For etcd, it looks for an intent that was written before the request and whose outcome was not.
func recorded(records []journal.Event, r testcluster.Request) bool {
	ended := map[string]time.Time{}
	for _, e := range records {
		if e.Stage == journal.ResponseComplete {
			ended[e.AuditID] = e.StageTimestamp.Time
		}
	}
	for _, e := range records {
		if e.Stage != journal.RequestReceived {
			continue
		}
		end, over := ended[e.AuditID]
		if r.Etcd() && !e.StageTimestamp.After(r.At) && (!over || !end.Before(r.At)) || !r.Etcd() && r.AuditID != "" && r.AuditID == e.AuditID {
			return true
		}
	}
	return false
}

// ReadOnlyKeys types randomly in read-only mode. Shells, copies and port-forwards do not start, and nothing leaves
// but reads.
func ReadOnlyKeys(t *testing.T, c *testcluster.Cluster, mash Mash) {
	rec := testcluster.NewRecorder(t, c)
	newMasher(t, mash, append(rec.Env(t, c), "FATHOM_BACKUP_DIR="+t.TempDir()), "--read-only", "-c", "pods shop").run()
	RefuseOthers(t, "random keys", rec.Requests())
	if len(rec.Requests()) == 0 {
		t.Error("the recorder has seen nothing")
	}
}
