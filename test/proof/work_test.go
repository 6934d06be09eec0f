//go:build proof

package proof

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/vt"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testnode"
)

// testRealCopy copies 200 MB out of a container and back into it.
func testRealCopy(t *testing.T, c *testcluster.Cluster) {
	applyPod(t, c, testnode.Pod("files", testnode.Container("app", "head -c 200000000 /dev/urandom > /tmp/big; sha256sum < /tmp/big; echo ends"+stays)))
	kubectlLogs(t, c, "ends", "files")
	sum := strings.Fields(c.Kubectl(t, "logs", "files"))[0]
	here := filepath.Join(t.TempDir(), "big")

	term := c.Open(t, 160, 40, "-c 'pods default /files'")
	term.WaitFor("1/1", "Running")
	copied := func(way, from, to string) {
		t.Helper()
		term.Type("t")
		term.WaitFor("download from the pod (d)")
		term.Line(way)
		term.WaitGone("download from the pod (d)")
		term.Type(from)
		term.Keys("Enter")
		term.WaitFor(way + " " + from + " to")
		term.Line(to)
		if way == "upload" {
			term.Answer("y")
		}
		testcluster.Eventually(t, 5*time.Minute, "the copy", func() error {
			if s := term.Screen(); !strings.Contains(s, "the checksums match") {
				return fmt.Errorf("not yet:\n%s", s)
			}
			return nil
		})
		term.Command("pods default /files")
		term.WaitGone("the checksums match")
	}
	start := time.Now()
	copied("download", "/tmp/big", here)
	t.Logf("200 MB came out of the container in %v", time.Since(start).Round(time.Second))
	if got := sha256Of(t, here); got != sum {
		t.Errorf("the copy's checksum is %s, that of the file in the container %s", got, sum)
	}
	start = time.Now()
	copied("upload", here, "/tmp/back")
	t.Logf("200 MB went into the container in %v", time.Since(start).Round(time.Second))
	if got := strings.Fields(c.Kubectl(t, "exec", "files", "--", "sha256sum", "/tmp/back"))[0]; got != sum {
		t.Errorf("the checksum of what was copied into the container is %s, want %s", got, sum)
	}
}

func sha256Of(t *testing.T, file string) string {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// testRealForward asks through a port-forward to a Deployment without a pause while the Deployment is rolled out. The new pods listen on another
// port; the forward finds it by its name.
func testRealForward(t *testing.T, c *testcluster.Cluster) {
	rollOut := func(version string) {
		t.Helper()
		port := testcluster.FreePort(t)
		ask := []string{"wget", "-q", "-O", "/dev/null", fmt.Sprintf("http://127.0.0.1:%d/", port)}
		pod := testnode.Pod("", testnode.Container("app", fmt.Sprintf("mkdir /www; echo %s > /www/index.html; exec httpd -f -p 127.0.0.1:%d -h /www", version, port)))
		app := &pod.Spec.Containers[0]
		app.Ports = []corev1.ContainerPort{{Name: "http", ContainerPort: int32(port)}}
		app.ReadinessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: ask}}, PeriodSeconds: 1}
		app.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"sleep", "3"}}}}
		pod.Spec.TerminationGracePeriodSeconds = new(int64(5))
		labels := map[string]string{"app": "web"}
		pod.Labels = labels
		manifest, err := json.Marshal(&appsv1.Deployment{TypeMeta: metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"},
			ObjectMeta: metav1.ObjectMeta{Name: "web", Namespace: metav1.NamespaceDefault},
			Spec: appsv1.DeploymentSpec{Selector: &metav1.LabelSelector{MatchLabels: labels},
				Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: pod.Spec}}})
		if err != nil {
			t.Fatal(err)
		}
		c.Apply(t, string(manifest))
		c.Kubectl(t, "rollout", "status", "deployment/web", "--timeout=2m")
	}
	rollOut("v1")
	term := c.Open(t, 160, 40, "-c 'deployments default /web'")
	term.WaitFor("▸ web")
	term.Type("F")
	term.WaitFor("Ports ")
	term.Type(":http")
	term.Keys("Enter")
	said := term.WaitFor("forwarding 127.0.0.1:", "(:forwards)")
	url := "http://" + regexp.MustCompile(`forwarding (127\.0\.0\.1:\d+)`).FindStringSubmatch(said)[1] + "/"

	ctx, cancel := context.WithCancel(t.Context())
	var mu sync.Mutex // for answers
	answers, failed, done := map[string]int{}, 0, make(chan struct{})
	go func() {
		defer close(done)
		client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 20 * time.Second}
		for ctx.Err() == nil {
			body, err := get(ctx, client, url)
			mu.Lock()
			switch {
			case ctx.Err() != nil:
			case err != nil:
				failed++
				t.Logf("not answered: %v", err)
			default:
				answers[body]++
			}
			mu.Unlock()
		}
	}()
	for _, version := range []string{"v2", "v3"} {
		rollOut(version)
		testcluster.Eventually(t, time.Minute, "answers of "+version, func() error {
			mu.Lock()
			defer mu.Unlock()
			if answers[version] == 0 {
				return fmt.Errorf("answers: %v", answers)
			}
			return nil
		})
	}
	term.Command("forwards")
	shown := term.WaitFor("web:http")
	cancel()
	<-done
	t.Logf("answers: %v\n%s", answers, shown)
	if failed > 0 || answers["v1"] == 0 || answers["v2"] == 0 || answers["v3"] == 0 {
		t.Errorf("%d requests were not answered; answers: %v", failed, answers)
	}
}

func get(ctx context.Context, client *http.Client, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	res, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	return strings.TrimSpace(string(b)), err
}

// testRealShell works in a container with vi and top, in a shell of fathom. What both write is also shown by a plain terminal, and fathom's
// emulator has to show the same.
func testRealShell(t *testing.T, c *testcluster.Cluster) {
	applyPod(t, c, testnode.Pod("shell", testnode.Container("app", "true"+stays)))
	term := c.Open(t, 100, 30, "-c 'pods default /shell'")
	term.WaitFor("▸ shell", "Running")
	term.Type("s")
	term.WaitFor("ctrl+] Esc: back", "/ #")
	term.Line("vi /tmp/note")
	term.WaitFor("/tmp/note", "1/1")
	term.Type("ihorses")
	term.WaitFor("I /tmp/note")
	term.Keys("Escape")
	term.WaitGone("I /tmp/note") // vi takes what follows at once for a part of an escape sequence
	term.Type(":wq")
	term.Keys("Enter")
	term.WaitFor("/ #")
	term.Line("top")
	term.WaitFor("Load average", "COMMAND")
	term.Type("q")
	term.Line("exit")
	if got := c.Kubectl(t, "exec", "shell", "--", "cat", "/tmp/note"); got != "horses\n" {
		t.Errorf("vi has written %q", got)
	}

	const w, h = 90, 26
	plain := testcluster.NewTmux(t, w, h, append(c.Env(t), "TERM=xterm-256color"))
	stream := filepath.Join(t.TempDir(), "stream")
	plain.Tmux("pipe-pane", "-O", "exec cat > "+stream)
	same := func(when string) {
		t.Helper()
		testcluster.Eventually(t, time.Minute, when+" looks the same", func() error {
			wrote, err := os.ReadFile(stream)
			if err != nil {
				return err
			}
			ours, theirs := vt.New(w, h, vt.Options{}), vt.New(w, h, vt.Options{})
			ours.Write(append([]byte("$ "), wrote...)) // the prompt came before the recording
			theirs.Write([]byte(strings.ReplaceAll(plain.Coloured(), "\n", "\r\n")))
			var a, b vt.Snapshot
			ours.Snapshot(&a, 0)
			theirs.Snapshot(&b, 0)
			for y := range a.Cells {
				for x := range a.Cells[y] {
					if p, q := &a.Cells[y][x], &b.Cells[y][x]; p.Content != q.Content || !p.Style.Equal(&q.Style) {
						return fmt.Errorf("row %d, column %d is %+v, and %+v in the terminal\n%s\n\n%s", y, x, p, q, a.String(), b.String())
					}
				}
			}
			return nil
		})
	}
	plain.Line(testcluster.Binary(t, "fathom-sandbox") + " kubectl --dir " + c.Dir + " exec -it shell -- env TERM=xterm-256color sh")
	plain.WaitFor("/ #")
	plain.Line("vi /etc/passwd /tmp/note")
	plain.WaitFor("/etc/passwd")
	same("vi")
	plain.Type("ddpO")
	plain.Type("more text")
	plain.Keys("Escape")
	plain.WaitGone("I /etc/passwd")
	plain.Type("yyppG")
	same("vi after some changes")
	plain.Type(":q!")
	plain.Keys("Enter")
	plain.WaitFor("/ #")
	plain.Line("top")
	plain.WaitFor("COMMAND")
	same("top")
	plain.Type("q")
	same("the shell after top")
}
