package cluster

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/testcluster"
)

// ledger is a namespace in which somebody edits a ConfigMap and deletes a Service.
type ledger struct{ *testcluster.Cluster }

func (l ledger) run(t *testing.T, args ...string) string {
	return strings.TrimSpace(l.Kubectl(t, append(args, "-n", "ledger")...))
}

// breakAndCompact returns the revision of the edit.
func (l ledger) breakAndCompact(t *testing.T) string {
	revision := l.run(t, "patch", "configmap/settings", "-p", `{"data":{"mode":"slow"}}`, "-o", "jsonpath={.metadata.resourceVersion}")
	l.run(t, "delete", "service/books")

	etcd := l.Etcd(t)
	newest, err := etcd.Put(t.Context(), "/compacted", "")
	if err == nil {
		_, err = etcd.Compact(t.Context(), newest.Header.Revision, clientv3.WithCompactPhysical())
	}
	if err != nil {
		t.Fatal(err)
	}

	return revision
}

func (l ledger) repair(t *testing.T, term *testcluster.Terminal, source string) {
	term.Command("timeline cm/settings -n ledger", "✓ live", "kubectl-patch in ledger, source: "+source, "-  mode: fast", "+  mode: slow")
	term.Type("u")
	term.WaitFor(testcluster.AsksYes)
	term.Answer("y")
	term.WaitFor("was reverted")

	term.Command("timeline svc/books -n ledger", "✓ live", "Service/books in ledger, source: "+source)
	term.Keys("C-p")
	term.WaitFor(testcluster.AsksYes)
	term.Answer("y")

	eventually(t, "both are as before", func() error {
		got := l.run(t, "get", "configmap/settings", "service/books", "--ignore-not-found", "-o", "jsonpath={..data.mode} {..port}")
		if got != "fast 80" {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
}

func testHistoryWithoutEtcd(t *testing.T) {
	l := ledger{emptyAlone(t)}
	l.Kubectl(t, "create", "namespace", "ledger")
	l.run(t, "create", "configmap", "settings", "--from-literal=mode=fast")
	l.run(t, "create", "configmap", "login", "--from-literal=password=ZQXfirst")
	l.run(t, "create", "service", "clusterip", "books", "--tcp=80")

	t.Run("in memory", l.testInMemory)
	t.Run("recorded", l.testRecorded)
}

func (l ledger) testInMemory(t *testing.T) {
	term := l.Open(t, 120, 40, "--no-etcd -c 'timeline ledger'")
	term.WaitFor("✓ live", "ConfigMap/settings", "diffs since")
	term.Command("sessions", "History collection", "ledger: ", "kinds watched")

	revision := l.breakAndCompact(t)
	term.Command("timeline ledger", "key mode changed", "deleted")
	term.Keys("C-r")
	term.Command("deleted ledger", "books", "port: 80")
	l.run(t, "create", "serviceaccount", "passing")
	l.run(t, "delete", "serviceaccount", "passing")
	term.WaitFor("passing")

	term.Command("history cm ledger/settings", "key mode changed", "+  mode: slow", "the collected history")

	term.Command("services ledger", "services ledger")
	term.Command("at "+revision, "PAST", "books")
	term.Type("}")
	term.WaitFor("Service books was deleted")
	term.Type("{")
	term.WaitFor("ConfigMap settings was changed", "ClusterIP")
	term.Command("at now", "back in the present")

	l.repair(t, term, "watch")
}

func (l ledger) testRecorded(t *testing.T) {
	dir := t.TempDir()
	recorder := exec.CommandContext(t.Context(), testcluster.Binary(t, "fathom"), "--headless", "--record", dir, "-n", "ledger")
	recorder.Env = l.Env(t)

	log, err := recorder.StderrPipe()
	if err == nil {
		err = recorder.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	if line, _ := bufio.NewReader(log).ReadString('\n'); !strings.Contains(line, "kinds watched") {
		t.Fatalf("the recorder says %q", line)
	}

	l.run(t, "patch", "configmap/login", "-p", `{"data":{"password":"ZQXsecond"}}`)
	revision := l.breakAndCompact(t)

	offline := testcluster.Without(l.Env(t), "KUBECONFIG", "ETCDCTL_")
	eventually(t, "a second fathom reads the changes", func() error {
		out, stderr, code := testcluster.Print(t, offline, "timeline", "-n", "ledger", "--source", dir)
		if code != 0 || !strings.Contains(out, "deleted") || !strings.Contains(out, "key mode changed") {
			return fmt.Errorf("exit code %d: %s%s", code, out, stderr)
		}
		return nil
	})
	if out, stderr, _ := testcluster.Print(t, offline, "services", "-n", "ledger", "--source", dir, "--at", revision); !strings.Contains(out, "books") {
		t.Errorf("before the deletion: %s%s", out, stderr)
	}

	saved := testcluster.Open(t, 120, 40, l.Env(t), "--no-etcd --source "+dir+" -c 'timeline cm/settings -n ledger'")
	saved.WaitFor("saved state", "+  mode: slow")
	saved.Type("u")
	saved.WaitFor("not a saved state")

	term := l.Open(t, 120, 40, "--no-etcd --record "+dir+" -c 'timeline cm/login -n ledger'")
	if screen := term.WaitFor("✓ live", "kubectl-patch in ledger, source: recording", "<masked"); strings.Contains(screen, "ZQX") {
		t.Errorf("a password is shown:\n%s", screen)
	}
	term.Type("u")
	term.WaitFor("cannot revert: data.password is masked")
	l.repair(t, term, "recording")

	if err := recorder.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := recorder.Wait(); err != nil {
		t.Errorf("the recorder ends with %v", err)
	}
	term.WaitFor("REC")
}
