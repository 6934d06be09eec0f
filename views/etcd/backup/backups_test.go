package backup

import (
	"testing"
	"time"

	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/test/kit/testraft"
	"fathom/test/kit/testviews"
	"fathom/theme"
	"fathom/views"
	"fathom/watchers/feed"
	"fathom/watchers/snapdate"
)

// A new file is not necessarily a good backup: it may be damaged, a copy of an old one, or from another cluster.
func TestANewFileIsNoProofOfABackup(t *testing.T) {
	now := time.Now()
	drilled := &backup.Job{Kind: backup.Drilling, Began: now, Ended: now, Report: &backup.Report{Verdict: backup.Passed}}
	verified := &backup.Job{Kind: backup.Verifying, Began: now, Ended: now}
	for name, tt := range map[string]struct {
		row  backup.Row
		want theme.Style
		says string
	}{
		"saved a moment ago": {backup.Row{}, theme.Default, "latest is 5s old, pages not checked"},
		"verified":           {backup.Row{Job: verified, Status: &backup.Status{}}, theme.Default, "latest is 5s old, verified 0s ago"},
		"restored":           {backup.Row{Job: drilled}, theme.Good, "latest is 5s old, drill passed 0s ago"},
		"damaged":            {backup.Row{Job: verified, Status: &backup.Status{Problem: "a page is damaged"}}, theme.Bad, "latest is 5s old, bad"},
	} {
		tt.row.File = snapfile.File{Path: "/b/a.db", Modified: now.Add(-5 * time.Second), Sum: true}
		tt.row.Date = snapdate.Date{Data: tt.row.Modified, File: tt.row.Modified}
		style, says := views.NewestBackup(&backup.Snapshot{Gen: 1, Dir: "/b", State: feed.State{Phase: feed.Live}, Newest: &tt.row}, now)
		if style != tt.want || says != tt.says {
			t.Errorf("%s: %q in style %d, want %q in %d", name, says, style, tt.says, tt.want)
		}
	}
}

func TestAgeSaysWhoseTimeItIs(t *testing.T) {
	now := testviews.Now
	copied := now.Add(-5 * time.Second)

	for name, c := range map[string]struct {
		date      snapdate.Date
		style     theme.Style
		says, age string
	}{
		"copy of an old snapshot": {snapdate.Date{Data: now.Add(-960 * time.Hour), File: copied}, theme.Warn, "latest is 40d old", "40d"},
		"no time in the data":     {snapdate.Date{File: copied}, theme.Default, "latest is 5s old by file time, pages not checked", ">5s"},
	} {
		row := &backup.Row{File: snapfile.File{Modified: copied, Sum: true}, Date: c.date}

		style, says := views.NewestBackup(&backup.Snapshot{Gen: 1, Dir: "/b", State: feed.State{Phase: feed.Live}, Newest: row}, now)
		age, _ := ageColumn().Cell(row, now)
		if style != c.style || says != c.says || age != c.age {
			t.Errorf("%s: %q in style %d, AGE %q", name, says, style, age)
		}
	}
}

func TestSnapshotComesFromASoundMember(t *testing.T) {
	three := func() *testraft.Cluster { return testraft.New(3, testviews.Now) }

	for name, c := range map[string]struct {
		cluster *testraft.Cluster
		want    uint64
	}{
		"healthy":                  {three(), 2},
		"diverged follower":        {three().Diverge(2, 30), 3},
		"hung follower":            {three().StandStill(2), 3},
		"only the leader is sound": {three().Diverge(2, 30).Partition(3), 1},
		"no quorum":                {three().LoseQuorum(), 1},
	} {
		if got := snapshotMember(c.cluster.Report()); got.MemberID != c.want {
			t.Errorf("%s: member %d, want %d", name, got.MemberID, c.want)
		}
	}
}
