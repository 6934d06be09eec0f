package keys

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testetcd"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

func TestSearchResultThatWasWrittenSinceIsNotDeleted(t *testing.T) {
	s := testetcd.Start(t)
	s.Set("/apisix/1", "10.0.0.5")
	env, _ := writer(t, s)

	p := testenv.Open(t, env, pane.Ref{View: "search", Filter: "/apisix/ = 10.0.0.5"}, newSearch).(*search)
	settled(t, p, 118, 20, "the end", has("1 key found", " key in ", "/apisix/1"))
	s.Set("/apisix/1", "10.0.0.6")

	question := asks(t, env, do(p, etcdactions.IDDeleteKey))
	testviews.MustSay(t, question.Prepare("").Denied, "written after being shown: /apisix/1")
}

func TestHiddenSearchIsRepeatedAfterTheUsersChange(t *testing.T) {
	s := testetcd.Start(t)
	s.Set("/apisix/1", "10.0.0.5")
	s.Set("/apisix/3", "10.0.0.5")
	env, _ := writer(t, s)

	p := testenv.Open(t, env, pane.Ref{View: "search", Filter: "/apisix/ = 10.0.0.5"}, newSearch).(*search)
	settled(t, p, 118, 20, "the end", has("2 keys found", " keys in "))
	if p.Start() != nil || !p.ReadAt().Equal(p.status.Began) {
		t.Errorf("without a change, the search is repeated, or its age is not that of its first result: %v", p.ReadAt())
	}

	p.Close()
	edit := asks(t, env, do(openValue(t, env, "/apisix/1"), etcdactions.IDEditKey))
	edit.Prepare("10.0.0.6")
	if outcome := edit.Run("10.0.0.6", "")[0]; outcome.Status != actions.Done {
		t.Fatalf("%+v", outcome)
	}

	p.Open()
	testviews.CarryOut(p.Start())
	settled(t, p, 118, 20, "the new results", has("1 key found", " keys in ", "/apisix/3"))
}

func TestTreeSelectsKeysAsTheyWereShown(t *testing.T) {
	for name, width := range map[string]int{"with the value": 198, "without the value": 78} {
		t.Run(name, func(t *testing.T) {
			s := testetcd.Start(t)
			shown := s.Set("/app/a", "old")
			p := openKeys(t, testenv.OfEtcd(t, false, false, s), "/app/", width, 20)
			testviews.Frame(p, width, 20)
			testviews.CarryOut(p.look())
			wantShownAt := func(what string, want int64) {
				t.Helper()
				if got := p.selection(); len(got) != 1 || got[0].ShownAt != want {
					t.Errorf("%s: %+v, want revision %d", what, got, want)
				}
			}

			written := s.Set("/app/a", "new")
			wantShownAt("selected", shown)

			do(p, keymap.Mark)
			testviews.CarryOut(p.Refresh())
			wantShownAt("marked before the reload", shown)

			do(p, keymap.MarkClear)
			wantShownAt("selected after the reload", written)
		})
	}
}

func TestAgeAfterAFailedWatchIsThatOfTheLastProof(t *testing.T) {
	const silence = keys.ProveEvery

	s := testetcd.Start(t)
	revision := s.Set("/app/a", "x")
	env, now := testenv.OfEtcd(t, false, true, s), testviews.Now
	env.Now = func() time.Time { return now }

	p := openKeys(t, env, "/app/", 78, 20)
	p.chooseWatch()
	p.levels["/app/"].exactAt = revision

	now = now.Add(time.Hour)
	events := keys.WatchSnapshot{From: revision, Revision: revision, State: testviews.Live(), ProvedAt: time.Now().Add(-silence)}
	if p.applyEvents("/app/", &events); !p.ReadAt().IsZero() {
		t.Fatal("the tree is not live")
	}

	events.State.Phase = feed.Stale
	p.applyEvents("/app/", &events)
	if age := now.Sub(p.ReadAt()); age < silence || age >= time.Hour {
		t.Errorf("read %s ago, want %s", age, silence)
	}
}

// The member that was read may be stuck, while the watch goes on at another.
func TestWatchedRevisionIsNotAttributedToTheMemberThatWasRead(t *testing.T) {
	s := testetcd.Start(t)
	revision := s.Set("/app/dir/a", "x")
	env := testenv.OfEtcd(t, false, true, s)

	p := openKeys(t, env, "/app/", 198, 20)
	p.chooseWatch()
	p.levels["/app/"].exactAt = revision
	p.applyEvents("/app/", &keys.WatchSnapshot{From: revision, Revision: revision + 70, State: testviews.Live(), ProvedAt: time.Now()})

	want := fmt.Sprintf("revision %d; read from %s at %d", revision+70, p.source.read.Member, revision)
	if screen := testviews.Rendered(p, env.Theme, 198, 20); !strings.Contains(screen, want) {
		t.Errorf("no %q in:\n%s", want, screen)
	}
}

func TestImportNamesAnArchive(t *testing.T) {
	for content, want := range map[string]string{"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03": "this is an archive", "text": "invalid JSON at byte"} {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		if _, err := readExport(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
