package audit

import (
	"path/filepath"
	"testing"
	"time"

	"fathom/backup"
	"fathom/internal/run"
	"fathom/test/kit/testsnapshot"
)

func TestACopiedBackupHasTheDateOfItsData(t *testing.T) {
	old := time.Now().Truncate(time.Second).AddDate(0, 0, -40)
	dir := t.TempDir()
	testsnapshot.Snapshot{Writes: []testsnapshot.Write{testsnapshot.ConfigMap("last", old)}}.Save(t, filepath.Join(dir, "old.db"))

	group := run.NewGroup(t.Context(), nil)
	defer group.Stop()

	all, err := backups(t.Context(), backup.Watch(group, backup.Options{Dir: dir, Worker: backup.Worker{Refused: "read-only"}}))
	if err != nil || len(all) != 1 || !all[0].Date.At().Equal(old) || all[0].Problem != "" {
		t.Errorf("%+v, %v", all, err)
	}
}
