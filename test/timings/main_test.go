package main

import (
	"strings"
	"testing"
)

const events = `{"Action":"attr","Package":"cluster","Test":"TestQueued","Key":"waited","Value":"95s"}
{"Action":"pass","Package":"cluster","Test":"TestQueued/part","Elapsed":4}
{"Action":"attr","Package":"cluster","Test":"TestQueued","Key":"sandbox","Value":"3s of CPU in 9s: --etcd-only"}
{"Action":"pass","Package":"cluster","Test":"TestQueued","Elapsed":100}
{"Action":"pass","Package":"unchanged","Test":"TestCached","Elapsed":50}
{"Action":"fail","Package":"unit","Test":"TestFailed","Elapsed":20}
{"Action":"pass","Package":"unit","Test":"TestQuick","Elapsed":0.1}
{"Action":"output","Package":"unchanged","Output":"ok  \tunchanged\t(cached)\n"}
{"Action":"pass","Package":"unchanged"}
{"Action":"fail","Package":"unit","Elapsed":21}
{"Action":"pass","Package":"cluster","Elapsed":101}
`

func TestReportCountsOnlyTheTimeThatTestsRan(t *testing.T) {
	r, err := readReport(strings.NewReader(events))
	if err != nil {
		t.Fatal(err)
	}

	var got strings.Builder
	if err := r.write(&got, 2); err != nil {
		t.Fatal(err)
	}

	const want = `Sandboxes:
  3s of CPU in 9s: --etcd-only
Slowest tests, without the wait for a sandbox:
   20.0s  TestFailed  unit
    5.0s  TestQueued  cluster
`
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
}

func TestPlainTestOutputIsRefused(t *testing.T) {
	if _, err := readReport(strings.NewReader("ok  \tunit\t0.1s\n")); err == nil {
		t.Error("no error")
	}
}
