package audit

import (
	"cmp"
	"fmt"
	"slices"

	"fathom/watchers/snapdate"
)

// newestBackup passes only by a snapshot's data. A file's time can prove that it is old, but not that it is new.
func newestBackup(j *judge) {
	var skipped string  // why the newest file does not count
	var undated *Backup // the newest that is recent by its file's time alone

	newestFirst := func(a, b Backup) int { return b.Date.Compare(a.Date) }
	for _, b := range slices.SortedStableFunc(slices.Values(j.backups), newestFirst) {
		if b.Date.At().After(j.now.Add(snapdate.ClockSlack)) {
			b.Problem = cmp.Or(b.Problem, "its modification time is in the future")
		}
		if b.Problem != "" {
			skipped = cmp.Or(skipped, fmt.Sprintf(" Skipped %s: %s.", b.object().name, b.Problem))
			continue
		}

		isRecent := j.now.Sub(b.Date.At()) <= backupAge
		if isRecent && !b.Date.IsFromData() {
			undated = cmp.Or(undated, &b)
			continue
		}
		if !isRecent && undated != nil {
			break
		}

		why := j.describeAge(b) + skipped
		j.say(b.whole(), unless(isRecent, "", why))
		j.pass(b.Path, "%s", why)
		return
	}

	switch {
	case undated != nil:
		j.unknown(fmt.Sprintf("The age of the data in %s is unknown: the file was modified %s, but may be a copy. "+
			"Its contents give no time, or it is an archive, which is unpacked only with --read-secrets.%s",
			undated.object().name, j.ago(undated.Date.File), skipped))
	case skipped != "":
		j.unknown("No usable snapshot found." + skipped)
	default:
		j.unknown(j.noBackup())
	}
}

func (j *judge) describeAge(b Backup) string {
	if b.Date.IsFromData() {
		return "The latest known snapshot has data from " + j.ago(b.Date.At()) + "."
	}

	return "The latest known snapshot's file was modified " + j.ago(b.Date.At()) + ", and its data may be older."
}
