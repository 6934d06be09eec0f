package feed

import (
	"strconv"
	"testing"
)

func TestFewReplacedRowsAreKept(t *testing.T) {
	for rowsPerBuild, wantBuilds := range map[int]int{1: maxRecent, maxRecentRows / 3: 3, 2 * maxRecentRows: 1} {
		replaced := map[string]Row{}
		for i := range rowsPerBuild {
			replaced[strconv.Itoa(i)] = nil
		}

		var sub Subscription
		for seq := range uint64(20) {
			sub.remember(take{seq, replaced})
		}

		if len(sub.recent) != wantBuilds || sub.recent[wantBuilds-1].seq != 19 {
			t.Errorf("%d rows a build: %d builds are kept, want the last %d", rowsPerBuild, len(sub.recent), wantBuilds)
		}
	}
}
