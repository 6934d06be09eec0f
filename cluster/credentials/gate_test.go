package credentials

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/internal/safe"
)

// pluginScript counts its start, shows a device code, and waits for its exit status on a named pipe.
const pluginScript = `#!/bin/sh
echo start >>"$0.starts"
printf 'Open https://login.example/device\nand enter the code WDJB-MJHT\npassword=hunter2secret\n' >&2
read status <"$0.pipe"
echo '{"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1","status":{"token":"'$$'"}}'
exit $status
`

type fakePlugin struct {
	t    *testing.T
	gate *Gate
	path string
	pipe *os.File

	server string // if set, the plugin is told the cluster
}

func newFakePlugin(t *testing.T, gate *Gate) *fakePlugin {
	t.Helper()
	t.Setenv("KUBERC", "off")

	path := filepath.Join(t.TempDir(), "plugin")
	if err := errors.Join(os.WriteFile(path, []byte(pluginScript), 0o700), syscall.Mkfifo(path+".pipe", 0o600)); err != nil {
		t.Fatal(err)
	}

	pipe, err := os.OpenFile(path+".pipe", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pipe.Close() })
	return &fakePlugin{t: t, gate: gate, path: path, pipe: pipe}
}

func (f *fakePlugin) config(args ...string) *rest.Config {
	return &rest.Config{Host: f.server, ExecProvider: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: f.path, Args: args, ProvideClusterInfo: f.server != "",
	}}
}

// connect starts the run of a new cluster, and returns when the gate has started or queued it.
func (f *fakePlugin) connect(name string, args ...string) (*Provider, *pluginRun) {
	f.t.Helper()

	p, err := New(f.config(args...), nil)
	if err != nil {
		f.t.Fatal(err)
	}
	p.Gate = f.gate
	p.Context = name
	f.t.Cleanup(p.Close)

	before := f.starts()
	run := startRun(p)
	waitUntil(f.t, name+" is started or queued", func() bool { return f.starts() > before || run.blocker.Load() != nil })
	return p, run
}

// exit lets one run exit. Call it again only when that run is done, because two shells would share the line.
func (f *fakePlugin) exit(status int) { fmt.Fprintln(f.pipe, status) }

func (f *fakePlugin) starts() int {
	text, _ := os.ReadFile(f.path + ".starts")
	return strings.Count(string(text), "\n")
}

func (f *fakePlugin) waitForStarts(want int) {
	f.t.Helper()

	waitUntil(f.t, fmt.Sprint(want, " starts"), func() bool { return f.starts() >= want })
	if got := f.starts(); got != want {
		f.t.Fatalf("%d starts, want %d", got, want)
	}
}

// startRun makes a request that does not wait for its credentials.
func startRun(p *Provider) *pluginRun {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, _ = p.get(ctx)
	return p.pending.Load()
}

func waitUntil(t *testing.T, what string, done func() bool) {
	t.Helper()

	for deadline := time.Now().Add(time.Minute); !done(); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

func TestGateAdmitsOneRunAndThenAFew(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	_, first := plugin.connect("first")

	var last *pluginRun
	for i := range maxParallelRuns + 1 {
		_, last = plugin.connect(fmt.Sprint("follower-", i))
	}
	plugin.waitForStarts(1)

	otherCommand := newFakePlugin(t, plugin.gate)
	otherCommand.connect("other")
	otherCommand.waitForStarts(1)

	plugin.exit(0)
	<-first.done
	plugin.waitForStarts(1 + maxParallelRuns)
	if first.err != nil || last.blocker.Load() == nil {
		t.Errorf("first run: %v; the last one waits for %v", first.err, last.blocker.Load())
	}
}

func TestGateOpensEachFurtherLoginOnce(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	_, first := plugin.connect("first", "--issuer=a")
	_, second := plugin.connect("second", "--issuer=b")
	_, third := plugin.connect("third", "--issuer=b")

	for i, run := range []*pluginRun{first, second, third} {
		plugin.waitForStarts(i + 1)
		if run == second {
			waitUntil(t, "third waits for second", func() bool { return third.blocker.Load() == second })
		}

		plugin.exit(0)
		if <-run.done; run.err != nil {
			t.Fatal(run.err)
		}
	}

	if second.got.token == third.got.token {
		t.Error("two clusters share a token")
	}
}

func TestGateHoldsEqualRunsAfterFailure(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	plugin.connect("first")
	held, heldRun := plugin.connect("held")
	_, otherArgs := plugin.connect("other", "--issuer=b")

	plugin.exit(3)
	<-heldRun.done
	failed, ok := errors.AsType[*PluginError](heldRun.err)
	if !ok || !strings.Contains(failed.Why, "for context first it failed (exit status 3)") {
		t.Fatalf("held run: %v", heldRun.err)
	}

	plugin.waitForStarts(2)
	plugin.exit(0)
	if <-otherArgs.done; otherArgs.err != nil {
		t.Fatal(otherArgs.err)
	}

	held.Renew()
	plugin.exit(0)
	if _, err := held.get(t.Context()); err != nil {
		t.Fatalf("after Renew: %v", err)
	}
	plugin.waitForStarts(3)
}

func TestGateHoldsOtherClustersAfterASecondFailure(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})

	var runs []*pluginRun
	for _, name := range []string{"first", "second", "third"} {
		plugin.server = "https://" + name + ".example"
		_, run := plugin.connect(name)
		runs = append(runs, run)
	}

	plugin.exit(3)
	<-runs[0].done
	plugin.waitForStarts(2)

	plugin.exit(3)
	<-runs[2].done
	if _, held := errors.AsType[heldError](runs[2].err); !held || plugin.starts() != 2 {
		t.Errorf("%d starts; the third run: %v", plugin.starts(), runs[2].err)
	}
}

func TestCloseLeavesTheGate(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	running, _ := plugin.connect("running")
	queued, queuedRun := plugin.connect("queued")
	plugin.connect("next")

	queued.Close()
	if queuedRun.err == nil {
		t.Error("the queued run has no error")
	}
	plugin.waitForStarts(1)

	running.Close() // not a failure, so the next run is not held
	plugin.waitForStarts(2)
}

func TestChangedKubeconfigDoesNotWaitForItsOldRun(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	p, old := plugin.connect("only", "--issuer=typo")

	p.Reload = func() (*rest.Config, error) { return plugin.config("--issuer=a"), nil }
	p.Renew()
	startRun(p)

	plugin.waitForStarts(2)
	if <-old.done; !strings.Contains(old.err.Error(), errReplaced.Error()) {
		t.Errorf("old run: %v", old.err)
	}
}

func TestLoginSaysWhatItWaitsFor(t *testing.T) {
	plugin := newFakePlugin(t, &Gate{})
	first, firstRun := plugin.connect("first")
	second, _ := plugin.connect("second")
	if _, waiting := first.Login(); waiting && time.Since(firstRun.began) < loginAfter {
		t.Error("a run counts as a login at once")
	}

	for p, want := range map[*Provider]string{
		first:  "waiting for credential plugin plugin: ",
		second: "waiting for the login of context first: ",
	} {
		want += "Open https://login.example/device and enter the code WDJB-MJHT"

		var why string
		waitUntil(t, want, func() bool {
			p.mu.Lock() // as while a file is read
			defer p.mu.Unlock()

			why, _ = p.Login()
			return strings.Contains(why, "password")
		})
		if !strings.HasPrefix(why, want) || strings.Contains(why, "hunter2") {
			t.Errorf("%q, want %q and a masked password", why, want)
		}
	}

	plugin.exit(0)
	<-firstRun.done
	if why, waiting := first.Login(); waiting {
		t.Errorf("after the login: %q", why)
	}
}

func TestHeldContextGoesFirstAfterThePause(t *testing.T) {
	failing := &pluginRun{context: safe.Lit("failing")}
	held := &pluginRun{context: safe.Lit("held")}

	last := &failure{context: failing.context, backoff: backoff{failures: 1, failedAt: time.Now().Add(-FirstPause)}}
	if last.holds(failing) {
		t.Error("a context on its own is held for longer than the pause")
	}

	last.heldOthers = true
	if last.holds(held) || !last.holds(failing) {
		t.Errorf("holds the held context: %t, the failing one: %t", last.holds(held), last.holds(failing))
	}
}

func TestPromptKeepsDeviceCodes(t *testing.T) {
	for _, text := range []string{
		"To sign in, use a web browser to open the page https://login.example/devicelogin and enter the code WDJB-MJHT to authenticate.",
		"Open the following URL:\n\nhttps://device.example/\n\nThen enter the code:\n\nWDJB-MJHT\n",
		"Please visit the following URL in your browser: https://login.example/device?user_code=WDJB-MJHT\n",
		strings.Repeat("retrying\n", maxPrompt) + "code: WDJB-MJHT",
	} {
		var s said
		fmt.Fprint(&s, text)

		if got := promptOf(s.masked()); !strings.Contains(got, "WDJB-MJHT") || len(got) > maxPrompt+len("…") {
			t.Errorf("prompt %q", got)
		}
	}
}
