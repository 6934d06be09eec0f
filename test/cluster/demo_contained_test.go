package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// stagedFaults are those that cmd/sandbox/README.md lists, as KIND NAMESPACE/NAME.
var stagedFaults = []string{
	"Node /worker-b3",
	"Namespace /old-tenant",
	"Deployment shop/recommendations",
	"Deployment shop/payments",
	"Deployment shop/sessions",
	"Deployment search/indexer",
	"Ingress shop/storefront",
	"PodDisruptionBudget shop/checkout",
	"Pod batch/gpu-training",
	"Pod batch/huge-solver",
	"Pod batch/edge-agent",
	"Pod batch/held-worker",
	"Pod batch/etl-transform-1",
	"Job batch/export-orders",
	"PersistentVolumeClaim batch/uploads",
	"PersistentVolumeClaim data/cold-archive",
	"NetworkPolicy data/default-deny",
	"ReplicaSet warehouse/routing-6b8f7c9d54",
	"Service store/reviews",
	"HTTPRoute store/store",
	"HTTPRoute store/store-old",
	"VirtualMachine vms/render",
	"Operator flux-system/kustomize-controller",
}

// stagedIncidents are the faults that --demo adds.
var stagedIncidents = []string{"Deployment store/stock", "Deployment store/cart", "Deployment store/reviews"}

// Both demos stay on loopback, and have no fault that was not staged.
func TestDemoIsContained(t *testing.T) {
	c := use(t, demo, testcluster.Last)
	env := c.Env(t)

	if err := checkStaged(tracedFaults(t, env, "--demo"), slices.Concat(stagedFaults, stagedIncidents)); err != nil {
		t.Errorf("--demo: %v", err)
	}

	const proxied = "/api/v1/namespaces/batch/pods/solver:80/proxy/"
	kubectl := exec.CommandContext(t.Context(), testcluster.Binary(t, "fathom-sandbox"), "kubectl", "get", "--raw", proxied)
	kubectl.Env = env
	if out, _ := kubectl.CombinedOutput(); !strings.Contains(string(out), "the sandbox only connects to loopback addresses") {
		t.Errorf("the API server was not kept from dialing a pod: %s", out)
	}

	// Many faults have a grace period. Leases look expired after Age until their holders have renewed them.
	c.Age(t)
	eventually(t, "the sandbox has only staged faults", func() error { return checkStaged(tracedFaults(t, env), stagedFaults) })
}

func checkStaged(faults []scenario.Fault, staged []string) error {
	if len(faults) == 0 {
		return errors.New("no faults were found")
	}

	unstaged := slices.DeleteFunc(faults, func(f scenario.Fault) bool {
		isVictim := f.Kind != "Node" && f.Cause == "node lost" // the scheduler decides which workloads these are
		return isVictim || slices.Contains(staged, f.Kind+" "+f.Namespace+"/"+f.Name)
	})
	if len(unstaged) > 0 {
		return fmt.Errorf("not staged: %+v", unstaged)
	}

	return nil
}

// tracedAddress matches an IPv4 or IPv6 address in the output of strace.
var tracedAddress = regexp.MustCompile(`(?:inet_addr\(|inet_pton\(AF_INET6, )"([^"]+)"`)

// tracedFaults runs `print faults`, and fails the test if fathom or a child of it connects to an address outside loopback.
func tracedFaults(t *testing.T, env []string, flags ...string) (faults []scenario.Fault) {
	t.Helper()
	traceFile := filepath.Join(t.TempDir(), "trace")

	strace := []string{"--follow-forks", "--seccomp-bpf", "--trace=connect", "--output=" + traceFile}
	fathom := []string{testcluster.Binary(t, "fathom"), "print", "faults", "-A", "-o", "json", "--timeout", testcluster.Patience.String()}

	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "strace", slices.Concat(strace, fathom, flags)...)
	cmd.Env = env
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	if err := json.Unmarshal(out, &faults); err != nil {
		t.Fatal(err)
	}

	trace, err := os.ReadFile(traceFile)
	if err != nil {
		t.Fatal(err)
	}

	connections := tracedAddress.FindAllStringSubmatch(string(trace), -1)
	if len(connections) == 0 {
		t.Fatalf("the trace has no connection:\n%s", trace)
	}
	for _, connection := range connections {
		if address, _ := netip.ParseAddr(connection[1]); !address.IsLoopback() {
			t.Fatalf("fathom connects to %s", connection[1])
		}
	}

	return faults
}
