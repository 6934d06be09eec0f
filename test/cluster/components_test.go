package cluster

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"fathom/cmd/fathom/doctor"
	"fathom/test/kit/testcluster"
)

// componentOutage is what every view must say while a component is killed or frozen.
type componentOutage struct {
	process, component, cause string
	row, line                 string // patterns for the first fault, and for the overview
}

// testComponentOutages kills and freezes each component in turn. Home, the faults, the overview, doctor and the header must agree.
func testComponentOutages(t *testing.T) {
	c := ownLong(t, "--seed", "none", "--nodes", "3", "--members", "1")
	home, faults, overview := c.Open(t, 200, 60, "-A"), c.Open(t, 120, 40, "faults -A"), c.Open(t, 120, 40, "overview -A")
	inNamespace := c.Open(t, 80, 24, "faults -n default")

	for _, o := range []componentOutage{
		{"scheduler", "kube-scheduler", "lease expired", `lease expired .*kube-scheduler`, `scheduler lease expired`},
		{"controller-manager", "kube-controller-manager", "lease expired", `lease expired .*kube-controller-manager`, `controller-manager lease expired`},
		{"apiserver", "kube-apiserver", "down", `down +apiserver endpoint`, `API server down`},
	} {
		for _, how := range []string{"kill", "stop"} {
			t.Logf("%s %s", how, o.process)
			c.Run(t, how, o.process)

			t.Log(awaitFirstFault(faults, o.row))
			home.WaitUntil("the cause on home", firstFaultMatches(o.cause+`|`+o.component+`|endpoint`))
			overview.WaitUntil("the cause in the overview", regexp.MustCompile(o.line).MatchString)
			if o.process == "apiserver" {
				t.Log(awaitFirstFault(inNamespace, o.row))
				home.WaitFor("API down")
				faults.WaitUntil("the Leases as effects", regexp.MustCompile(`apiserver endpoint .*\(\d+ affected\)`).MatchString)
			}
			checkDoctorNames(t, c, o)

			c.Run(t, "restart", o.process)
			if o.process == "apiserver" { // they have exited without their Leases, and no kubelet restarts them
				c.Run(t, "restart", "scheduler")
				c.Run(t, "restart", "controller-manager")
			}
			overview.WaitUntil("a healthy control plane", regexp.MustCompile(`(?s)✓ API server.*✓ scheduler.*✓ controllers`).MatchString)
			for _, term := range []*testcluster.Terminal{home, faults} {
				term.WaitUntil("no open fault", func(screen string) bool { return !firstFaultMatches(`✗ `)(screen) })
			}
		}
	}
}

var firstRow = regexp.MustCompile(`(?m)^.*STATUS.*\n(.*)$|^│▸(.*)$`)

func firstFaultMatches(pattern string) func(screen string) bool {
	return func(screen string) bool {
		row := firstRow.FindStringSubmatch(screen)
		return row != nil && regexp.MustCompile(pattern).MatchString(row[1]+row[2])
	}
}

func awaitFirstFault(term *testcluster.Terminal, pattern string) (screen string) {
	return term.WaitUntil(fmt.Sprintf("%q as the first fault", pattern), firstFaultMatches(pattern))
}

func checkDoctorNames(t *testing.T, c *testcluster.Cluster, o componentOutage) {
	t.Helper()
	out, errs, code := testcluster.Fathom(t, c.Env(t), "doctor", "-o", "json")

	var report doctor.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil || code != 1 {
		t.Fatalf("doctor exits with %d: %v\n%s%s", code, err, out, errs)
	}

	var down []string
	for _, component := range report.Kubernetes.Components {
		if component.Health == "down" {
			down = append(down, component.Name+": "+component.Cause)
		}
	}
	if want := o.component + ": " + o.cause; len(down) != 1 || down[0] != want {
		t.Errorf("doctor names %q, want only %q", down, want)
	}
}
