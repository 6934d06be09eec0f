package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/actions/registry"
	"fathom/cluster"
	"fathom/internal/config/remember"
	"fathom/internal/drafts"
	"fathom/internal/private"
)

// stateFolder is a copy of a folder in testdata/state, which the release of that name wrote. Only the path of the
// kubeconfig was replaced. git does not keep modes, so fathom finds them too wide, and narrows them.
type stateFolder struct {
	t   *testing.T
	dir string
}

func releasedState(t *testing.T, release string) stateFolder {
	s := stateFolder{t, filepath.Join(t.TempDir(), "fathom")}
	s.must(os.CopyFS(s.dir, os.DirFS(filepath.Join("testdata", "state", release))))
	return s
}

func (s stateFolder) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s stateFolder) journal() *journal.Journal {
	return journal.New(filepath.Join(s.dir, "journal.jsonl"))
}

func (s stateFolder) runner() *actions.Runner {
	return actions.NewRunner(nil, s.journal(), "test", registry.Known())
}

func (s stateFolder) clusters() *cluster.Memory {
	return cluster.NewMemory(filepath.Join(s.dir, "clusters.jsonl"))
}

func (s stateFolder) remembered() *remember.Memory {
	return remember.Open(filepath.Join(s.dir, "remembered.jsonl"), remember.Context{Name: "kubernetes-admin@sandbox", Source: "/home/ana/.kube/config"}, false)
}

func (s stateFolder) texts() *drafts.Texts {
	texts := drafts.NewTexts(s.dir, "kubernetes-admin@sandbox https://127.0.0.1:22053")
	s.t.Cleanup(texts.Close)
	return texts
}

// files returns the contents of all files, by path.
func (s stateFolder) files() map[string]string {
	all := map[string]string{}
	s.must(filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		all[path] = string(data)
		return err
	}))
	return all
}

func TestStateOf4f01866(t *testing.T) {
	s := releasedState(t, "4f01866")
	all, err := s.runner().Past(t.Context(), 10)
	if err != nil || len(all) != 1 || all[0].Message != "Deployment stored/older is scaled from 0 to 1" {
		t.Fatalf("%+v, %v", all, err)
	}
	if _, err := s.runner().Undo(all[0]); !strings.Contains(fmt.Sprint(err), "cannot be undone: it has no undo record") {
		t.Errorf("undo: %v", err)
	}
	_, err = s.journal().Append(t.Context(), journal.Event{Stage: journal.ResponseComplete})
	s.must(err)
	if r, err := journal.Verify(t.Context(), s.journal().Path()); err != nil || !r.OK() || r.Records != 3 {
		t.Errorf("continued: %+v, %v", r, err)
	}
}

func TestStateOf476bba8f(t *testing.T) {
	s := releasedState(t, "476bba8f")
	if r, err := journal.Verify(t.Context(), s.journal().Path()); err != nil || !r.OK() || r.Records != 4 {
		t.Errorf("%+v, %v", r, err)
	}
	all, err := s.runner().Past(t.Context(), 10)
	if err != nil || len(all) != 2 {
		t.Fatalf("%+v, %v", all, err)
	}
	if u, err := s.runner().Changed(all[0]); err != nil || u == nil || fmt.Sprint(u.Deleted["data"]) != "map[a:b]" {
		t.Errorf("the deletion: %+v, %v", u, err)
	}
	if u, err := s.runner().Changed(all[1]); err != nil || u == nil || len(u.Edits) != 1 || fmt.Sprint(u.Edits[0].Was, u.Edits[0].Is) != "0 1" {
		t.Errorf("the scaling: %+v, %v", u, err)
	}
	if seen := s.clusters().List(); len(seen) != 1 || seen[0].EtcdID != "c09bcbb5a0c0c554" {
		t.Errorf("clusters: %+v", seen)
	}
	const key = "/registry/configmaps/stored/note"
	if m := s.remembered(); m.View().Key != key || len(m.Commands()) != 2 || !slices.Equal(m.Filters(), []string{"old"}) || !slices.Contains(m.Favourites(), "stored") {
		t.Errorf("remembered: %v %v %v %v", m.View(), m.Commands(), m.Filters(), m.Favourites())
	}
	var set drafts.Set
	set.KeepIn(s.texts(), time.Now())
	if d := set.Of(key); d == nil || !strings.Contains(d.Text, "a: two") || d.Revision != 10436 || len(d.Base) != 196 {
		t.Errorf("the text: %+v", d)
	}
}

func TestStateOfANewerFathom(t *testing.T) {
	s := releasedState(t, "476bba8f")
	earlier := s.remembered() // it was running when the newer one wrote
	for path, data := range s.files() {
		next := 2
		if filepath.Base(filepath.Dir(path)) == "undo" {
			next = journal.UndoFormat + 1
		}
		s.must(os.WriteFile(path, []byte(strings.ReplaceAll("\n"+data, "\n{", fmt.Sprintf("\n{\"format\":%d,", next))[1:]), 0o600))
	}
	before := s.files()
	_, appended := s.journal().Append(t.Context(), journal.Event{})
	_, verified := journal.Verify(t.Context(), s.journal().Path())
	_, listed := s.runner().Past(t.Context(), 10)
	_, kept := s.journal().Kept("c0125238-764a-49d1-a786-28298d224230")
	var saved error
	earlier.SetNamespace("shop")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	earlier.Run(ended, func(err error) { saved = err })
	for i, err := range []error{appended, verified, listed, kept, saved, s.clusters().Note(cluster.Seen{UID: "u"})} {
		if _, ok := errors.AsType[*private.NewerError](err); !ok {
			t.Errorf("%d: %v", i, err)
		}
	}
	texts := s.texts()
	new(drafts.Set).KeepIn(texts, time.Now().AddDate(1, 0, 0))
	if !maps.Equal(s.files(), before) {
		t.Errorf("files were changed: %v", s.files())
	}
	said := leftAlone(s.dir, s.journal().Newer(t.Context()), s.remembered().Newer(), s.clusters().Newer(), texts.Newer())
	if !strings.Contains(said, "journal.jsonl, remembered.jsonl, clusters.jsonl, texts in "+s.dir) {
		t.Error(said)
	}
}

// The first line makes whoever reaches it fail, which shows who reads the whole journal.
func TestLongJournalIsReadFromItsEnd(t *testing.T) {
	s := releasedState(t, "476bba8f")
	path := s.journal().Path()
	const times = 2000 // 7 MB, and two changes each
	s.must(os.WriteFile(path, append([]byte("{\"format\":2}\n"), bytes.Repeat([]byte(s.files()[path]), times)...), 0o600))
	if all, err := s.runner().Past(t.Context(), 2*times); err != nil || len(all) != 2*times {
		t.Errorf("%d changes, %v", len(all), err)
	}
	if _, err := s.runner().Past(t.Context(), 2*times+1); err == nil {
		t.Error("the first line was not reached")
	}
	s.must(s.journal().Newer(t.Context()))
	_, err := s.journal().Append(t.Context(), journal.Event{})
	s.must(err)
}
