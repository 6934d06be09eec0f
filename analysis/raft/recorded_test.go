package raft_test

import (
	"path/filepath"
	"regexp"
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

// The facts come from real members of etcd 3.4, on which the cause or the advice is easy to get wrong.
func TestRecordedAdvice(t *testing.T) {
	for _, c := range []struct {
		file, findings string
		advice         string // a pattern for the first finding's next step
		action         string
	}{
		{"join-without-quorum", "no-quorum unstarted-member", `^Start the member .*:2830\. If .* fathom recover`, ""},
		{"moved-member", "wrong-peer-url", `^Change the member's peer URL`, raft.UpdatePeers},
		{"old-revisions", "near-quota single-member", `^Compact .* automatic compaction`, raft.Compact},
		{"late-answers", "slow-requests single-member", `^Check the load`, ""},
		{"hung-disk-among-starved", "stalled-disk starved", `^Check m1's disk`, ""},
		{"two-flapping-members", "frequent-disconnects frequent-disconnects", `network interface`, ""},
	} {
		recordings, err := testraft.Load("testdata/advice/" + c.file + ".json.gz")
		if err != nil {
			t.Fatal(err)
		}

		var causes []string
		report := raft.Judge(recordings[0].Facts)
		for _, f := range report.Findings {
			causes = append(causes, f.Cause)
			if !report.Quorum.Has && strings.Contains(f.Next, "Remove") {
				t.Errorf("%s: without a quorum: %s", c.file, f.Next)
			}
		}
		if got := strings.Join(causes, " "); got != c.findings {
			t.Errorf("%s: found %q, want %q", c.file, got, c.findings)
			continue
		}

		if first := report.Findings[0]; !regexp.MustCompile(c.advice).MatchString(first.Next) || first.Step.Action != c.action {
			t.Errorf("%s: the advice is %q, with the step %+v", c.file, first.Next, first.Step)
		}
	}
}
