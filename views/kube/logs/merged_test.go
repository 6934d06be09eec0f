package logs

import (
	"testing"
	"time"

	"fathom/watchers/podlogs"
)

func TestInterleaveKeepsNotesInTheirPlace(t *testing.T) {
	at := func(second int64, text string) podlogs.Line {
		return podlogs.Line{Time: time.Unix(second, 0), Text: text}
	}

	eu := []podlogs.Line{at(1, "a"), at(4, "d"), {Note: true, Text: "e"}}
	us := []podlogs.Line{at(2, "b"), at(3, "c"), at(5, "f")}

	got := ""
	for _, line := range interleave(eu, us) {
		got += line.Text
	}
	if got != "abcdef" {
		t.Errorf("the order is %s", got)
	}
}
