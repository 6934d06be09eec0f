package logline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// In testdata/records, each line begins with its record's level and "> ", or with "| " if it is a continuation.
func TestRecords(t *testing.T) {
	files, _ := filepath.Glob("testdata/records/*.txt")
	if len(files) == 0 {
		t.Fatal("no logs")
	}

	for _, file := range files {
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		var grouper Grouper
		var records [][]string
		for marked := range strings.Lines(string(want)) {
			_, line, _ := strings.Cut(strings.TrimSuffix(marked, "\n"), " ")
			if !grouper.Continues(time.Time{}, line) {
				records = append(records, nil)
			}
			records[len(records)-1] = append(records[len(records)-1], line)
		}

		var got strings.Builder
		for _, record := range records {
			got.WriteString(LevelOfLines(record).String() + "> " + strings.Join(record, "\n| ") + "\n")
		}

		if os.Getenv("FATHOM_UPDATE") != "" {
			err = os.WriteFile(file, []byte(got.String()), 0o644)
		}
		if err != nil || got.String() != string(want) {
			t.Errorf("%s (%v):\n%s", file, err, &got)
		}
	}
}

func TestRecordsAreBounded(t *testing.T) {
	for name, test := range map[string]struct {
		line  string
		pause time.Duration
		want  int
	}{
		"lines": {"\tat a.B(B.java:1)", 0, maxRecordLines},
		"bytes": {strings.Repeat(" ", maxRecordBytes/4), 0, 4},
		"pause": {"  progress", recordPause, 1},
	} {
		var grouper Grouper
		at, lines := time.Unix(1, 0), 0

		for ; (grouper.Continues(at, test.line) || lines == 0) && lines <= maxRecordLines; lines++ {
			at = at.Add(test.pause)
		}
		if lines != test.want {
			t.Errorf("%s: the record has %d lines, want %d", name, lines, test.want)
		}
	}
}
