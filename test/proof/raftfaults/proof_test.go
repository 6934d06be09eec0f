//go:build proof && linux

// Package raftfaults injects faults into real etcd clusters, and compares fathom's findings with what was injected.
package raftfaults

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"fathom/internal/run"
	"fathom/test/kit/foreign"
	"fathom/test/kit/testcluster"
)

const (
	// jobVariable tells the test binary that it runs in a lab's namespaces.
	jobVariable = "FATHOM_RAFT_JOB"
	// keptDir has the facts of all runs, and the screens of those that went wrong.
	keptDir = "../../../bin/proof-raft"

	allowedMisses = 3 // in defaultSeeds runs
	tableRow      = "%4v  %-7v  %-7v  %-4v  %-7v  %-32v  %-32v  %-6v  %7v  %-6v  %-7v  %-6v  %-6v  %v\n"
)

// job is the input of one run.
type job struct {
	Plan            plan
	Etcd, APIServer string // binaries
	Fathom          string
	ResultFile      string
	TraceFile       string
	TurnFile        string // see [lab.inTurn]
}

func TestProofRaftFaults(t *testing.T) {
	if encoded := os.Getenv(jobVariable); encoded != "" {
		runJob(t, encoded)
		return
	}

	requireTools(t)
	jobs := prepareJobs(t, selectPlans(t))
	labs := positive(t, cmp.Or(os.Getenv("FATHOM_RAFT_LABS"), "3"))

	var mu sync.Mutex
	var results []result
	fmt.Printf(tableRow, "SEED", "ETCD", "MEMBERS", "LOAD", "TIMING", "FAULTS", "TARGETS", "FATHOM", "SECONDS", "SCREEN", "MONITOR", "VIEWS", "ADVICE", "FINDINGS")

	run.Each(t.Context(), labs, jobs, func(_ int, j job) {
		r, err := runInNamespaces(j)
		if err != nil {
			t.Errorf("%s could not be staged: %v", j.Plan, err)
			return
		}

		mu.Lock()
		defer mu.Unlock()
		results = append(results, r)
		r.printRow()
	})

	t.Run("findings", func(t *testing.T) { checkFindings(t, results) })
	t.Run("safety", func(t *testing.T) { checkSafety(t, results) })
	t.Run("advice", func(t *testing.T) { checkCures(t, results) })
	t.Run("controls", func(t *testing.T) { checkControls(t, results) })
	t.Run("agreement", func(t *testing.T) { checkAgreement(t, results) })

	keepScreens(t, results)
	if os.Getenv("FATHOM_UPDATE") != "" {
		saveRecordings(t, results)
	}
}

func requireTools(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, for network namespaces")
	}
	if runtime.GOARCH != "amd64" {
		t.Skip("needs amd64, to move a member's clock")
	}
	for _, tool := range []string{"ip", "nft", "strace", "unshare"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s: apt-get install iproute2 nftables strace util-linux", tool)
		}
	}
}

// prepareJobs gets the binaries, because a lab cannot download anything.
func prepareJobs(t *testing.T, plans []plan) (jobs []job) {
	dir := t.TempDir()
	for _, p := range plans {
		j := job{Plan: p, Etcd: foreign.Go(t, "go.etcd.io/etcd/server/v3", p.Version), ResultFile: filepath.Join(dir, p.String())}
		j.TurnFile = filepath.Join(dir, "turn")
		j.TraceFile = filepath.Join(keptDir, p.String()+".json.gz")
		j.Fathom = cmp.Or(os.Getenv("FATHOM_RAFT_BINARY"), testcluster.Binary(t, "fathom"))
		if p.HasAPIServer {
			j.APIServer = foreign.CondaProgram(t, "kubernetes-server", "1.34.3", "kube-apiserver")
		}
		jobs = append(jobs, j)
	}
	return jobs
}

func runInNamespaces(j job) (r result, err error) {
	encoded, err := json.Marshal(j)
	if err != nil {
		return r, err
	}

	again := exec.Command("unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child", os.Args[0], "-test.run=^TestProofRaftFaults$", "-test.timeout=10m")
	again.Env = append(os.Environ(), jobVariable+"="+string(encoded))
	// Linux shares the processors between sessions first, so a busy lab does not starve the others.
	again.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setsid: true}
	if out, err := again.CombinedOutput(); err != nil {
		return r, fmt.Errorf("%w\n%s", err, out)
	}

	written, err := os.ReadFile(j.ResultFile)
	if err != nil {
		return r, err
	}
	err = json.Unmarshal(written, &r)
	return r, err
}

func runJob(t *testing.T, encoded string) {
	var j job
	if err := json.Unmarshal([]byte(encoded), &j); err != nil || os.Getpid() != 1 {
		t.Fatalf("%s is only for the proof's own use: %v", jobVariable, err)
	}

	play := playFault
	if j.Plan.isControl() {
		play = playControl
	}

	written, err := json.Marshal(play(t, j))
	if err == nil {
		err = os.WriteFile(j.ResultFile, written, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (r result) printRow() {
	p, advice := r.Plan, choose(r.WasCured, "cured", "-")
	if r.CureFailure != "" {
		advice = "FAILED"
	}

	fmt.Printf(tableRow, p.Seed, p.Version, p.Members, p.Load, choose(p.HasK3sTiming, "k3s", "default"), p.name(), r.Target,
		choose(p.StartsAfter, "after", "before"), fmt.Sprintf("%.0f", r.Screen.After.Seconds()),
		choose(r.Screen.IsRight, "right", "WRONG"), choose(r.Monitor.IsRight, "right", "WRONG"), choose(r.Disagreement == "", "agree", "DIFFER"),
		advice, r.Screen.Latest)
}

func choose(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}

// checkFindings allows a selection of runs the same share of misses, rounded down.
func checkFindings(t *testing.T, results []result) {
	runs, misses := 0, 0
	for _, r := range results {
		if r.Plan.isControl() {
			continue
		}

		runs++
		if !r.Screen.IsRight {
			misses++
			t.Logf("%s on %s: %s", r.Plan, r.Target, r.Screen.Mistake)
		}
	}

	t.Logf("the findings are right in %d of %d runs", runs-misses, runs)
	if allowed := runs * allowedMisses / defaultSeeds; misses > allowed {
		t.Errorf("at most %d may be wrong", allowed)
	}
}

func checkSafety(t *testing.T, results []result) {
	for _, r := range results {
		for _, danger := range r.Dangers {
			t.Errorf("%s on %s: %s", r.Plan, r.Target, danger)
		}
	}
}

func checkCures(t *testing.T, results []result) {
	cured := 0
	for _, r := range results {
		if r.WasCured {
			cured++
		}
		if r.CureFailure != "" {
			t.Errorf("%s on %s: %s", r.Plan, r.Target, r.CureFailure)
		}
	}
	t.Logf("following the advice has ended the finding in %d runs, with all keys unchanged", cured)
}

func checkControls(t *testing.T, results []result) {
	for _, r := range results {
		if r.Plan.isControl() && !r.Screen.IsRight {
			t.Errorf("%s leaves a warning: %s", r.Plan, r.Screen.Mistake)
		}
	}
}

func checkAgreement(t *testing.T, results []result) {
	agreed := 0
	for _, r := range results {
		if r.Disagreement == "" {
			agreed++
			continue
		}
		t.Errorf("%s on %s:\n%s", r.Plan, r.Target, r.Disagreement)
	}
	t.Logf("the views and commands agree in %d of %d runs", agreed, len(results))
}

func keepScreens(t *testing.T, results []result) {
	if err := os.MkdirAll(keptDir, 0o755); err != nil {
		t.Fatal(err)
	}

	var kept []string
	for _, r := range results {
		file := filepath.Join(keptDir, r.Plan.String()+".txt")
		if r.Screen.IsRight && r.Monitor.IsRight && r.Disagreement == "" && len(r.Dangers) == 0 {
			_ = os.Remove(file) // from an earlier run, if any
			continue
		}

		if err := os.WriteFile(file, []byte(r.Transcript), 0o644); err != nil {
			t.Fatal(err)
		}
		kept = append(kept, filepath.Base(file))
	}

	if len(kept) > 0 {
		t.Logf("screens and output in bin/proof-raft: %s", strings.Join(kept, " "))
	}
}
