package detail

import (
	"strings"
	"testing"

	"fathom/analysis/outage"
	"fathom/internal/finding"
)

func TestLongErrorLeavesRoomForTheNextStep(t *testing.T) {
	cause := outage.Cause{
		Finding:  finding.Finding{Why: strings.Repeat("failed to pull: ", 40), Next: "Import the image."},
		Evidence: []string{"seen"},
	}

	if lines := OfCause(cause, 78, 4).Lines; len(lines) != 4 || lines[3].name != "do" {
		t.Errorf("%+v", lines)
	}
}

func TestLongStepLeavesRoomForTheCause(t *testing.T) {
	const line = "exit 1: plugin/loop: Loop (127.0.0.1:58721 -> :53) detected for zone "
	cause := outage.Cause{
		Finding:  finding.Finding{Why: strings.Repeat(line, 3), Next: strings.Repeat(line, 4)},
		Evidence: []string{"seen"},
	}

	for height, wantStepAt := range map[int]int{16: 3, 24: 4} { // only the taller has room for evidence
		if lines := causeAboveList(cause, 78, height).Lines; len(lines) != wantStepAt+4 || lines[wantStepAt].name != "do" {
			t.Errorf("in %d lines: %+v", height, lines)
		}
	}
}
