package wal

import (
	"fmt"
	"strings"
	"testing"
)

// logOf builds a log from lines such as "put a 10": put key a if its mod_revision is 10.
func logOf(t *testing.T, lines []string) *Log {
	r := &logReader{Log: &Log{first: 100}, ids: map[string]keyID{}}
	kinds := map[string]entryKind{"put": conditionalPut, "delete": conditionalDelete}

	for i, line := range lines {
		var verb, key string
		var compared int64
		if _, err := fmt.Sscan(line, &verb, &key, &compared); err != nil {
			t.Fatal(err)
		}

		r.entries = append(r.entries, entry{kind: kinds[verb], key: r.intern([]byte(key)), compared: compared, at: location{offset: int64(i)}})
	}

	return r.Log
}

// describe returns each write as KEY@REVISION, with the line that has its value.
func describe(h *History) string {
	var writes []string

	for key, version := range h.Writes(0) {
		what := fmt.Sprint("line ", version.at.offset)
		if version.Place == Deleted {
			what = "deleted"
		}
		writes = append(writes, fmt.Sprintf("%s@%d %s", key.Name, version.Revision, what))
	}

	return strings.Join(writes, ", ")
}

func TestInfer(t *testing.T) {
	// Each case follows two renewals of a Lease. The second, at revision 12, is the first whose revision is certain.
	start := []string{"put lease 10", "put lease 11"}

	for name, tt := range map[string]struct {
		lines []string
		end   Checkpoint
		want  string
	}{
		"a conflict fails": {
			lines: []string{"put a 5", "put a 5", "put lease 12", "put lease 14"},
			end:   Checkpoint{14, map[string]int64{"a": 13, "lease": 14}},
			want:  "a@13 line 2, lease@14 line 4",
		},
		"a first update that lost to a write before the log fails": {
			lines: []string{"put a 5", "put a 7", "put lease 12", "put lease 14"},
			end:   Checkpoint{14, map[string]int64{"a": 13, "lease": 14}},
			want:  "a@13 line 3, lease@14 line 4",
		},
		"a create of an old key fails": {
			lines: []string{"put a 0", "put b 0", "put lease 12", "put lease 14"},
			end:   Checkpoint{14, map[string]int64{"a": 3, "b": 13, "lease": 14}},
			want:  "b@13 line 3, lease@14 line 4",
		},
		"a deletion is numbered by counting": {
			lines: []string{"delete a 5", "put a 0", "put lease 12", "put lease 15"},
			end:   Checkpoint{15, map[string]int64{"a": 14, "lease": 15}},
			want:  "a@13 deleted, a@14 line 3, lease@15 line 4",
		},
		"one of two deletions is not guessed": {
			lines: []string{"delete a 5", "delete b 6", "put lease 12", "put lease 14", "put lease 15"},
			end:   Checkpoint{15, map[string]int64{"lease": 15}},
			want:  "lease@15 line 5",
		},
		"a revision that the log lacks drops what came before": {
			lines: []string{"put a 5", "put lease 12", "put lease 20", "put lease 21"},
			end:   Checkpoint{21, map[string]int64{"a": 13, "lease": 21}},
			want:  "lease@21 line 4",
		},
		"what is undecided after the checkpoint drops nothing": {
			lines: []string{"put lease 12", "delete c 4", "delete a 5", "delete b 6", "put lease 13", "put lease 16"},
			end:   Checkpoint{14, map[string]int64{"a": 5, "b": 7, "lease": 13}},
			want:  "lease@13 line 2, c@14 deleted",
		},
		"another cluster's state is refused": {
			lines: []string{"put lease 12", "put lease 13"},
			end:   Checkpoint{13, map[string]int64{"other": 13, "lease": 9}},
			want:  "the WAL does not lead to etcd's state at revision 13",
		},
	} {
		t.Run(name, func(t *testing.T) {
			history, err := logOf(t, append(start[:2:2], tt.lines...)).Infer(t.Context(), tt.end)

			got := fmt.Sprint(err)
			if err == nil {
				got = describe(history)
			}
			if got != tt.want {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
		})
	}
}

// The first run writes key a once, so it takes the revision that a has at the checkpoint, although a later run made that.
func TestInferBetweenIncomprehensibleEntries(t *testing.T) {
	end := Checkpoint{54, map[string]int64{"a": 53, "lease": 54}}

	var attempts []attempt
	for _, lines := range [][]string{
		{"put lease 10", "put lease 11", "put lease 12", "put a 5", "delete b 6"},
		{"put lease 50", "put lease 51", "put a 14", "put lease 52"},
		{"put lease 60", "put lease 61", "put lease 62"},
	} {
		run, err := logOf(t, lines).traceAttempts(t.Context(), end)
		if err != nil {
			t.Fatal(err)
		}
		attempts = append(append(attempts, run...), attempt{outcome: incomprehensible})
	}

	history, err := logOf(t, nil).inferFromRuns(splitRuns(attempts), end)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := describe(history), "a@53 line 2, lease@54 line 3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
