package recovery

import (
	"fmt"
	"path/filepath"

	"fathom/internal/figure"
)

// maxListedOlder keeps a directory with hundreds of snapshots from burying the plan.
const maxListedOlder = 10

// describePassedOver lists the sources that were not verified, newest first. Beyond the limit it only counts them,
// except those with a higher revision, which the operator may have expected.
func describePassedOver(pending []*source) []string {
	const label = "-  [passed over] "

	var lines []string
	var counted []*source
	for i, c := range pending {
		if i >= maxListedOlder && !c.hasHigherRevision() {
			counted = append(counted, c)
			continue
		}

		lines = append(lines, fmt.Sprintf("%s%s %s: %s", label, c.kind, c.path, c.whyPassedOver()))
	}

	if len(counted) > 0 {
		oldest := counted[len(counted)-1]
		lines = append(lines, fmt.Sprintf("%s%s, back to %s: %s",
			label, figure.Plural(len(counted), "older file"), oldest.path, oldest.describeData()))
	}

	return lines
}

func (s *source) hasHigherRevision() bool {
	return s.outrankedBy != nil && s.db.revision > s.outrankedBy.db.revision
}

func (s *source) whyPassedOver() string {
	if s.outrankedBy == nil {
		return s.describeData() + "; you have named another snapshot"
	}

	better := filepath.Base(s.outrankedBy.path)
	if s.hasHigherRevision() {
		return s.describeData() + "; older than " + better + ", so its higher revision is from before a restore, or from another cluster"
	}

	return s.describeData() + "; not newer than " + better
}

func (s *source) describeData() string {
	at := s.date.At().Local().Format(timeLayout)

	dated := "file time " + at
	if s.date.IsFromData() {
		dated = "data from " + at
	}
	if s.db.revision == 0 {
		return dated
	}

	return fmt.Sprintf("revision %d, %s", s.db.revision, dated)
}
