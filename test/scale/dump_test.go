//go:build scale

package scale

import (
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"fathom/test/kit/testcluster"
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
	writing := checkRatio(gate(2.0), "writing fathom dump", d.Writing, d.KubectlWriting, "kubectl get -o json")
	writing.fathom += ", " + sec(d.WritingCPU) + " of CPU"

	return []line{
		writing,
		checkRatio(dumpRatioGoal, "from fathom dump: complete", median(d.Archive.Complete), median(d.API.Complete), "API server"),
		gate[int64](dumpMemory).check("from fathom dump: resident memory at its peak", d.Archive.Peak, mb),
		{what: "from kubectl get -o json: complete", fathom: sec(median(d.Kubectl.Complete))},
		gate[int64](kubectlMemory).check("from kubectl get -o json: resident memory at its peak", d.Kubectl.Peak, mb),
	}
}
