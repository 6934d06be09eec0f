package etcd

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/exp/golden"

	"fathom/cluster"
	"fathom/internal/testutil/testetcd"
	"fathom/internal/testutil/testviews"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// storedObject returns an object as the API server stores it.
func storedObject(kind, manager, at, data string) string {
	return fmt.Sprintf(`{"apiVersion":"v1","kind":%q,"metadata":{"name":"db","managedFields":[{"manager":%q,"operation":"Update","time":%q,"fieldsV1":{}}]},"data":%s}`,
		kind, manager, at, data)
}

const secretKey = "/registry/secrets/shop/db"

// historyFixture contains a Secret that was created, changed twice, deleted and created again.
func historyFixture(t *testing.T) *testetcd.Server {
	s := testetcd.Start(t)
	s.Set("/registry/other", "x")
	s.Set(secretKey, storedObject("Secret", "kubectl-create", "2026-11-21T09:00:00Z", `{"password":"aHVzaC1odXNo"}`)) // revision 3
	s.Set(secretKey, storedObject("Secret", "helm", "2026-11-21T09:30:00Z", `{"password":"SFVTSC1IVVNI"}`))
	s.Set(secretKey, storedObject("Secret", "helm", "2026-11-21T09:30:00Z", `{"password":"SFVTSC1IVVNI","user":"bWU="}`))
	s.Delete(secretKey)
	s.Set(secretKey, storedObject("Secret", "rotator", "2026-11-21T09:59:00Z", `{"password":"aHVzaC1odXNo"}`)) // revision 7
	return s
}

func openHistory(t *testing.T, env *views.Env, key string, w, h int) *history {
	t.Helper()
	made, err := newHistory(env, pane.Ref{View: "history", Object: pane.Object{Key: key}})
	if err != nil {
		t.Fatal(err)
	}
	p := made.(*history)
	p.Open()
	t.Cleanup(p.Close)
	testviews.Frame(p, w, h)
	testviews.CarryOut(p.Start())
	return p
}

func TestGoldenHistory(t *testing.T) {
	s := historyFixture(t)
	for _, size := range [][2]int{{78, 20}, {198, 56}} {
		for _, ascii := range []bool{false, true} {
			env := keyEnv(t, ascii, true, s)
			p := openHistory(t, env, secretKey, size[0], size[1])
			for range 3 {
				testviews.Frame(p, size[0], size[1])
				do(p, keymap.Down)
			}
			t.Run(fmt.Sprintf("%dx%d/ascii=%v", size[0], size[1], ascii), func(t *testing.T) {
				golden.RequireEqual(t, []byte(steady(s, testviews.Rendered(p, env.Theme, size[0], size[1]))))
			})
		}
	}
}

func TestHistoryComparesAndStaysMasked(t *testing.T) {
	s := historyFixture(t)
	env := keyEnv(t, false, true, s)
	p := openHistory(t, env, secretKey, 198, 40)
	out := testviews.Frame(p, 198, 40)
	for _, want := range []string{"rotator", "kubectl-create", "unknown", "deleted", "created", "All changes since it was created.", "password: <masked, 9 bytes>"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not on\n%s", want, out)
		}
	}
	title := ""
	diffOf := func(msg tea.Msg) string {
		t.Helper()
		m, ok := msg.(pane.OpenMsg)
		if !ok || m.Ref.View != "diff" {
			t.Fatalf("%#v", msg)
		}
		made, err := newDiff(env, m.Ref)
		if err != nil {
			t.Fatal(err)
		}
		testviews.CarryOut(made.(pane.Starter).Start())
		title = made.Title().Scope.String()
		return testviews.Frame(made, 100, 40)
	}
	p.Table.MoveTo("4")
	if out := diffOf(do(p, "history.diff")); !strings.Contains(out, "-  password: <masked, 9 bytes>") || !strings.Contains(out, "+  password: <masked, 9 bytes, changed>") {
		t.Errorf("with the one before:\n%s", out)
	}
	p.Table.MoveTo("3") // in the first revision, everything is new
	if out := diffOf(do(p, "history.diff")); !strings.Contains(out, "--- did not exist yet at revision 2") || !strings.Contains(out, "+  password: <masked, 9 bytes>") {
		t.Errorf("the first:\n%s", out)
	}
	do(p, keymap.Mark)
	if msg, ok := do(p, "history.diff").(pane.ToastMsg); !ok || !msg.Bad {
		t.Errorf("with one mark: %#v", msg)
	}
	p.Table.MoveTo("7")
	do(p, keymap.Mark)
	if out := diffOf(do(p, "history.diff")); !strings.Contains(out, "--- revision 3, version 1") || !strings.Contains(title, " from 3 to 7") || !strings.Contains(out, "+++ revision 7, version 1") || !strings.Contains(out, "managedFields differs") {
		t.Errorf("the two that are marked:\n%s", out)
	}
	p.Unmark()
	p.Table.MoveTo("6")
	if out := diffOf(do(p, "history.diff")); !strings.Contains(out, "+++ deleted at revision 6") || !strings.Contains(out, "-kind: Secret") {
		t.Errorf("a deletion:\n%s", out)
	}
	if _, ok := do(p, keymap.Enter).(pane.ToastMsg); !ok {
		t.Error("the value of a deletion is opened")
	}
	p.Table.MoveTo("5")
	m, ok := do(p, keymap.Enter).(pane.OpenMsg)
	if !ok || m.Ref.View != "value" || m.Ref.Object.Revision != 5 {
		t.Fatalf("Enter: %#v", m)
	}
	made, _ := newValue(env, m.Ref)
	testviews.CarryOut(made.(pane.Starter).Start())
	if out := testviews.Frame(made, 100, 30); !strings.Contains(out, "as it was at revision 5 of 7") || !strings.Contains(out, "user: <masked, 2 bytes>") {
		t.Errorf("the value at a revision:\n%s", out)
	}
	if made.Sync(); made.State().Phase != feed.Live {
		t.Errorf("what is past has changed: %+v", made.State())
	}
	s.CompactTo(5)
	if out := diffOf(pane.OpenMsg{Ref: pane.Ref{View: "diff", Object: pane.Object{Key: secretKey, Revision: 5}}}); !strings.Contains(out, "before revision 5 is gone") {
		t.Errorf("with what was compacted away:\n%s", out)
	}
	for _, out := range []string{out, testviews.Frame(made, 100, 30)} {
		if strings.Contains(out, "aHVzaC1odXNo") || strings.Contains(strings.ToLower(out), "hush") {
			t.Errorf("a Secret is shown:\n%s", out)
		}
	}
}

// The next page of a long history is read when the cursor moves down.
func TestHistoryReadsOn(t *testing.T) {
	s := testetcd.Start(t)
	for i := range 350 {
		s.Set("/k", fmt.Sprint(i))
	}
	p := openHistory(t, keyEnv(t, false, true, s), "/k", 78, 20)
	// A page requests the next one only while the cursor is near its end, so at the top there is only one.
	if n := p.Shown.Total; n != historyPage || p.Title().Count != "1 of 100+" {
		t.Errorf("%d revisions at first, %s", n, p.Title().Count)
	}
	for range 10 {
		settleAll(p.Do(keymap.Bottom))
	}
	if n := p.Shown.Total; n != 350 || !strings.Contains(testviews.Frame(p, 78, 20), "All changes since it was created.") {
		t.Errorf("%d revisions at last:\n%s", n, testviews.Frame(p, 78, 20))
	}
	rs, _ := s.Ranges()
	s.Set("/k", "newest")
	testviews.CarryOut(p.Refresh())
	if again, _ := s.Ranges(); p.Shown.Row(0).(*pastChange).Version != 351 || p.Shown.Total != historyPage || len(again)-len(rs) > historyPage+3 {
		t.Errorf("read again: %d revisions, the newest %+v, by %d reads", p.Shown.Total, p.Row(), len(again)-len(rs))
	}
}

// settleAll runs a command and everything that follows from it.
func settleAll(cmd tea.Cmd) {
	if cmd == nil {
		return
	}
	switch m := cmd().(type) {
	case tea.BatchMsg:
		for _, c := range m {
			settleAll(c)
		}
	case pane.PaneMsg:
		settleAll(m.To.(pane.Updater).Update(m.Msg))
	}
}

func TestHistoryFailsAndPrints(t *testing.T) {
	s := historyFixture(t)
	env := keyEnv(t, false, true, s)
	p := openHistoryNow(t, env, "/none")
	p.Open()
	defer p.Close()
	testviews.CarryOut(p.Start())
	if out := testviews.Frame(p, 100, 20); !strings.Contains(out, "etcd has nothing under this key: ") {
		t.Errorf("a key that never was:\n%s", out)
	}
	var b strings.Builder
	if err := views.Print(t.Context(), openHistoryNow(t, env, secretKey), views.JSONFormat, &b); err != nil {
		t.Fatal(err)
	}
	var got []struct {
		Revision                    int64
		Change, Manager, Time, Kind string
	}
	if err := json.Unmarshal([]byte(b.String()), &got); err != nil || len(got) != 5 || got[0].Manager != "rotator" || got[1].Change != "deleted" || got[4].Time != "2026-11-21T09:00:00Z" {
		t.Errorf("%v: %s", err, b.String())
	}
	c, err := cluster.Open(cluster.Options{Etcd: cluster.EtcdOptions{Disabled: true, Why: "--no-etcd was given", Env: func(string) string { return "" }}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	env = pictureEnv(false)
	env.Cluster = c
	for _, view := range []string{"history", "watch", "diff"} {
		p, err := views.NewCatalog(env, Views(), "").Pane(pane.Ref{View: view, Object: pane.Object{Key: "/k", Revision: 2}})
		if err == nil {
			err = views.Print(t.Context(), p, views.TableFormat, &b)
		}
		if err == nil || !strings.Contains(err.Error(), "--etcd-endpoints") {
			t.Errorf("%s without an etcd: %v", view, err)
		}
	}
}

func openHistoryNow(t *testing.T, env *views.Env, key string) *history {
	t.Helper()
	made, err := newHistory(env, pane.Ref{View: "history", Object: pane.Object{Key: key}})
	if err != nil {
		t.Fatal(err)
	}
	return made.(*history)
}

func openWatch(t *testing.T, env *views.Env, key string) *keyWatch {
	t.Helper()
	made, err := newKeyWatch(env, pane.Ref{View: "watch", Object: pane.Object{Key: key}})
	if err != nil {
		t.Fatal(err)
	}
	p := made.(*keyWatch)
	p.Open()
	t.Cleanup(p.Close)
	return p
}

// shows waits until the frame contains every text.
func (p *keyWatch) shows(t *testing.T, w, h int, texts ...string) string {
	t.Helper()
	deadline := time.NewTimer(time.Minute)
	defer deadline.Stop()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		p.Sync()
		out := testviews.Frame(p, w, h)
		missing := ""
		for _, text := range texts {
			if !strings.Contains(out, text) {
				missing = text
			}
		}
		if missing == "" {
			return out
		}
		select {
		case <-deadline.C:
			t.Fatalf("%q is not on\n%s", missing, out)
		case <-tick.C:
		}
	}
}

func TestKeyWatch(t *testing.T) {
	s := historyFixture(t)
	env := keyEnv(t, false, true, s)
	p := openWatch(t, env, "/registry/secrets/")
	p.shows(t, 120, 30, "no change yet")
	s.Set(secretKey, storedObject("Secret", "attacker", "2026-11-21T09:59:30Z", `{"password":"SFVTSC1IVVNI"}`))
	p.shows(t, 198, 30, "changed", "shop/db", "attacker", "+1 -1", "+  password: <masked, 9 bytes, changed>", "1 change since")
	s.Delete(secretKey)
	out := p.shows(t, 78, 20, "deleted", "-kind: Secret", "2 changes since")
	if strings.Contains(out, "SFVTSC1IVVNI") || strings.Contains(strings.ToLower(out), "hush") {
		t.Errorf("a Secret is shown:\n%s", out)
	}
	// Pausing freezes the picture, but not the watch.
	do(p, "watch.pause")
	s.Set("/registry/secrets/shop/new", "x")
	if out := p.shows(t, 120, 30, "PAUSED, 1 new"); strings.Contains(out, "shop/new") || !strings.Contains(p.Title().Count, "PAUSED") {
		t.Errorf("paused:\n%s", out)
	}
	do(p, "watch.pause")
	p.shows(t, 120, 30, "shop/new", "created")
	if err := p.SetFilter("DB"); err != nil {
		t.Fatal(err)
	}
	if out := p.shows(t, 120, 30, "shop/db"); strings.Contains(out, "shop/new") || p.Title().Count != "2 of 3" {
		t.Errorf("filtered, %s:\n%s", p.Title().Count, out)
	}
	if err := p.SetFilter("-l app=web"); err == nil {
		t.Error("a label selector is taken for a filter of keys")
	}
	m, ok := do(p, keymap.Enter).(pane.OpenMsg)
	if !ok || m.Ref.View != "diff" || m.Ref.Object.Key != secretKey || m.Ref.Object.Revision == 0 {
		t.Errorf("Enter: %#v", m)
	}
	if m, ok = do(p, "object.history").(pane.OpenMsg); !ok || m.Ref.View != "history" || m.Ref.Object.Key != secretKey {
		t.Errorf("H: %#v", m)
	}
}

// A short time in the background misses nothing. After a longer one or a compaction there is a gap, which is visible whatever the filter
// is.
func TestKeyWatchMarksGaps(t *testing.T) {
	s := testetcd.Start(t)
	s.Set("/k", "1")
	env := keyEnv(t, false, true, s)
	now := testviews.Now
	env.Now = func() time.Time { return now }
	p := openWatch(t, env, "/k")
	p.shows(t, 120, 30, "no change yet")
	p.Close()
	s.Set("/k", "22")
	p.Open()
	p.shows(t, 120, 30, "changed", "1 change since")
	p.Close()
	s.Set("/k", "333")
	s.Forget()
	s.Set("/k", "4444")
	s.Forget()
	p.Open()
	p.shows(t, 198, 30, "1 gap", "compacted away before it was seen", "2 changes since")
	p.Close()
	now = now.Add(time.Hour)
	s.Set("/k", "55555")
	p.Open()
	p.shows(t, 198, 30, "2 gaps", "this view was away for")
	if err := p.SetFilter("nothing like this"); err != nil {
		t.Fatal(err)
	}
	if out := testviews.Frame(p, 120, 30); strings.Count(out, " gap ") < 2 {
		t.Errorf("a filter hides gaps:\n%s", out)
	}
}

// The size of the values that are kept is limited. Rows do not refer to dropped values, but keep what was found out about them.
func TestKeyWatchLetsGoOfValues(t *testing.T) {
	p := &keyWatch{board: feed.NewStaticSource(nil)}
	p.last = &keys.WatchSnapshot{Events: []keys.Event{{Key: "/k", Revision: 2, Kept: true, Value: []byte("2")}, {Key: "/k", Revision: 3, Kept: true}}}
	p.arrange()
	second, note := p.rows[1], &changeNote{}
	p.rows[0].note.Store(note)
	p.last = &keys.WatchSnapshot{Events: []keys.Event{{Key: "/k", Revision: 2}, p.last.Events[1], {Key: "/k", Revision: 4}}}
	p.arrange()
	if len(p.rows) != 3 || p.rows[0].Kept || p.rows[0].Value != nil || p.rows[0].note.Load() != note || p.rows[1] != second {
		t.Errorf("%+v", p.rows)
	}
}

func TestKeyWatchSaves(t *testing.T) {
	s := historyFixture(t)
	env := keyEnv(t, false, true, s)
	p := openWatch(t, env, "")
	if msg, ok := do(p, "watch.save").(pane.ToastMsg); !ok || !msg.Bad {
		t.Errorf("with nothing to save: %#v", msg)
	}
	p.shows(t, 120, 30, "no change yet")
	s.Set("/first\x1b[2J", "a\x1b]0;title\x07\n")
	s.Set(secretKey, storedObject("Secret", "rotator", "2026-11-21T09:59:30Z", `{"password":"SFVTSC1IVVNI"}`))
	p.shows(t, 120, 30, "2 changes since")
	ask, ok := do(p, "watch.save").(pane.AskMsg)
	if !ok || !strings.HasPrefix(ask.Value, "fathom-watch-2026") {
		t.Fatalf("%#v", ask)
	}
	path := filepath.Join(t.TempDir(), "changes.txt")
	if msg, ok := testviews.CarryOut(ask.Answer(path)).(pane.ToastMsg); !ok || msg.Bad || !strings.Contains(msg.Text.String(), "2 changes") {
		t.Errorf("%#v", msg)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	data, _ := os.ReadFile(path)
	text := string(data)
	for _, want := range []string{"/first␛[2J", "+  password: <masked, 9 bytes, changed>", "newest managedFields entry: rotator", "+a␛]0;title"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	if strings.Contains(text, "SFVTSC1IVVNI") || strings.ContainsRune(text, '\x1b') || strings.Index(text, "/first") > strings.Index(text, secretKey) {
		t.Errorf("saved:\n%s", text)
	}
	if msg, ok := testviews.CarryOut(ask.Answer(path)).(pane.ToastMsg); !ok || !msg.Bad || !strings.Contains(msg.Text.String(), "already") {
		t.Errorf("a file that is there: %#v", msg)
	}
	if msg, ok := testviews.CarryOut(ask.Answer(" ")).(pane.ToastMsg); !ok || !msg.Bad {
		t.Errorf("no name: %#v", msg)
	}
}

// A drift is only reported for groups that the API server serves in another version.
func TestDrift(t *testing.T) {
	s := testetcd.Start(t)
	s.Set("/registry/cronjobs/shop/c", `{"apiVersion":"batch/v1beta1","kind":"CronJob","metadata":{"name":"c"}}`)
	s.Set("/registry/apiextensions.k8s.io/customresourcedefinitions/c", `{"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition","metadata":{"name":"c"}}`)
	s.Set("/registry/jobs/shop/j", `{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j"}}`)
	env := keyEnv(t, false, true, s)
	env.Resources = func() *cluster.Resources {
		return &cluster.Resources{List: []cluster.Resource{{Name: "cronjobs", Kind: "CronJob", Group: "batch", Version: "v1"}, {Name: "jobs", Kind: "Job", Group: "batch", Version: "v1"},
			{Name: "customresourcedefinitions", Kind: "CustomResourceDefinition", Group: "apiextensions.k8s.io", Version: "v1"}}}
	}
	if out := testviews.Frame(openValue(t, env, "/registry/cronjobs/shop/c"), 140, 30); !strings.Contains(out, "Drift:     stored as batch/v1beta1, the API server prefers batch/v1") {
		t.Errorf("a drift is not said:\n%s", out)
	}
	for _, key := range []string{"/registry/jobs/shop/j", "/registry/apiextensions.k8s.io/customresourcedefinitions/c"} {
		if out := testviews.Frame(openValue(t, env, key), 140, 30); strings.Contains(out, "Drift") || !strings.Contains(out, "kind:") {
			t.Errorf("a drift is said where there is none:\n%s", out)
		}
	}
}

// A history begins on the newest real change, not on the updates of the status that came after it.
func TestHistoryBeginsOnAChange(t *testing.T) {
	s := testetcd.Start(t)
	for i, replicas := range []int{2, 3, 3, 3} {
		s.Set(webKey, deployment(replicas, "web:1", i))
	}
	p := openHistory(t, keyEnv(t, false, true, s), webKey, 120, 40)
	if c := list.Selected[*pastChange](p.Pane); c == nil || c.text() != "replicas 2 → 3" {
		t.Errorf("it begins on %+v of %q", c, toldBy(p))
	}
	do(p, keymap.Up)
	if c := list.Selected[*pastChange](p.Pane); c == nil || c.updates != 2 {
		t.Errorf("above it is %+v", c)
	}
}
