package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"fathom/actions/journal"
	"fathom/watchers/dump"
)

func TestJournalOf61d0c2a9(t *testing.T) {
	s := releasedState(t, "61d0c2a9")
	changes, err := s.runner().Past(t.Context(), 100)
	s.must(err)

	var undoable []string
	for _, change := range changes {
		undo, err := s.runner().Changed(change)
		s.must(err)
		if undo == nil {
			continue
		}

		text := fmt.Sprintf("%s %s %s created=%t", undo.Action, undo.Target.Name, change.Status, undo.Created)
		for _, edit := range undo.Edits {
			text += fmt.Sprintf(" %v>%v", edit.Was, edit.Is)
		}
		undoable = append(undoable, text)
	}

	const want = "objects.restore gone done created=true; timeline.revert note done created=false blue>red"
	if got := strings.Join(undoable, "; "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	_, err = s.journal().Append(t.Context(), journal.Event{Stage: journal.ResponseComplete})
	s.must(err)
	verifyRecords(t, s.journal().Path(), 11)
}

func TestDumpOf61d0c2a9(t *testing.T) {
	d, err := dump.Open(t.Context(), releasedDump, dump.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()

	objects := 0
	for _, resource := range d.Resources {
		objects += len(resource.Objects)
	}
	if objects != 271 || len(d.Problems) > 0 {
		t.Errorf("%d of 271 objects, problems: %v", objects, d.Problems)
	}

	const want = "2026-12-30T04:22:24Z v1.36.3 e8c31842-0453-4c92-ac96-633e63a3d5ca"
	if got := strings.Join([]string{d.Collected.UTC().Format(time.RFC3339), d.ServerVersion, d.ClusterUID}, " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	log, err := d.Log(dump.LogName{Namespace: "stored", Pod: "web-697578869-5pccp", Container: "nginx"})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	if text, err := io.ReadAll(log); err != nil || strings.Count(string(text), "HTTP/1.1") != 5 {
		t.Errorf("want five requests in the log, got %v: %s", err, text)
	}

	// The Secret's masked value has to be recognized as such, or it would differ from the snapshot's.
	runOffline(t, t.TempDir(), 0, "diff", releasedDump, releasedHistory, "-n", "stored")
}
