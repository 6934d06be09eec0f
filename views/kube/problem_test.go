package kube

import (
	"testing"
	"time"

	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// Conditions such as problem==TEXT compare the cell, so it has to be what print shows.
func TestAdviceIsOnlyOnScreen(t *testing.T) {
	fault := finding.Finding{Severity: finding.Critical, Cause: "quota", Why: "The quota is full.", Next: "Raise it."}
	row := kinds.WithVerdict(&kinds.WorkloadRow{}, finding.Verdict{Health: finding.Degraded, Finding: fault})

	column := problemColumn()
	cell, _ := column.Cell(row, time.Time{})

	if cell != "The quota is full." || column.Advice(row) != "Raise it." || column.Drawn(row) != "quota: The quota is full. Raise it." {
		t.Errorf("cell %q, advice %q, drawn %q", cell, column.Advice(row), column.Drawn(row))
	}
}
