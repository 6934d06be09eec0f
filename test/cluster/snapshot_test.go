package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"fathom/backup"
	"fathom/test/kit/testcluster"
)

// fill writes n objects, changes and deletes some, gives one a short lease, and compacts.
func fill(t *testing.T, c *clientv3.Client, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
	defer cancel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pad := strings.Repeat("x", 2000)
	var middle int64
	for i := range n {
		r, err := c.Put(ctx, fmt.Sprintf("/registry/configmaps/shop/c%04d", i), fmt.Sprintf(`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c%04d"},"data":{"k":"%s"}}`, i, pad))
		check(err)
		if i == n/2 {
			middle = r.Header.Revision
		}
	}
	_, err := c.Delete(ctx, "/registry/configmaps/shop/c000", clientv3.WithPrefix())
	check(err)
	lease, err := c.Grant(ctx, 2)
	check(err)
	_, err = c.Put(ctx, "/registry/leases/short", "soon gone", clientv3.WithLease(lease.ID))
	check(err)
	_, err = c.Compact(ctx, middle, clientv3.WithCompactPhysical())
	check(err)
}

// On three members with mTLS: a snapshot is taken from a follower, etcd's own library says that it is what etcd holds, and a drill of it passes;
// of one that was cut off or changed it is refused. A save that is ended leaves nothing.
func TestSnapshots(t *testing.T) {
	c := use(t, onlyEtcd, testcluster.Alone) // it compacts
	env := append(c.Env(t), "KUBECONFIG=")
	client := c.Etcd(t)
	fill(t, client, 400)
	dir := t.TempDir()
	file := filepath.Join(dir, "good.db")
	leader := c.Run(t, "leader")
	out, errs, code := testcluster.Fathom(t, env, "snapshot", "save", file, "-o", "json")
	if code != 0 {
		t.Fatalf("save: exit %d\n%s%s", code, out, errs)
	}
	var saved struct {
		backup.Status
		Member string
	}
	if err := json.Unmarshal([]byte(out), &saved); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if saved.Member == leader || saved.Member == "" {
		t.Errorf("it was taken from %q, and %s leads", saved.Member, leader)
	}
	if st, err := os.Stat(file); err != nil || st.Mode() != 0o600 {
		t.Errorf("%v, %v", st, err)
	}
	theirs, err := snapshot.NewV3(zap.NewNop()).Status(file)
	if err != nil || theirs.Hash != saved.Hash || theirs.Revision != saved.Revision || int64(theirs.TotalKey) != saved.Keys {
		t.Errorf("etcd's own library: %+v, %v; fathom: %s", theirs, err, out)
	}
	if _, errs, code := testcluster.Fathom(t, env, "snapshot", "save", file); code != testcluster.ExitFailed || !strings.Contains(errs, "already exists") {
		t.Errorf("saving over it: exit %d, %s", code, errs)
	}
	if _, errs, code := testcluster.Fathom(t, env, "snapshot", "save", filepath.Join(dir, "ro.db"), "--read-only"); code != testcluster.ExitFailed || !strings.Contains(errs, "read-only mode") || strings.Count(errs, "\n") != 1 {
		t.Errorf("in read-only mode: exit %d, %q", code, errs)
	}
	if out, errs, code := testcluster.Fathom(t, env, "journal", "verify"); code != 0 || strings.Contains(out, "open:") {
		t.Errorf("the journal: exit %d, %s%s", code, out, errs)
	}
	t.Run("Drill", func(t *testing.T) { testDrill(t, env, file) })
	t.Run("KilledSave", func(t *testing.T) { testKilledSave(t, env) })
	t.Run("Screen", func(t *testing.T) { testBackupsScreen(t, env, dir) })
}

func testDrill(t *testing.T, env []string, file string) {
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(good)
	flipped[len(flipped)/2] ^= 1
	for _, tc := range []struct {
		name, reason string
		data         []byte
		code         int
		verdict      backup.Verdict
	}{
		{"good", "", good, 0, backup.Passed},
		{"truncated", "file is truncated", good[:len(good)/3], testcluster.ExitBad, backup.Refused},
		{"flipped", "checksum mismatch", flipped, testcluster.ExitBad, backup.Refused},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f, work := filepath.Join(t.TempDir(), "s.db"), t.TempDir()
			if err := os.WriteFile(f, tc.data, 0o600); err != nil {
				t.Fatal(err)
			}
			out, errs, code := testcluster.Fathom(t, env, "snapshot", "drill", f, "-o", "json", "--work-dir", work)
			var r backup.Report
			if err := json.Unmarshal([]byte(out), &r); err != nil {
				t.Fatalf("exit %d: %v\n%s%s", code, err, out, errs)
			}
			if code != tc.code || r.Verdict != tc.verdict || !strings.Contains(r.Reason, tc.reason) {
				t.Errorf("exit %d, %s: %s\n%s", code, r.Verdict, r.Reason, out)
			}
			if left, err := os.ReadDir(work); err != nil || len(left) > 0 {
				t.Errorf("%v is left in the scratch folder, %v", left, err)
			}
			if tc.verdict == backup.Passed {
				for _, k := range []string{backup.CheckHash, backup.CheckLiveHash, backup.CheckLiveKeys, backup.CheckLive, backup.CheckSample} {
					if !strings.Contains(out, `"name": "`+k+`",`+"\n"+`      "verdict": "passed"`) {
						t.Errorf("%s did not pass:\n%s", k, out)
					}
				}
			}
		})
	}
}

// stingy forwards a member's port, and after some bytes of its answers no more of them: a save through it begins and does not end.
func stingy(t *testing.T, to string, most int64) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				_ = in.Close()
				continue
			}
			t.Cleanup(func() { _, _ = in.Close(), out.Close() })
			go func() { _, _ = io.Copy(out, in) }()
			go func() { _, _ = io.CopyN(in, out, most) }()
		}
	}()
	return "https://" + l.Addr().String()
}

// testKilledSave ends a save in its middle.
func testKilledSave(t *testing.T, env []string) {
	dir := t.TempDir()
	file := filepath.Join(dir, "s.db")
	begin := func() (*exec.Cmd, *bytes.Buffer) {
		url := stingy(t, strings.TrimPrefix(strings.Split(envOf(t, env, "ETCDCTL_ENDPOINTS"), ",")[0], "https://"), 200<<10)
		cmd := exec.Command(testcluster.Binary(t, "fathom"), "snapshot", "save", file, "--etcd-endpoints", url, "--member", url,
			"--etcd-cacert", envOf(t, env, "ETCDCTL_CACERT"), "--etcd-cert", envOf(t, env, "ETCDCTL_CERT"), "--etcd-key", envOf(t, env, "ETCDCTL_KEY"))
		cmd.Env = env
		var errs bytes.Buffer
		cmd.Stderr = &errs
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the beginning of the save", func() error {
			st, err := os.Stat(file + ".part")
			if err == nil && st.Size() < 64<<10 {
				err = fmt.Errorf("%d bytes", st.Size())
			}
			return err
		})
		return cmd, &errs
	}
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGHUP, syscall.SIGTERM} {
		cmd, errs := begin()
		_ = cmd.Process.Signal(sig)
		_ = cmd.Wait()
		if code := cmd.ProcessState.ExitCode(); code != 128+int(sig) || !strings.Contains(errs.String(), "nothing was saved") {
			t.Errorf("%s: exit %d, %s", sig, code, errs)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("%s: %v is left, %v", sig, left, err)
		}
	}
	// Killed, it leaves its .part, which is in nobody's way.
	cmd, _ := begin()
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if _, errs, code := testcluster.Fathom(t, env, "snapshot", "save", file); code != 0 {
		t.Errorf("the save after one that was killed: exit %d, %s", code, errs)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("%v is left, %v", left, err)
	}
}

func envOf(t *testing.T, env []string, name string) string {
	t.Helper()
	for _, e := range env {
		if v, ok := strings.CutPrefix(e, name+"="); ok {
			return v
		}
	}
	t.Fatalf("the sandbox tells no %s", name)
	return ""
}

func testBackupsScreen(t *testing.T, env []string, dir string) {
	old := filepath.Join(dir, "old.db")
	data, err := os.ReadFile(filepath.Join(dir, "good.db"))
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(data[:len(data)-sha256.Size])
	if !bytes.Equal(sum[:], data[len(data)-sha256.Size:]) {
		t.Fatal("the snapshot is checksum mismatch")
	}
	if err := os.WriteFile(old, data, 0o600); err != nil {
		t.Fatal(err)
	}
	ago := time.Now().Add(-30 * time.Hour)
	for _, f := range []string{old, filepath.Join(dir, "good.db")} {
		if err := os.Chtimes(f, ago, ago); err != nil {
			t.Fatal(err)
		}
	}
	term := testcluster.Open(t, 80, 24, append(env, "FATHOM_BACKUP_DIR="+dir), "-c overview")
	term.WaitFor("latest is 30h old", "etcd 3/3") // who could send a snapshot is known
	term.Command("backups")
	term.WaitFor("! latest is 30h old", "old.db", "good.db", "pages not checked")
	term.Type("s")
	term.WaitFor("Snapshot file", "Enter: continue")
	term.Keys("Enter")
	term.WaitFor("every Secret")
	term.Answer("y")
	term.WaitUntil("the new snapshot", func(s string) bool {
		return strings.Contains(s, "latest is") && !strings.Contains(s, "30h old") && strings.Contains(s, "Z.db")
	})
	term.Keys("g")
	term.Keys("d")
	checkFrame(t, term.WaitFor("PASSED in"), 24)
	term.Keys("G")
	term.WaitFor("live hash", "live sample")
	term.Keys("Escape")
	term.WaitFor("drill passed")
}
