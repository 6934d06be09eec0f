package main

import (
	"slices"
	"testing"

	"fathom/analysis/audit"
)

func TestUndoRecordOf060KnowsThatAJobHadCompleted(t *testing.T) {
	s := releasedState(t, "0.6.0")
	changes, err := s.runner().Past(t.Context(), 100)
	s.must(err)
	if len(changes) != 1 {
		t.Fatalf("%d changes, want one", len(changes))
	}

	undo, err := s.runner().Changed(changes[0])
	s.must(err)
	if undo == nil || undo.Target.Name != "migrate" || undo.Deleted == nil || !undo.OneShot {
		t.Errorf("got %+v", undo)
	}

	verifyRecords(t, s.journal().Path(), 2)
}

func TestAuditReportOf060HasItsNotices(t *testing.T) {
	report, err := audit.ReadReport("testdata/files/0.6.0/audit.json")
	if err != nil {
		t.Fatal(err)
	}

	if len(report.Notices) != 1 || !slices.Equal(report.Notices[0].Objects, []string{"Ingress/stored/web"}) {
		t.Errorf("notices: %+v", report.Notices)
	}
}
