package dump

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// In Velero's bucket, each backup is a directory with this Backup object, NAME.tar.gz, and reports in NAME-*.gz.
const veleroRecord = "velero-backup.json"

// takeVeleroTarball returns the unopened archive that has the objects of a backup in a bucket, or "".
func (l *loader) takeVeleroTarball() (string, error) {
	if l.format != "" { // another tool's dump only has it as an attachment
		return "", nil
	}

	backups := map[string]*list{}
	for _, list := range l.lists {
		if path.Base(list.file) == veleroRecord {
			backups[path.Dir(list.file)] = list
		}
	}

	tarballs := slices.DeleteFunc(slices.Clone(l.unopened), func(name string) bool {
		return backups[path.Dir(name)] == nil || !strings.HasSuffix(name, ".tar.gz")
	})

	switch len(tarballs) {
	case 0:
		return "", nil
	case 1:
		l.backup = backups[path.Dir(tarballs[0])]
		l.unopened = slices.DeleteFunc(l.unopened, func(name string) bool { return name == tarballs[0] || strings.HasSuffix(name, ".json.gz") })
		return tarballs[0], nil
	default:
		return "", fmt.Errorf("found %d Velero backups: open one at a time, such as %q", len(tarballs), slices.Max(tarballs))
	}
}

// readVeleroRecord takes from the Backup object what the tarball does not say.
func (l *loader) readVeleroRecord() {
	if l.backup == nil || len(l.backup.entries) != 1 {
		return
	}

	text, _ := l.Read(nil, l.backup.entries[0].Object) // without it, the tarball stands alone
	backup := gjson.ParseBytes(text)

	l.began, _ = time.Parse(time.RFC3339, backup.Get("status.startTimestamp").Str) // zero if it is no time
	l.selected = len(backup.Get("spec.labelSelector").Map()) > 0 || len(backup.Get("spec.orLabelSelectors").Array()) > 0
}
