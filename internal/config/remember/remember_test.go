package remember

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var prod = Context{"prod", "/home/me/.kube/config"}

func file(t *testing.T) string { return filepath.Join(t.TempDir(), "fathom", "remembered.jsonl") }

func save(t *testing.T, m *Memory) {
	t.Helper()
	if err := m.save(); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Settings are there the next time, only in their context, until the user resets them.
func TestItComesBack(t *testing.T) {
	f := file(t)
	m := Open(f, prod, false)
	if _, chosen := m.Namespace(); chosen {
		t.Error("there is a namespace although none was selected")
	}
	m.SetNamespace("shop")
	m.SetList(List{View: "pods", Sort: "restarts", Desc: true, Wide: true})
	m.Typed("pods -A", false)
	m.Filtered("web", false)
	m.Shown(View{Name: "keys", Key: "/registry/pods/"})
	m.SaveForward(Forward{As: "web", Version: "v1", Resource: "services", Kind: "Service", Namespace: "shop", Name: "web", Port: "8080:80"})
	save(t, m)
	next := Open(f, prod, false)
	if !reflect.DeepEqual(times(next.setup()), times(m.setup())) {
		t.Errorf("it was %+v, and is %+v", m.setup(), next.setup())
	}
	for _, of := range []Context{{"prod", "/another/file"}, {"stage", prod.Source}} {
		if other := Open(f, of, false); !reflect.DeepEqual(other.setup(), fresh()) {
			t.Errorf("%v has %+v", of, other.setup())
		}
	}
	next.Forget()
	save(t, next)
	if again := Open(f, prod, false); !reflect.DeepEqual(again.setup(), fresh()) {
		t.Errorf("after it was forgotten: %+v", again.setup())
	}
}

// times takes what a file rounds off the times.
func times(s Setup) Setup {
	for i := range s.Favourites {
		s.Favourites[i].Used = s.Favourites[i].Used.Round(0).UTC()
	}
	return s
}

// Text with secrets is remembered while fathom is running, but not written to the file.
func TestNoSecretIsWritten(t *testing.T) {
	const secret = "hunter2-canary"
	f := file(t)
	m := Open(f, prod, false)
	for _, line := range []string{"pods /password=" + secret, "pods -l token=" + secret, "search postgres://admin:" + secret + "@db/shop"} {
		m.Typed(line, false)
		m.Filtered(line, false)
		m.Shown(View{Name: "search", Key: line})
	}
	m.Typed("pods /"+strings.Repeat("x", maxText), false)
	m.Typed("pods", false)
	save(t, m)
	if s := read(t, f); strings.Contains(s, secret) || strings.Contains(s, "xxx") || !strings.Contains(s, `"commands":["pods"]`) {
		t.Errorf("the file holds %s", s)
	}
	if got := m.Commands(); len(got) != 5 {
		t.Errorf("%q can be recalled", got)
	}
}

// In read-only mode, settings are read but not written.
func TestReadOnly(t *testing.T) {
	f := file(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	failed := func(err error) { t.Error(err) }
	m := Open(f, prod, true)
	m.Typed("nodes", false)
	m.Run(ctx, failed)
	if _, err := os.Stat(filepath.Dir(f)); err == nil {
		t.Error("there is a folder")
	}
	m = Open(f, prod, false)
	m.Typed("pods", false)
	m.Run(ctx, failed)
	before := read(t, f)
	m = Open(f, prod, true)
	m.Typed("nodes", false)
	m.Run(ctx, failed)
	if got := m.Commands(); !slices.Equal(got, []string{"pods", "nodes"}) {
		t.Errorf("the commands are %q", got)
	}
	if after := read(t, f); after != before {
		t.Errorf("the file was changed to %s", after)
	}
}

// Settings are written soon after a change, not only at the end.
func TestItIsWrittenSoon(t *testing.T) {
	f := file(t)
	m := Open(f, prod, false)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); m.Run(ctx, func(err error) { t.Error(err) }) }()
	defer func() { cancel(); <-ended }()
	m.Typed("pods", false)
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		if b, err := os.ReadFile(f); err == nil && strings.Contains(string(b), "pods") {
			return
		}
		if time.Now().After(end) {
			t.Fatal("nothing was written")
		}
	}
}

// Several fathoms, in the same or in different contexts, do not overwrite each other's settings.
func TestSeveralAtOnce(t *testing.T) {
	const n, each = 8, 5
	f := file(t)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			m := Open(f, Context{fmt.Sprint("c", i%2), ""}, false)
			for j := range each {
				m.Typed(fmt.Sprint("command ", i, " ", j), false)
				if err := m.save(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	for _, name := range []string{"c0", "c1"} {
		if got := Open(f, Context{name, ""}, false).Commands(); len(got) != n/2*each {
			t.Errorf("%s has %d commands: %q", name, len(got), got)
		}
	}
	if left, err := os.ReadDir(filepath.Dir(f)); err != nil || len(left) != 2 {
		t.Errorf("in addition to the file and its lock, there are %v, %v", left, err)
	}
}

// The size of the file is limited, and damaged parts are skipped.
func TestBounds(t *testing.T) {
	f := file(t)
	for i := range maxContexts + 3 {
		m := Open(f, Context{fmt.Sprint("c", i), ""}, false)
		m.Typed("pods", false)
		save(t, m)
	}
	if n := strings.Count(read(t, f), "\n"); n != maxContexts {
		t.Errorf("%d contexts are remembered", n)
	}
	m := Open(f, Context{"c9", ""}, false)
	for i := range maxLines + 3 {
		m.Typed(fmt.Sprint(i), false)
		m.SetList(List{View: fmt.Sprint(i)})
	}
	m.Typed("3", false)
	if got := m.Commands(); len(got) != maxLines || got[maxLines-1] != "3" || got[0] != "4" {
		t.Errorf("%d commands, from %q to %q", len(got), got[0], got[len(got)-1])
	}
	if _, ok := m.List("0"); ok || len(m.setup().Lists) != maxLists {
		t.Errorf("%d lists", len(m.setup().Lists))
	}
	if err := os.WriteFile(f, []byte("{\"context\":\"torn\nnull\n\x00\xff\n"+read(t, f)), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := Open(f, Context{"c9", ""}, false).Commands(); len(got) != 1 {
		t.Errorf("a damaged file gives %q", got)
	}
}

// A namespace keeps its key until a tenth one needs a key and this one has not been used for the longest time.
func TestFavouritesKeepTheirKeys(t *testing.T) {
	m := Open("", prod, false)
	for i := range 7 {
		m.Favour(fmt.Sprint("ns-", i))
	}
	m.Favour("default")
	want := []string{"default", "kube-system", "ns-0", "ns-1", "ns-2", "ns-3", "ns-4", "ns-5", "ns-6"}
	if got := m.Favourites(); !slices.Equal(got, want) {
		t.Errorf("the keys have %q", got)
	}
	m.Favour("new")
	m.Gone("ns-3")
	want[1], want[5] = "new", ""
	if got := m.Favourites(); !slices.Equal(got, want) {
		t.Errorf("the keys have %q, want %q", got, want)
	}
	m.Pin([]string{"shop", "ns-0"})
	if got, want := m.Favourites(), []string{"shop", "ns-0", "default", "new", "ns-1", "ns-2", "", "ns-4", "ns-5"}; !slices.Equal(got, want) {
		t.Errorf("with pinned ones, the keys have %q, want %q", got, want)
	}
	m.Pin(nil)
	m.SetNamespace("newer")
	m.Favour("newer")
	m.Gone("newer")
	if _, chosen := m.Namespace(); chosen || m.Favourites()[5] != "" {
		t.Errorf("a namespace that is gone is still there: %q", m.Favourites())
	}
}
