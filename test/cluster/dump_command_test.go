package cluster

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/test/kit/testapi"
	"fathom/test/kit/testcluster"
)

// filesOfDump reads an archive without fathom's reader.
func filesOfDump(t *testing.T, path string) map[string]string {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return files
		} else if err != nil {
			t.Fatal(err)
		}

		content, _ := io.ReadAll(archive) // Next returns the error again
		files[strings.TrimPrefix(header.Name, "fathom-dump/")] = string(content)
	}
}

func wantExit(t *testing.T, env []string, code int, text string, args ...string) {
	t.Helper()

	if stdout, stderr, got := testcluster.Fathom(t, env, args...); got != code || !strings.Contains(stdout+stderr, text) {
		t.Errorf("%q exits with %d, want %d and %q:\n%s%s", args, got, code, text, stdout, stderr)
	}
}

// tenantServer lets its user list pods only in the namespace default, and fails for nodes once broken is set.
func tenantServer(t *testing.T, broken *atomic.Bool) *testapi.Server {
	server := testapi.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch query := r.URL.Query(); {
		case r.Method != http.MethodGet:
			t.Errorf("%s %s was sent", r.Method, r.URL)
		case r.URL.Path == "/api/v1/nodes" && broken.Load():
			testapi.Fail(w, http.StatusServiceUnavailable, "ServiceUnavailable", "etcd is down")
		case strings.HasSuffix(r.URL.Path, "/log") && query.Get("timestamps") == "true" && query.Get("tailLines") == "5":
			fmt.Fprintf(w, "2026-01-01T00:00:00Z previous=%s password=Sword-fish\n", query.Get("previous"))
		default:
			return false
		}
		return true
	})

	server.Set("/api/v1", `{"kind":"APIResourceList","groupVersion":"v1","resources":[
		{"name":"pods","namespaced":true,"kind":"Pod","verbs":["list"]}, {"name":"nodes","kind":"Node","verbs":["list"]}]}`)
	server.Set("/api/v1/namespaces", "")
	server.Set("/api/v1/pods", "")
	server.Set("/api/v1/namespaces/default/pods", `{"kind":"PodList","items":[{"metadata":{"namespace":"default","name":"web"},
		"status":{"containerStatuses":[{"name":"app","lastState":{"terminated":{}}}]}}]}`)
	server.Set("/api/v1/nodes", `{"kind":"NodeList","items":[{"metadata":{"name":"a"}}]}`)
	server.Set("/api/v1/nodes/a/proxy/configz", `{"kubeletconfig":{"maxPods":110}}`)

	return server
}

func TestDumpCommand(t *testing.T) {
	var broken atomic.Bool
	server := tenantServer(t, &broken)

	home := t.TempDir()
	env := []string{"HOME=" + home, "KUBECONFIG=" + testapi.Kubeconfig(t, home, "tenant", server.URL, `{"token":"t"}`)}
	file := filepath.Join(home, "dump.tar.gz")

	wantExit(t, env, 0, "pods (forbidden)", "dump", file, "--logs", "5")
	for name, want := range map[string]string{
		"objects/pods/000001.json":          `{"apiVersion":"v1","kind":"Pod",`,
		"logs/default/web/app.log":          "2026-01-01T00:00:00Z previous= password=<masked, 10 bytes>\n",
		"logs/default/web/app.previous.log": "previous=true",
		"kubelets/a/configz.json":           `"maxPods":110`,
		"index.json":                        `"default"`,
	} {
		if got := filesOfDump(t, file)[name]; !strings.Contains(got, want) {
			t.Errorf("%s lacks %q: %s", name, want, got)
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %v, %v; want mode 0600", info, err)
	}

	broken.Store(true)
	wantExit(t, env, 1, "--force to replace it", "dump", file)
	wantExit(t, env, 1, "the dump is incomplete", "dump", file, "--force")
	wantExit(t, env, 1, "was not written", "dump", file, "--force", "-n", "team-*")

	if files := filesOfDump(t, file); len(files) != 2 || !strings.Contains(files["index.json"], "etcd is down") {
		t.Errorf("want the pods, and an index with the error: %q", files)
	}
	if left, _ := filepath.Glob(file + "?*"); len(left) > 0 {
		t.Errorf("%q is left behind", left)
	}
}

// dumpCanaries is a part of testCanaries.
func dumpCanaries(t *testing.T, c *testcluster.Cluster, found *findings) {
	env := c.Env(t)
	file := filepath.Join(t.TempDir(), "dump.tar.gz")
	c.Settle(t, "canary")

	wantExit(t, env, 0, "Wrote", "dump", file, "--logs", "1000")
	stdout, stderr, code := testcluster.Fathom(t, env, "diff", file)
	if code != 0 || !strings.Contains(stderr, "masked values could not be compared") {
		t.Errorf("diff exits with %d: %s%s", code, stdout, stderr)
	}

	for name, content := range filesOfDump(t, file) {
		found.look("dump "+name, content)
		if strings.HasPrefix(name, "objects/") {
			wantDecodable(t, name, content)
		}
	}

	markers, of := found.set.Markers()
	for _, marker := range markers {
		if !strings.HasSuffix(of[marker], "of a Helm release") && !found.saw("dump ", marker) { // a release is one masked value
			t.Errorf("the dump lacks the marker of %q", of[marker])
		}
	}
}

func wantDecodable(t *testing.T, name, content string) {
	decoder := scheme.Codecs.UniversalDeserializer()

	var list corev1.List
	if err := runtime.DecodeInto(decoder, []byte(content), &list); err != nil {
		t.Errorf("%s: %v", name, err)
	}

	for _, item := range list.Items {
		if _, err := runtime.Decode(decoder, item.Raw); err != nil && !runtime.IsNotRegisteredError(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// restoreFromDumps is a part of TestRestore.
func restoreFromDumps(t *testing.T, c *testcluster.Cluster, term *testcluster.Terminal) {
	env := c.Env(t)
	own := filepath.Join(t.TempDir(), "own.tar.gz")
	anonymous := filepath.Join(t.TempDir(), "list.yaml")

	wantExit(t, env, 0, "Wrote", "dump", own, "-n", "books")
	list := c.Kubectl(t, "get", "-n", "books", "configmaps", "-o", "yaml")
	if err := os.WriteFile(anonymous, []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}

	c.Kubectl(t, "delete", "-n", "books", "cm/settings")
	piped := exec.Command(testcluster.Binary(t, "fathom"), "diff", "-", "now", "-n", "books")
	piped.Env = env
	piped.Stdin = strings.NewReader(list)
	if out, _ := piped.Output(); !strings.Contains(string(out), "settings") || strings.Contains(string(out), "added") || piped.ProcessState.ExitCode() != 2 {
		t.Errorf("diff of stdin: %v\n%s", piped.ProcessState, out)
	}

	term.Command("diff "+anonymous+" now books", "From list.yaml", "1 removed", "▸")
	term.Keys("C-p")
	term.WaitFor("may be from ANOTHER cluster")
	term.Answer(strings.TrimSpace(c.Kubectl(t, "config", "current-context")))

	c.Kubectl(t, "delete", "-n", "books", "sa/reader")
	term.Command("diff "+own+" now books", "From own.tar.gz", "1 removed", "▸")
	term.Keys("C-p")
	term.Answer("y")
	c.Kubectl(t, "get", "-n", "books", "sa/reader")

	c.Kubectl(t, "delete", "-n", "books", "secret/password")
	saved := testcluster.Open(t, 140, 40, env, "--source "+own+" -c 'secrets books /password'")
	saved.WaitFor("▸", "Opaque")
	saved.Keys("C-p")
	saved.WaitFor("nothing is selected", "redacted in the source: data.password")

	saved.Keys("Escape")
	saved.Command("cm books /settings", "─ configmaps", "▸")
	saved.Keys("C-p")
	saved.WaitFor("nothing is selected", "redacted in the source: binaryData.logo")
}
