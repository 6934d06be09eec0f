//go:build scale

package scale

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"fathom/internal/testutil/testcluster"
)

// The targets for the peak memory with a dump of 50,000 pods.
const (
	dumpMemory    = 250e6
	kubectlMemory = 400e6
)

// dumps are the figures of listing all pods from each sort of dump.
type dumps struct {
	API, Archive, Kubectl loading

	Writing, WritingCPU, KubectlWriting time.Duration
}

// TestScaleDumps measures only dumps.
func TestScaleDumps(t *testing.T) {
	r := &scaleRun{t: t, f: figures{Nodes: *scaleNodes, Pods: *scalePods}}
	if !r.cluster() {
		return
	}

	r.measureDumps()
	for _, l := range r.dumpLines() {
		if r.note("%s: %s", l.what, l.fathom); !l.ok && l.gate {
			t.Errorf("%s: %s, must reach %s", l.what, l.fathom, l.must)
		}
	}
}

// measureDumps leaves out a big cluster, for whose pods kubectl needs more memory than the machine has left.
func (r *scaleRun) measureDumps() {
	r.t.Helper()
	if r.big() {
		return
	}

	archive := filepath.Join(r.t.TempDir(), "cluster.tar.gz")
	command := exec.Command(testcluster.Binary(r.t, "fathom"), "dump", archive)
	command.Env = r.c.Env(r.t)
	began := time.Now()
	if out, err := command.CombinedOutput(); err != nil {
		r.t.Fatalf("fathom dump: %v\n%s", err, out)
	}
	r.f.Dumps.Writing = time.Since(began)
	r.f.Dumps.WritingCPU = command.ProcessState.UserTime() + command.ProcessState.SystemTime()

	began = time.Now()
	list := r.saveKubectlList()
	r.f.Dumps.KubectlWriting = time.Since(began)

	for range min(*scaleRepeat, 3) {
		r.load(&r.f.Dumps.Archive, "--source", archive)
		r.load(&r.f.Dumps.API, "--source", "api")
	}
	r.load(&r.f.Dumps.Kubectl, "--source", list)
}

func (r *scaleRun) saveKubectlList() string {
	r.t.Helper()

	file, err := os.Create(filepath.Join(r.t.TempDir(), "pods.json"))
	if err != nil {
		r.t.Fatal(err)
	}
	defer file.Close()

	kubectl := r.c.KubectlCommand("get", "pods", "-A", "-o", "json")
	kubectl.Stdout = file
	if err := kubectl.Run(); err != nil {
		r.t.Fatalf("kubectl get pods: %v", err)
	}

	return file.Name()
}

func (r *scaleRun) dumpLines() []line {
	if r.big() {
		return nil
	}

	d := &r.f.Dumps
	took := median(d.Archive.Complete)
	ratio := took.Seconds() / median(d.API.Complete).Seconds()
	peak := func(l loading, most int64) line {
		return line{what: "the same: resident memory at its peak", must: mb(most), fathom: mb(l.Peak), ok: l.Peak <= most, gate: true}
	}

	writing := d.Writing.Seconds() / d.KubectlWriting.Seconds()

	return []line{
		{
			what: "writing fathom dump", must: "2.0 x kubectl get -o json", ok: writing <= 2, gate: true,
			fathom: fmt.Sprintf("%s = %.2f x, %s of CPU", sec(d.Writing), writing, sec(d.WritingCPU)),
		},
		{what: "from fathom dump: complete", must: "1.0 x API server", fathom: fmt.Sprintf("%s = %.2f x", sec(took), ratio), ok: ratio <= 1, gate: true},
		peak(d.Archive, dumpMemory),
		{what: "from kubectl get -o json: complete", fathom: sec(median(d.Kubectl.Complete)), ok: true},
		peak(d.Kubectl, kubectlMemory),
	}
}
