package scenario

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// Mash says which random keys are typed: so many inputs of a seed, or those that fit into a time.
type Mash struct {
	Seed   uint64
	Inputs int
	For    time.Duration
}

// masher types randomly into fathom: every key in the key table, commands, filters, mouse events and pastes. It also
// resizes the terminal.
type masher struct {
	*testing.T
	mash      Mash
	rng       *rand.Rand
	env, args []string
	term      *pty.Terminal
	keys      []string
	typed     []string // the newest last, for the message of a failure
	ends      int      // how often fathom ended, which it never should
	views     []string // that it opens by name
	header    string   // text that shows that fathom has started
	// answer is called now and then to confirm an action. If it is nil, no dialog is ever answered.
	answer func()
	// Answered is how often it did so.
	Answered int
}

// newMasher opens fathom in its own terminal. It does not press keys that quit fathom, which has to be running at the
// end.
func newMasher(t *testing.T, mash Mash, env []string, args ...string) *masher {
	t.Helper()
	m := prepareMasher(t, mash, env, args...)
	m.open()
	return m
}

func prepareMasher(t *testing.T, mash Mash, env []string, args ...string) *masher {
	t.Helper()
	m := &masher{T: t, mash: mash, rng: rand.New(rand.NewPCG(mash.Seed, 0)), env: env, args: append(args, "--mouse")}
	m.views, m.header = mashViews, "etcd"
	keys, err := app.Keys()
	if err != nil {
		t.Fatal(err)
	}
	var connect []string
	for _, b := range keys.Bindings() {
		if b.Intent == "global.quit" || b.Intent == "global.suspend" || b.Scope == keymap.Dialog {
			continue
		}
		if b.Connects && !slices.Contains(args, "--read-only") {
			connect = append(connect, b.Keys...)
		}
		for _, k := range b.Keys {
			if strings.EqualFold(k, "y") && !slices.Contains(args, "--read-only") {
				m.keys = append(m.keys, "\x1b"+k) // Esc comes first, so that it never answers a question
				continue
			}
			if (b.Intent == "global.palette" || b.Intent == "global.help") && !slices.Contains(args, "--read-only") {
				m.keys = append(m.keys, pty.Key(k)+"\x1b") // closed at once, because Enter in the palette may open a shell
				continue
			}
			m.keys = append(m.keys, pty.Key(k))
		}
	}
	// What is typed into a shell runs in the container, as it should. So nothing connects to one unless that has to be refused.
	m.keys = slices.DeleteFunc(m.keys, func(k string) bool { return k == "q" || slices.Contains(connect, k) })
	return m
}

func (m *masher) open() {
	m.Helper()
	binary := testcluster.Binary(m, "fathom")
	options := pty.Options{Cols: 120, Rows: 40, Env: m.env, Dir: m.TempDir(), Sync: true}

	// Random text in a prompt may be an absolute path.
	var term *pty.Terminal
	err := confine(os.TempDir(), func() (err error) {
		term, err = pty.Start(binary, m.args, options)
		return err
	})
	if errors.Is(err, errors.ErrUnsupported) {
		m.Skipf("random keys could write anywhere: %v", err)
	}
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { _ = term.Close() })
	m.term, m.typed = term, nil
	if _, err := term.WaitText(testcluster.Patience, m.header); err != nil {
		m.Fatal(err)
	}
}

// ended reports that fathom has ended, with its crash file, and restarts it, so that one crash does not hide others.
func (m *masher) ended(n int) {
	m.Helper()
	m.Errorf("fathom ended (%v) after %d inputs, the last of them %q:\n%s\n%s", m.term.Err(), n, m.typed, strings.TrimSpace(m.term.Text()), m.crash())
	if m.ends++; m.ends == 5 {
		m.Fatal("fathom ended 5 times")
	}
	m.open()
}

// crash returns the latest crash file.
func (m *masher) crash() string {
	for _, kv := range slices.Backward(m.env) {
		if state, ok := strings.CutPrefix(kv, "XDG_STATE_HOME="); ok {
			names, _ := filepath.Glob(filepath.Join(state, "fathom", "crash-*.txt")) // in order
			if len(names) == 0 {
				break
			}
			text, err := os.ReadFile(names[len(names)-1])
			if err != nil {
				return err.Error()
			}
			own, _, _ := strings.Cut(string(text), "\nall goroutines:")
			return own
		}
	}
	return "there is no report of a crash"
}

// mashViews are the views that it opens by name.
var mashViews = []string{"overview", "members", "findings", "consistency", "keys /", "keys /registry/pods", "search /registry/ a", "space", "etcd leases", "etcd users",
	"backups", "watch /registry/", "history /registry/namespaces/default", "pods -A", "pods shop", "nodes", "deploy -A", "sts -A", "secrets -A", "cm -A", "events -A",
	"dashboard", "capacity", "placement", "contexts", "namespaces", "crd", "vm -A", "containers data/postgres-0", "logs shop", "forwards", "sessions", "services -A", "nonsense", ""}

// run types. At the end, fathom has to be running and accept a command.
func (m *masher) run() {
	m.Helper()
	pause := time.NewTimer(0)
	defer pause.Stop()
	n := 0
	for end := time.Now().Add(m.mash.For); n < m.mash.Inputs || time.Now().Before(end); n++ {
		m.one()
		pause.Reset(time.Duration(2+m.rng.IntN(20)) * time.Millisecond)
		if m.rng.IntN(40) == 0 { // long enough for a dialog to take what comes next for an answer
			pause.Reset(600 * time.Millisecond)
		}
		select {
		case <-pause.C:
		case <-m.term.Exited():
			m.ended(n)
		}
	}
	testcluster.Eventually(m, testcluster.Patience, "a dialog is answered", func() error {
		if m.answer != nil && m.Answered == 0 { // on a busy machine, none may have opened in time
			m.answer()
			return errors.New("none was")
		}
		return nil
	})
	m.Logf("%d inputs, %d answers", n, m.Answered)
	_ = m.term.Resize(120, 40)
	m.send("\x1b")
	testcluster.Eventually(m, testcluster.Patience, "fathom takes a command after all of it", func() error {
		select {
		case <-m.term.Exited():
			m.ended(n)
		default:
		}
		m.send("\x1d\x1b") // Ctrl-] leaves a shell
		if _, err := m.term.Wait(300*time.Millisecond, "the end of Esc", func(*pty.Screen) bool { return false }); err == nil {
			return nil
		}
		m.send(":")
		_, err := m.term.Wait(time.Second, "the command line", func(s *pty.Screen) bool { return strings.HasPrefix(s.Row(39), ":") })
		if err != nil {
			err = fmt.Errorf("after %q: %w", m.typed, err)
		}
		return err
	})
}

func (m *masher) send(keys string) {
	m.typed = append(m.typed, keys)
	m.typed = m.typed[max(0, len(m.typed)-60):]
	_ = m.term.Send(keys) // it fails when fathom has ended: run says so
}

func (m *masher) one() {
	w, h := 0, 0
	m.term.Look(func(s *pty.Screen) { w, h = s.Size() })
	switch r := m.rng.IntN(100); {
	case r < 72:
		m.send(m.keys[m.rng.IntN(len(m.keys))])
	case r < 82:
		m.send("\x1b")
		m.send(":" + m.views[m.rng.IntN(len(m.views))] + "\r")
	case r < 85:
		m.send("/" + m.text(m.rng.IntN(5)) + "\r")
	case r < 91: // a click, or the wheel
		button := []int{0, 0, 0, 2, 64, 65}[m.rng.IntN(6)]
		x, y := 1+m.rng.Int()%w, 1+m.rng.Int()%h // the same numbers are drawn whatever the size is
		m.send(fmt.Sprintf("\x1b[<%d;%d;%dM\x1b[<%d;%d;%dm", button, x, y, button, x, y))
	case r < 94:
		m.send("\x1b[200~" + m.text(m.rng.IntN(200)) + "\x1b[201~")
	case r < 95: // what a line that drops bytes makes of a paste, a report, or a click
		m.send([]string{"\x1b[200~", "\x1b[201~", "\x1b]52;", "\x1bP", "\x1b_", "\x1b[", "\x1b[<0;1", "\x1b[200~a\x1b[20"}[m.rng.IntN(8)])
	case r < 97:
		_ = m.term.Resize(1+m.rng.IntN(220), 1+m.rng.IntN(70))
	default:
		if m.answer != nil {
			m.answer()
		}
	}
}

// text returns random text without y, so that it never answers a dialog, and without q, which quits fathom
// outside of text fields.
func (m *masher) text(n int) string {
	const letters = "abcdefghijklmnoprstuvwxzABCDEFGHIJKLMNOPQRSTUVWXZ0123456789 \t\r\n\x1b[]:/;*?()\\\"'%$é界"
	all := []rune(letters)
	out := make([]rune, n)
	for i := range out {
		out[i] = all[m.rng.IntN(len(all))]
	}
	return string(out)
}

// answerInSample opens the dialog of an action, and types yes if that is what it asks for.
func (m *masher) answerInSample() {
	_ = m.term.Resize(120, 40)
	does := []struct{ view, key string }{
		{"pods shop", "\x04"}, {"pods search", "\x04"}, {"deploy shop", "r"}, {"deploy monitoring", "r"}, {"nodes", "c"}, {"nodes", "u"}, {"members", "m"}, {"members", "f"},
	}
	d, row := does[m.rng.IntN(len(does))], m.rng.IntN(4)
	m.send("\x1b")
	m.wait(func(s *pty.Screen) bool { return false }, 100*time.Millisecond)
	m.send(":" + d.view + "\r")
	if !m.wait(func(s *pty.Screen) bool { return s.Contains("─ "+strings.Fields(d.view)[0]) && s.Contains("▸") }, 3*time.Second) {
		return
	}
	m.send(strings.Repeat("j", row))
	m.send(d.key)
	if m.wait(func(s *pty.Screen) bool { return s.Contains("Type y to ") }, 3*time.Second) {
		m.wait(func(*pty.Screen) bool { return false }, 400*time.Millisecond)
		m.send("yes\r")
		m.Answered++
		m.wait(func(s *pty.Screen) bool { return !s.Contains("Type y to ") }, 3*time.Second)
	}
}

// wait looks only at complete frames: one that has partly arrived may show neither the old text nor the new.
func (m *masher) wait(ok func(*pty.Screen) bool, most time.Duration) bool {
	_, err := m.term.Wait(most, "", func(s *pty.Screen) bool { return !s.Synchronized && ok(s) })
	return err == nil
}
