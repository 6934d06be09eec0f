package raft_test

import (
	"path/filepath"
	"strings"
	"testing"

	"fathom/analysis/raft"
	"fathom/test/kit/testraft"
)

// The facts come from real members with an injected fault. `FATHOM_UPDATE=1 make proof PROOF=raft` records them again.
func TestRecordedFaults(t *testing.T) {
	files, _ := filepath.Glob("testdata/recorded/*.json.gz")
	if len(files) == 0 {
		t.Fatal("no recordings")
	}

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".json.gz"), func(t *testing.T) {
			recordings, err := testraft.Load(file)
			if err != nil {
				t.Fatal(err)
			}
			recording := recordings[len(recordings)-1]

			truth, report := recording.Truths, raft.Judge(recording.Facts)
			findings := testraft.FindingsOf(report)
			if err := truth.CheckFindings(findings); err != nil {
				t.Errorf("etcd %s: %v: %v", recording.Version, err, findings)
			}

			for _, f := range findings {
				if err := truth.CheckAdvice(f); err != nil {
					t.Error(err)
				}
			}
			for member, verdict := range testraft.VerdictsOf(report) {
				if err := truth.CheckVerdict(member, verdict); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
