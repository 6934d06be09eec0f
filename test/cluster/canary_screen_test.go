package cluster

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fathom/test/kit/canary"
	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// findings records which secrets and which markers were seen, and where ("read-only: y on ConfigMap files").
type findings struct {
	set *canary.Set

	mu      sync.Mutex
	secrets map[string]map[string]string // secret -> surface -> the piece that was seen
	markers map[string]map[string]bool   // surface -> markers
	copied  int                          // texts that reached the clipboard
}

var markerForm = regexp.MustCompile(`seen-[a-z]{5}`)

// look searches a text that is visible on a surface.
func (f *findings) look(surface, text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.set.Net().Find(text) {
		if f.secrets[c.Name] == nil {
			f.secrets[c.Name] = map[string]string{}
		}
		f.secrets[c.Name][surface] = c.Piece
	}
	for _, m := range markerForm.FindAllString(text, -1) {
		if f.markers[surface] == nil {
			f.markers[surface] = map[string]bool{}
		}
		f.markers[surface][m] = true
	}
}

// copy is like look for text in the clipboard.
func (f *findings) copy(surface, text string) {
	f.look(surface, text)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.copied++
}

// saw reports whether a marker was seen on a surface whose name begins like this.
func (f *findings) saw(surface, marker string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for s, markers := range f.markers {
		if strings.HasPrefix(s, surface) && markers[marker] {
			return true
		}
	}
	return false
}

// leaks returns the secrets that were seen but should not have been, one per line.
func (f *findings) leaks() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []string
	for _, name := range slices.Sorted(maps.Keys(f.secrets)) {
		surfaces := slices.Sorted(maps.Keys(f.secrets[name]))
		out = append(out, fmt.Sprintf("%s: %q on %d surfaces: %s", name, f.secrets[name][surfaces[0]], len(surfaces), strings.Join(surfaces, "; ")))
	}
	return out
}

// files searches everything in a folder, including file names.
func (f *findings) files(mode, dir string) error {
	return filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		if err == nil {
			f.look(mode+": file "+strings.TrimPrefix(path, dir), path+"\n"+string(b))
		}
		return err
	})
}

// screen is fathom in a terminal. Every frame and everything that reaches the clipboard is searched.
type screen struct {
	*testing.T
	found    *findings
	mode     string
	failures int // to see something in time: after five there is no point in going on
	term     *pty.Terminal

	mu      sync.Mutex
	surface string
	frames  *pty.Screen // as the terminal's, but looked at after each frame
	tail    []byte      // of the output: where a sequence may have begun
	last    string
	changed time.Time // when a frame differed from the one before in more than its numbers
}

const cols, rows = 200, 150

// open starts fathom in its own folder, which is searched when the test ends.
func open(t *testing.T, c *testcluster.Cluster, found *findings, mode string, args ...string) *screen {
	t.Helper()
	x := &screen{T: t, found: found, mode: mode, surface: "start", frames: pty.NewScreen(cols, rows)}
	home := t.TempDir()
	editor := filepath.Join(home, "editor")
	if err := os.WriteFile(editor, []byte("#!/bin/sh\ncp \"$1\" \"$HOME/edited-$$\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	env := testcluster.Without(c.Env(t), "HOME=", "XDG_STATE_HOME=")
	env = append(env, "HOME="+home, "XDG_STATE_HOME="+home+"/state", "TMPDIR="+home, "EDITOR="+editor, "FATHOM_BACKUP_DIR="+t.TempDir(),
		"DISPLAY=", "WAYLAND_DISPLAY=") // so that text for the clipboard goes through the terminal
	term, err := pty.Start(testcluster.Binary(t, "fathom"), args, pty.Options{Cols: cols, Rows: rows, Env: env, Dir: home, Sync: true, Each: x.take})
	if err != nil {
		t.Fatal(err)
	}
	x.term = term
	t.Cleanup(func() {
		_ = term.Close()
		if err := found.files(mode, home); err != nil {
			t.Error(err)
		}
	})
	x.wait("the first frame", func(s *pty.Screen) bool { return s.Contains("API up") })
	return x
}

var (
	frameEnd  = []byte("\x1b[?2026l")
	osc52     = []byte("\x1b]52;")
	clipboard = regexp.MustCompile(`\x1b\]52;[^;]*;([^\x07\x1b]*)[\x07\x1b]`)
	numbers   = regexp.MustCompile(`\d+`)
)

// take searches each frame, even if several arrive together.
func (x *screen) take(at time.Time, piece []byte, _ *pty.Screen) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.tail = append(x.tail, piece...)
	for _, m := range clipboard.FindAllSubmatch(x.tail, -1) {
		text, _ := base64.StdEncoding.DecodeString(string(m[1]))
		x.found.copy(x.mode+": clipboard, "+x.surface, string(text))
	}
	if i := bytes.LastIndexByte(x.tail, 0x1b); i < 0 || len(x.tail)-i > 1<<20 || !bytes.HasPrefix(x.tail[i:], osc52[:min(len(osc52), len(x.tail)-i)]) {
		x.tail = x.tail[:0]
	} else {
		x.tail = append([]byte(nil), x.tail[i:]...)
	}
	for len(piece) > 0 {
		n := len(piece)
		if i := strings.Index(string(piece), string(frameEnd)); i >= 0 {
			n = i + len(frameEnd)
		}
		x.frames.Write(piece[:n])
		piece = piece[n:]
		if !x.frames.Synchronized {
			x.frame(at)
		}
	}
}

// frame searches the text on the screen. It joins the rows without their borders, so that wrapped text is complete.
func (x *screen) frame(at time.Time) {
	var b strings.Builder
	for y := range rows {
		b.WriteString(strings.Trim(x.frames.Row(y), " │"))
	}
	text := b.String()
	if text == x.last {
		return
	}
	if numbers.ReplaceAllString(text, "") != numbers.ReplaceAllString(x.last, "") {
		x.changed = at
	}
	x.last = text
	x.found.look(x.mode+": "+x.surface, text)
}

func (x *screen) at(surface string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.surface = surface
	x.last = ""
}

func (x *screen) wait(what string, ok func(*pty.Screen) bool) bool {
	x.Helper()
	if _, err := x.term.Wait(testcluster.Patience, what, func(s *pty.Screen) bool { return !s.Synchronized && ok(s) }); err != nil {
		x.Error(x.surface, err)
		if x.failures++; x.failures == 5 {
			x.FailNow()
		}
		return false
	}
	return true
}

func (x *screen) send(keys string) {
	if err := x.term.Send(keys); err != nil {
		x.Fatal(err)
	}
}

// settle waits until only numbers have changed for a while. Use it if there is no text to wait for.
func (x *screen) settle() {
	const quiet = 100 * time.Millisecond
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < 5*time.Second; <-tick.C {
		x.mu.Lock()
		still := time.Since(x.changed) > quiet && time.Since(began) > quiet && !strings.Contains(x.frames.Row(1), "connecting")
		if still { // what stands there now counts, however its bytes have come
			x.last = ""
			x.frame(time.Now())
		}
		x.mu.Unlock()
		if still {
			return
		}
	}
}

// sync waits until the keys that were sent have been drawn, by opening and closing the command line.
func (x *screen) sync() {
	x.Helper()
	x.send(":")
	x.wait("the command line", prompt)
	x.send(pty.Key("esc"))
	x.wait("no command line", func(s *pty.Screen) bool { return !prompt(s) })
}

func prompt(s *pty.Screen) bool { _, h := s.Size(); return strings.HasPrefix(s.Row(h-1), ":") }

// title is that of the pane: it is the only one.
func title(s *pty.Screen) string { return s.Row(1) }

// command opens a view.
func (x *screen) command(line string, see ...string) {
	x.Helper()
	x.at(":" + line)
	x.send(":")
	x.wait("the command line", prompt)
	x.send(line + "\r")
	x.wait(fmt.Sprintf("%q", see), func(s *pty.Screen) bool { return showsView(s, see) })
}

func showsView(s *pty.Screen, texts []string) bool {
	return !s.Synchronized && !prompt(s) && !slices.ContainsFunc(texts, func(text string) bool { return !s.Contains(text) })
}

// commandAfterAnyKey is like command when an earlier key may still open a dialog, which would take the line.
func (x *screen) commandAfterAnyKey(line string, see ...string) {
	x.Helper()
	x.at(":" + line)
	eventually(x, "the view "+line, func() error {
		x.send(":")
		if _, err := x.term.Wait(5*time.Second, "the command line", prompt); err != nil {
			x.send(pty.Key("esc"))
			return err
		}
		x.send(line + "\r")
		_, err := x.term.Wait(20*time.Second, fmt.Sprintf("%q", see), func(s *pty.Screen) bool { return showsView(s, see) })
		return err
	})
}

var position = regexp.MustCompile(`\d+-(\d+) of (\d+)`)

// read opens a document with a key and looks at all of it, long lines wrapped.
func (x *screen) read(surface, key, kind string) bool {
	x.Helper()
	x.at(surface)
	x.send(pty.Key(key))
	if !x.wait(surface, func(s *pty.Screen) bool {
		return strings.Contains(title(s), "─ "+kind+" ") && (strings.Contains(title(s), " read ") || strings.Contains(title(s), " live "))
	}) {
		return false
	}
	x.send("w")
	x.sync()
	for range 50 {
		var before []string
		x.term.Look(func(s *pty.Screen) { before = position.FindStringSubmatch(title(s)) })
		if before == nil || before[1] == before[2] {
			return true
		}
		x.send(pty.Key("pgdown"))
		if !x.wait("the next page", func(s *pty.Screen) bool {
			m := position.FindStringSubmatch(title(s))
			return m == nil || m[1] != before[1]
		}) {
			return false
		}
	}
	return true
}

// back returns to the list from which a document was opened.
func (x *screen) back(kind string) bool {
	x.Helper()
	x.send(pty.Key("esc"))
	return x.wait("back from "+kind, func(s *pty.Screen) bool { return !strings.Contains(title(s), "─ "+kind+" ") })
}
