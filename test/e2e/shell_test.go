package e2e

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/run"
	"fathom/internal/testutil/testcluster"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
)

// testShell works in a shell, looks elsewhere meanwhile, and leaves it.
func testShell(t *testing.T, c *testcluster.Cluster) {
	home := t.TempDir()
	term := testcluster.NewTerminal(t, 120, 40, append(c.Env(t), "XDG_STATE_HOME="+home))
	term.Line(testcluster.Binary(t, "fathom") + " -c 'pods shop /frontend'; echo exit=$?")
	term.WaitFor("frontend-", "s shell")
	term.Keys("s")
	term.WaitFor("─ shell shop/frontend-", "root@frontend-", "ctrl+] Esc: back")
	term.Type("echo $((6*7)) $TERM; stty size")
	term.Keys("Enter")
	term.WaitFor("42 xterm-256color", "36 118")
	term.Keys("C-]", "Escape")
	term.WaitFor("─ pods shop")
	command(term, "sessions")
	term.WaitFor("shell in shop/frontend-", "open")
	term.Keys("Enter")
	term.WaitFor("42 xterm-256color")
	term.Type("exit")
	term.Keys("Enter")
	term.WaitFor("nothing runs in the background")
	term.WaitUntil("the end", func(s string) bool { // keys just after the end of the shell were meant for it
		term.Keys("C-c")
		run.Sleep(t.Context(), time.Second, nil)
		return strings.Contains(term.Screen(), "exit=0")
	})
	records := journalOf(t, home)
	if len(records) != 2 || records[0].Verb != "create" || records[0].ObjectRef.Subresource != "exec" || strings.Contains(fmt.Sprintf("%+v", records), "6*7") {
		t.Errorf("the journal: %+v", records)
	}
}

// testManyShells holds that nothing is left of shells that have been closed.
func testManyShells(t *testing.T, c *testcluster.Cluster) {
	pods, err := kube(t, c).CoreV1().Pods("shop").List(t.Context(), metav1.ListOptions{LabelSelector: "app=frontend"})
	if err != nil || len(pods.Items) == 0 {
		t.Fatalf("%d pods, %v", len(pods.Items), err)
	}
	s := newShells(t, c, &pods.Items[0], "root@")
	s.close(s.open(1)) // connections that are kept are open now
	before := s.left()
	for range 5 {
		s.close(s.open(10))
	}
	s.nothingLeft(before)
}

// shells opens shells in a pod, in this process.
type shells struct {
	*testing.T
	env    *views.Env
	cat    *views.Catalog
	ref    pane.Ref
	prompt string
	canvas *draw.Canvas
}

func newShells(t *testing.T, c *testcluster.Cluster, pod *corev1.Pod, prompt string) *shells {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	flags, config := genericclioptions.NewConfigFlags(false), c.Kubeconfig()
	flags.KubeConfig = &config
	cl, err := cluster.Open(cluster.Options{Flags: flags, Etcd: cluster.EtcdOptions{Disabled: true}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	env, stop, err := app.Wire(t.Context(), cl, theme.New(theme.Options{}), "test", func(p run.Panic) { t.Errorf("%s: %v\n%s", p.Name, p.Value, p.Stack) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	env.Changes = env.Group
	return &shells{T: t, env: env, cat: views.NewCatalog(env, app.Views(), ""), prompt: prompt, canvas: draw.NewCanvas(100, 30),
		ref: pane.Ref{View: "shell", Object: pane.Object{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name, UID: string(pod.UID)}}}
}

func (s *shells) until(what string, done func() bool) {
	s.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			s.Fatalf("%s: %+v\n%s", what, use(s.T), s.canvas.Plain())
		}
	}
}

// screen returns what a pane shows.
func (s *shells) screen(p pane.Pane) string {
	s.canvas.Clear()
	p.Draw(s.canvas.Area(), true)
	return s.canvas.Plain()
}

// open opens some shells, and waits for their prompts.
func (s *shells) open(n int) []pane.Pane {
	s.Helper()
	var panes []pane.Pane
	for range n {
		p, err := s.cat.Pane(s.ref)
		if err != nil {
			s.Fatal(err)
		}
		p.Open()
		panes = append(panes, p)
	}
	for _, p := range panes {
		s.until("no prompt", func() bool { return strings.Contains(s.screen(p), s.prompt) })
	}
	return panes
}

// close closes the panes and ends their shells.
func (s *shells) close(panes []pane.Pane) {
	s.Helper()
	for _, p := range panes {
		p.Close()
	}
	all, _ := s.env.Sessions.All()
	for _, x := range all {
		x.End()
	}
	s.until("shells do not end", func() bool { all, _ := s.env.Sessions.All(); return len(all) == 0 })
}

// used is what this process uses.
type used struct {
	goroutines, files int
	heap              uint64 // bytes
}

func use(t *testing.T) used {
	all, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return used{runtime.NumGoroutine(), len(all), m.HeapAlloc}
}

// left returns what is in use once that no longer changes.
func (s *shells) left() (now used) {
	s.Helper()
	s.until("it does not become quiet", func() bool {
		was := now.goroutines
		now = use(s.T)
		run.Sleep(context.Background(), time.Second, nil)
		return was == now.goroutines
	})
	return now
}

// nothingLeft waits until no more is in use than before. The screen of one shell takes more memory than what is allowed here.
func (s *shells) nothingLeft(before used) {
	s.Helper()
	s.Cleanup(func() {
		if s.Failed() { // what is left is still there
			_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 1)
		}
	})
	s.until(fmt.Sprintf("something is left, before it was %+v", before), func() bool {
		now := use(s.T)
		return now.goroutines <= before.goroutines+2 && now.files <= before.files+1 && now.heap <= before.heap+1<<20
	})
	s.Logf("before %+v, now %+v", before, use(s.T))
}
