//go:build scale

package scale

import (
	"os/exec"
	"strings"
	"syscall"
	"time"

	"fathom/test/kit/testcluster"
)

// analyses are the views that look at the whole cluster. Printing one may take printRatio times as long as printing all pods.
var analyses = []string{"gc", "xray deploy", "faults", "apps"}

const (
	printRatio  = 2.0
	faultsRatio = 1.5
	auditRatio  = 3.0
	auditMemory = 250e6 // at its peak
)

// noKubelets is how an audit of the generated nodes ends, after it has written its whole report.
const noKubelets = "fathom: the audit is incomplete: could not read all kubelets (address not allowed)\n"

// prints prints the pods and the analyses in turns, so that all meet the same machine.
func (r *scaleRun) prints() {
	r.t.Helper()
	r.f.Print = map[string][]time.Duration{}
	for range min(*scaleRepeat, 3) {
		for _, view := range append([]string{"pods", "audit"}, analyses...) {
			r.even()
			args := append(strings.Fields("print "+view), "-A", "--kubeconfig", r.c.Kubeconfig(), "--timeout", completeTimeout.String())
			if view == "audit" {
				args = append(args[1:], "-o", "html")
			}
			cmd := exec.Command(testcluster.Binary(r.t, "fathom"), args...)
			var stderr strings.Builder
			cmd.Env, cmd.Stderr = []string{"HOME=" + r.t.TempDir()}, &stderr
			began := time.Now()
			if err := cmd.Run(); err != nil && stderr.String() != noKubelets {
				r.t.Fatalf("print %s: %v\n%s", view, err, &stderr)
			}
			took := time.Since(began)
			if r.f.Print[view] = append(r.f.Print[view], took); view == "audit" {
				r.f.AuditPeak = max(r.f.AuditPeak, cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss<<10)
			}
			r.note("print %s -A: %s, %s of processor time", view, sec(took), sec(cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
		}
	}
}

func (r *scaleRun) printLines(auditPeak goal[int64]) []line {
	pods := median(r.f.Print["pods"])
	lines := []line{{what: "print pods -A", fathom: sec(pods)}}
	for _, view := range analyses {
		limit := printRatio
		if view == "faults" {
			limit = faultsRatio
		}
		lines = append(lines, checkRatio(gate(limit), "print "+view+" -A", median(r.f.Print[view]), pods, "print pods"))
	}
	return append(lines,
		checkRatio(gate(auditRatio), "audit -o html", median(r.f.Print["audit"]), pods, "print pods"),
		auditPeak.check("audit -o html: resident memory at its peak", r.f.AuditPeak, mb))
}
