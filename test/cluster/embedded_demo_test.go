package cluster

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"fathom/test/kit/pty"
	"fathom/test/kit/testapi"
	"fathom/test/kit/testcluster"
)

// demoUser has a cluster, an etcd, a backup directory and a plugin configured. The test fails if the demo uses them, or
// leaves a file behind.
type demoUser struct {
	*testing.T
	home string // also the temporary directory
	env  []string
	term *pty.Terminal
}

const demoPlugin = `plugins: {mine: {shortCut: Shift-W, description: my-plugin, scopes: [all], command: "true"}}`

func newDemoUser(t *testing.T) *demoUser {
	if !*timed {
		t.Parallel()
	}

	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the user's cluster received %s %s", r.Method, r.URL)
	}))
	t.Cleanup(server.Close)

	config := t.TempDir()
	u := &demoUser{T: t, home: t.TempDir()}
	u.must(os.WriteFile(filepath.Join(config, "plugins.yaml"), []byte(demoPlugin), 0o600))
	u.must(os.WriteFile(filepath.Join(config, "my-backup.db"), nil, 0o600))

	u.env = []string{
		"HOME=" + u.home, "TMPDIR=" + u.home, "LANG=C.UTF-8", "TERM=xterm-256color",
		"KUBECONFIG=" + testapi.Kubeconfig(t, config, "my-context", server.URL, "{}"),
		"ETCDCTL_ENDPOINTS=" + server.URL, "ETCDCTL_USER=me:secret", "FATHOM_ETCD_PREFIX=/mine", "FATHOM_NO_ETCD=1",
		"K9S_CONFIG_DIR=" + config, "FATHOM_BACKUP_DIR=" + config, "FATHOM_REQUEST_LOG=" + u.home + "/requests",
	}

	t.Cleanup(func() {
		if left := u.files("*"); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
	})
	return u
}

func (u *demoUser) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func (u *demoUser) files(pattern string) []string {
	names, err := filepath.Glob(filepath.Join(u.home, pattern))
	u.must(err)
	return names
}

func (u *demoUser) open(view ...string) {
	term, err := pty.Start(testcluster.Binary(u, "fathom"), append(view, "--demo"), pty.Options{Cols: 150, Rows: 60, Env: u.env})
	u.must(err)

	u.term = term
	u.Cleanup(func() { _ = term.Close() })
}

// press types keys, and waits until the screen matches a pattern. It returns the submatches.
func (u *demoUser) press(keys, pattern string) (match []string) {
	u.Helper()
	u.must(u.term.Send(keys))

	eventually(u, pattern, func() error {
		screen := u.term.Text()
		if match = regexp.MustCompile(pattern).FindStringSubmatch(screen); match == nil {
			return fmt.Errorf("the screen is:\n%s", screen)
		}
		return nil
	})
	return match
}

func (u *demoUser) end(signal os.Signal) {
	u.must(u.term.Signal(signal))
	<-u.term.Exited()
}

func TestEmbeddedDemoTour(t *testing.T) {
	u := newDemoUser(t)
	u.open()

	shown, err := u.term.WaitText(testcluster.Patience, "sample data", "etcd 3/3", "─ placement", "exit 1", "logs batch/etl-transform-1", "Head GC completed")
	u.must(err)
	limit(t, "the dashboard of --demo", shown.Sub(u.term.Started), 5*time.Second)

	u.must(u.term.Resize(120, 40))
	faults := u.press(":faults\r", `(?s)OBJECT +REASON.*exit 1: panic.*node lost[^\n]*\(5 affected\).*no ConfigMap feature-flags[^\n]* \+1 .*PDB never allows[^\n]*`)[0]
	// The cause, and the first 40 cells of the problem, which follows the object.
	if cut := regexp.MustCompile(`(?m)^│(.{0,29}|.{71,110})…`).FindString(faults); cut != "" {
		t.Errorf("a cause is truncated: %s", cut)
	}
	u.press(":helm\r", `cart .*sample data`)

	u.press(":pods data /postgres-1\r", `postgres-1 .*Running`)
	u.press("?\t", `YAML, describe, history`) // plugins are listed beside these
	u.press("\x1b", `postgres-1 .*Running`)
	u.press("\x04", "make demo")
	u.press("l", `UTC \[\d+\]`)
	u.press(":watch /registry/leases/\r", `\+ +renewTime`)
	u.press(":leases.coordination.k8s.io kube-system /kube-scheduler\r", `kube-scheduler +cp-a1`)
	u.press("H", `created +fathom-sandbox +etcd`)

	u.press(":backups\r", `sample\.db`)
	u.press(":ctx\r", `has no contexts`)
	u.press(":ctx my-context\r", `context my-context not found`)
	for _, own := range []string{"my-plugin", "my-backup"} {
		if strings.Contains(u.term.Output(), own) {
			t.Errorf("%s was on screen", own)
		}
	}

	u.transferLeadership()
	if len(u.files("fathom-demo-*/fathom/journal*")) == 0 {
		t.Error("the journal is not in the demo's directory")
	}

	u.end(syscall.SIGTERM)
}

func (u *demoUser) transferLeadership() {
	follower := u.press(":members\r", `(etcd-\d) +▯ follower\D+(\d+)`)
	name := follower[1]

	u.press(":members /"+name+"\r", `▸ \S* ?`+name+` `)
	u.press("m", `(?s)Move leader.*`+regexp.QuoteMeta(testcluster.AsksYes))
	leader := u.press("y\r", name+` +▮ leader\D+(\d+)`)

	before, _ := strconv.Atoi(follower[2])
	after, _ := strconv.Atoi(leader[1])
	if after <= before {
		u.Errorf("the term went from %d to %d", before, after)
	}
}

func TestEmbeddedDemoIsPrivateAndCleansUpAfterAKill(t *testing.T) {
	u := newDemoUser(t)
	u.open("members")
	address := u.press("", `endpoint +https://(127\.0\.0\.1:\d+) `)[1]

	withoutCertificate := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	if answer, err := withoutCertificate.Get("https://" + address + "/version"); err == nil {
		answer.Body.Close()
		t.Error("a member answers a client without a certificate")
	}

	if out, errs, code := testcluster.Print(t, u.env, "faults", "--demo"); code != 0 || !strings.Contains(out, "crash loop") {
		t.Errorf("print beside another demo: exit %d\n%s%s", code, out, errs)
	}

	u.end(syscall.SIGKILL)
	if left := u.files("*"); len(left) != 1 {
		t.Fatalf("want only the killed demo's directory, got %v", left)
	}
	eventually(t, "the member exits", func() error {
		connection, err := net.Dial("tcp", address)
		if err != nil {
			return nil
		}

		connection.Close()
		return fmt.Errorf("%s still accepts connections", address)
	})

	if out, errs, code := testcluster.Fathom(t, u.env, "audit", "--demo"); code != 0 || !strings.Contains(out, "shop/") {
		t.Errorf("audit: exit %d\n%s%s", code, out, errs)
	}
}

func TestEmbeddedDemoRefusesRealClusters(t *testing.T) {
	u := newDemoUser(t)

	for line, want := range map[string]string{
		"recover --plan":                  "not with fathom recover",
		"--context my-context":            "remove --context",
		"print pods --etcd-prefix /other": "remove --etcd-prefix",
		"audit --source api":              "remove --source",
	} {
		_, errs, code := testcluster.Fathom(t, u.env, strings.Fields("--demo "+line)...)
		if code != 2 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d: %s", line, code, errs)
		}
	}
}
