package scale

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// judged is a test that keeps what it is told.
type judged struct {
	testing.TB
	output string
	failed bool
}

func (j *judged) Name() string          { return "TestX" }
func (j *judged) Log(args ...any)       { j.output += fmt.Sprint(args...) }
func (j *judged) Errorf(string, ...any) { j.failed = true }

func TestOnlyTheLimitFails(t *testing.T) {
	known := goal[float64]{target: 3, limit: 5}
	format := func(v float64) string { return fmt.Sprint(v, " s") }

	for name, c := range map[string]struct {
		goal    goal[float64]
		got     float64
		want    verdict
		summary string
	}{
		"at the target":       {known, 3, met, ""},
		"at the limit":        {known, 5, missed, "missed  TestX: load: 5 s (target 3 s, limit 5 s)\n"},
		"above the limit":     {known, 5.1, exceeded, "FAIL    TestX: load: 5.1 s (target 3 s, limit 5 s)\n"},
		"ratio of two zeroes": {known, math.NaN(), exceeded, "FAIL    TestX: load: NaN s (target 3 s, limit 5 s)\n"},
		"above a gate":        {gate(3.0), 3.1, exceeded, "FAIL    TestX: load: 3.1 s (target 3 s, limit 3 s)\n"},
		"above a gate of 0":   {gate(0.0), 1, exceeded, "FAIL    TestX: load: 1 s (target 0 s, limit 0 s)\n"},
		"only reported":       {reported(3.0), 99, missed, "missed  TestX: load: 99 s (target 3 s, limit none)\n"},
	} {
		t.Run(name, func(t *testing.T) {
			const earlier = "from an earlier test\n"
			file := filepath.Join(t.TempDir(), "missed")
			if err := os.WriteFile(file, []byte(earlier), 0o600); err != nil {
				t.Fatal(err)
			}
			defer func(before string) { *scaleMissed = before }(*scaleMissed)
			*scaleMissed = file

			test := &judged{TB: t}
			judge(test, line{what: "without a target", fathom: "1 s"}, c.goal.check("load", c.got, format))

			if test.failed != (c.want == exceeded) || !strings.HasSuffix(test.output, string(c.want)+"\n") {
				t.Errorf("failed: %t, want the verdict %s in%s", test.failed, c.want, test.output)
			}
			if summary, _ := os.ReadFile(file); string(summary) != earlier+c.summary {
				t.Errorf("the summary is %q, want %q", summary, earlier+c.summary)
			}
		})
	}
}

// fakeGo stands in for `go test`: it records $MISS, and exits with $CODE.
const fakeGo = `#!/bin/sh
while [ $# -gt 0 ]; do
	if [ "$1" = -scale.missed ]; then printf %s "$MISS" >>"$2"; fi
	shift
done
exit "$CODE"
`

func TestBenchEndsWithTheMissedTargets(t *testing.T) {
	const script = "../../.ci/bench"
	if _, err := os.ReadFile(script); err != nil { // reading it also tells Go's test cache
		t.Fatal(err)
	}
	goCommand := filepath.Join(t.TempDir(), "go")
	if err := os.WriteFile(goCommand, []byte(fakeGo), 0o700); err != nil {
		t.Fatal(err)
	}

	const heading = "make bench: missed targets (see docs/dev/performance.md):\n"
	for _, c := range []struct {
		miss, want string
		code       int
	}{
		{"", "make bench: passed\n", 0},
		{"missed  keys\n", heading + "  missed  keys\nmake bench: passed\n", 0},
		{"FAIL    keys\n", heading + "  FAIL    keys\nmake bench: failed in TestScaleKinds\n", 1},
		{"", "make bench: failed in TestScaleKinds\n", 1},
	} {
		bench := exec.Command(script, "TestScaleKinds")
		bench.Env = append(os.Environ(), "GO="+goCommand, "MISS="+c.miss, fmt.Sprint("CODE=", c.code))

		out, err := bench.Output()
		if string(out) != c.want || bench.ProcessState.ExitCode() != c.code {
			t.Errorf("%v, with the output\n%swant exit code %d and\n%s", err, out, c.code, c.want)
		}
	}
}
