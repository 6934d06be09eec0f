package backup_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fathom/backup"
	"fathom/internal/run"
	"fathom/test/kit/testsnapshot"
)

func snapshotAsOf(at time.Time) testsnapshot.Snapshot {
	return testsnapshot.Snapshot{Writes: []testsnapshot.Write{testsnapshot.ConfigMap("last", at)}}
}

func TestFolderGoesByTheDataWithoutAWorker(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	old := now.AddDate(0, 0, -40)
	dir := t.TempDir()

	recent := snapshotAsOf(now.Add(-time.Hour))
	recent.Modified = now.Add(-time.Hour)
	recent.Save(t, filepath.Join(dir, "recent.db"))
	copied := snapshotAsOf(old).Save(t, filepath.Join(dir, "copied.db"))
	cut := snapshotAsOf(now).Save(t, filepath.Join(dir, "cut.db"))
	must(t, os.Truncate(cut, int64(2*os.Getpagesize())))

	g := run.NewGroup(t.Context(), nil)
	defer g.Stop()
	f := backup.Watch(g, backup.Options{Dir: dir, Worker: backup.Worker{Refused: "read-only"}})
	s := wait(t, f, "the files", func(s *backup.Snapshot) bool { return s.Gen > 0 })

	var names []string
	for _, row := range s.Rows {
		names = append(names, row.Name)
	}
	if !slices.Equal(names, []string{"cut.db", "recent.db", "copied.db"}) || s.Newest.Name != "recent.db" {
		t.Errorf("rows %q, the newest is %s", names, s.Newest.Name)
	}
	if date := s.Find(copied).Date; !date.At().Equal(old) || !date.IsFromData() {
		t.Errorf("the copy: %+v", date)
	}
}

func TestVerifyingDatesAnArchive(t *testing.T) {
	old := time.Now().Truncate(time.Second).AddDate(0, 0, -40)
	dir := t.TempDir()
	archive := snapshotAsOf(old).Save(t, filepath.Join(dir, "copied.db.gz"))

	g := run.NewGroup(t.Context(), nil)
	defer g.Stop()
	f := backup.Watch(g, backup.Options{Dir: dir, Worker: self(t), WorkDir: t.TempDir()})

	s := wait(t, f, "the file", func(s *backup.Snapshot) bool { return s.Gen > 0 })
	if date := s.Find(archive).Date; date.IsFromData() {
		t.Errorf("before it is unpacked: %+v", date)
	}

	must(t, f.Verify(archive))
	row := wait(t, f, "the verification", func(s *backup.Snapshot) bool { return s.Find(archive).Status != nil }).Find(archive)
	if !row.Date.At().Equal(old) || !row.Status.AsOf.Equal(old) || row.Status.AsOfSource != "data" {
		t.Errorf("%+v, status %+v", row.Date, row.Status)
	}
}
