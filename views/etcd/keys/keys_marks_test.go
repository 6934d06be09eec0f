package keys

import (
	"testing"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testetcd"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
)

var selectionIntents = []keymap.Intent{
	etcdactions.IDDeleteKey, etcdactions.IDCopyKeys, etcdactions.IDMoveKeys, etcdactions.IDLeaseKeys, etcdactions.IDExportKeys,
}

const marksLost = "the marked rows are no longer listed"

func jobsFixture(t *testing.T) *testetcd.Server {
	s := testetcd.Start(t)
	for _, key := range []string{"/jobs/done", "/jobs/keep", "/jobs/keep-all/1", "/jobs/old"} {
		s.Set(key, "v")
	}
	return s
}

// markJobs opens the tree, marks some of its rows, and leaves the cursor on another.
func markJobs(t *testing.T, s *testetcd.Server, cursor string, marked ...string) *keyTree {
	p := openKeys(t, testenv.OfEtcd(t, false, false, s), "/jobs/", 78, 20)
	for _, id := range marked {
		p.tree.MoveTo(id)
		do(p, keymap.Mark)
	}

	p.tree.MoveTo(cursor)
	return p
}

func TestLosingTheLastMarkCancelsActions(t *testing.T) {
	losses := map[string]func(*testing.T, *testetcd.Server, *keyTree){
		"deleted": func(_ *testing.T, s *testetcd.Server, p *keyTree) {
			s.Delete("/jobs/done")
			testviews.CarryOut(p.Refresh())
		},
		"filtered": func(t *testing.T, _ *testetcd.Server, p *keyTree) {
			if err := p.SetFilter("keep"); err != nil {
				t.Fatal(err)
			}
		},
	}

	for name, lose := range losses {
		for row, cursor := range map[string]string{"key": "k/jobs/keep", "prefix": "p/jobs/keep-all/"} {
			t.Run(name+" with the cursor on a "+row, func(t *testing.T) {
				s := jobsFixture(t)
				p := markJobs(t, s, cursor, "k/jobs/done")
				lose(t, s, p)

				for _, in := range selectionIntents {
					says(t, do(p, in), marksLost)
				}

				do(p, keymap.Down)
				if _, ok := do(p, etcdactions.IDDeleteKey).(pane.ActMsg); !ok {
					t.Error("a row that was selected afterwards cannot be deleted")
				}
			})
		}
	}
}

func TestRemainingMarksStaySelected(t *testing.T) {
	s := jobsFixture(t)
	p := markJobs(t, s, "k/jobs/keep", "k/jobs/done", "k/jobs/old")
	s.Delete("/jobs/done")
	testviews.CarryOut(p.Refresh())

	if spans, whyNone := p.changeable(); len(spans) != 1 || spans[0].Key != "/jobs/old" {
		t.Errorf("selected %+v: %s", spans, whyNone)
	}
}

// The watch may report a deletion before the action that made it has ended.
func TestDeletingMarkedKeysDoesNotCancelTheNextAction(t *testing.T) {
	s := jobsFixture(t)
	p := markJobs(t, s, "k/jobs/keep", "k/jobs/done")
	deletion := do(p, etcdactions.IDDeleteKey).(pane.ActMsg)

	s.Delete("/jobs/done")
	testviews.CarryOut(p.Refresh())
	deletion.Then("", actions.Outcome{Status: actions.Done})

	if gone := p.Gone(); gone != "" {
		t.Error(gone)
	}
}

func TestLosingTheLastMarkOfASearchCancelsActions(t *testing.T) {
	losses := map[string]func(*testing.T, *testetcd.Server, *search){
		"deleted": func(_ *testing.T, s *testetcd.Server, p *search) {
			s.Delete("/jobs/done")
			p.Refresh()
		},
		"filtered": func(t *testing.T, _ *testetcd.Server, p *search) {
			if err := p.SetFilter("keep"); err != nil {
				t.Fatal(err)
			}
		},
	}

	for name, lose := range losses {
		t.Run(name, func(t *testing.T) {
			s := jobsFixture(t)
			p := testenv.Open(t, testenv.OfEtcd(t, false, false, s), pane.Ref{View: "search", Filter: "jobs"}, newSearch).(*search)
			settled(t, p, 78, 20, "the end", has("4 keys found", " keys in ", "/jobs/done", "/jobs/old"))
			do(p, keymap.MarkDown)

			lose(t, s, p)
			settled(t, p, 78, 20, "the other keys", func(screen string) bool {
				return has("/jobs/keep")(screen) && !has("/jobs/done")(screen)
			})

			for _, in := range selectionIntents {
				says(t, do(p, in), marksLost)
			}
		})
	}
}
