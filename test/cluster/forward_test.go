package cluster

import (
	"context"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	execactions "fathom/actions/exec"
	"fathom/actions/filecopy"
	"fathom/actions/forward"
)

// testForward asks through a port-forward to a Deployment again and again while its pod is deleted. Every request is
// answered, and the later ones by another pod.
func testForward(t *testing.T, s *sandbox) {
	r := s.runner(t)
	target, g := s.deployment(t), group(t)
	var f *forward.Forward
	a := execactions.ForwardPorts(func(ctx context.Context, req actions.Request, ports []forward.Port) (string, error) {
		all, err := forward.New(g, r.Cluster()).Start(ctx, forward.Target{GroupVersionResource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"},
			Kind: target.Kind, Namespace: target.Namespace, Name: target.Name}, ports, req.AuditID)
		if err == nil {
			f = all[0]
		}
		return "started", err
	})
	if o := r.RunAll(a, ":8080", target)[0]; o.Status != actions.Done {
		t.Fatalf("%+v", o)
	}

	var mu sync.Mutex
	answers, failures := map[string]int{}, 0 // by pod
	g.Go("client", func(ctx context.Context) {
		client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		for ctx.Err() == nil {
			req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+f.Local()+"/", nil)
			res, err := client.Do(req)
			if ctx.Err() != nil {
				return
			}
			body := ""
			if err == nil {
				b, _ := io.ReadAll(res.Body)
				res.Body.Close()
				body = string(b)
			}
			mu.Lock()
			if pod, ok := strings.CutPrefix(body, "pod "+target.Namespace+"/"); ok {
				answers[strings.Fields(pod)[0]]++
			} else {
				failures++
				t.Logf("not answered: %v %q", err, body)
			}
			mu.Unlock()
		}
	})
	answered := func(pod string) int { mu.Lock(); defer mu.Unlock(); return answers[pod] }
	for range 2 {
		var old string
		waitUntil(t, "answers", func(context.Context) bool { old = f.Status().Pod; return f.Status().Ready && answered(old) > 10 })
		must(t, s.kube.CoreV1().Pods(target.Namespace).Delete(t.Context(), old, metav1.DeleteOptions{}))
		waitUntil(t, "answers of another pod", func(context.Context) bool {
			now := f.Status()
			return now.Ready && now.Pod != old && answered(now.Pod) > 10
		})
	}
	mu.Lock()
	defer mu.Unlock()
	t.Logf("answers: %v, status: %+v", answers, f.Status())
	if failures > 0 || len(answers) < 3 {
		t.Errorf("%d requests were not answered; answers: %v", failures, answers)
	}
}

// testCopy copies a folder to a container and back. What returns is what was sent.
func testCopy(t *testing.T, s *sandbox) {
	r := s.runner(t)
	target, g := s.pod(t, s.deployment(t)), group(t)
	dir, data := t.TempDir(), make([]byte, 5<<20)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(data)
	must(t, os.MkdirAll(filepath.Join(dir, "sent", "sub"), 0o755))
	must(t, os.WriteFile(filepath.Join(dir, "sent", "sub", "data"), data, 0o600))

	copied := func(files filecopy.Copy) {
		t.Helper()
		var p filecopy.Progress
		o := r.RunAll(execactions.CopyFiles(t.Context(), g, files, &p), files.String(), target)[0]
		if done, _ := p.Now(); o.Status != actions.Done || !strings.Contains(o.Message, "the checksums match") || done < int64(len(data)) {
			t.Fatalf("%+v, after %d bytes", o, done)
		}
	}
	copied(filecopy.Copy{Up: true, Local: filepath.Join(dir, "sent"), Remote: "/tmp/there"})
	copied(filecopy.Copy{Remote: "/tmp/there", Local: filepath.Join(dir, "back")})
	if got, err := os.ReadFile(filepath.Join(dir, "back", "sub", "data")); err != nil || string(got) != string(data) {
		t.Errorf("%d bytes came back, %v", len(got), err)
	}
}
