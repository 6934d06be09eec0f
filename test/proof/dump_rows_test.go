//go:build proof

package proof

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/foreign"
	"fathom/test/kit/testcluster"
)

// clusterInfoViews are the lists that kubectl cluster-info dump has, each with the fields that need more than it covers.
var clusterInfoViews = map[string][]string{
	"pods": nil, "deployments": nil, "replicasets": nil, "daemonsets": nil, "events": nil,
	"nodes":    {"pods"}, // without Namespaces, nothing proves that all pods are there
	"services": {"endpoints"},
}

// sumsOfPods have to be unknown for kubectl cluster-info dump, for the same reason as a node's pods.
var sumsOfPods = []string{
	"cpuRequestedMilli", "cpuRequestedPercent", "cpuLimitMilli", "memoryRequestedBytes", "memoryRequestedPercent", "memoryLimitBytes",
}

// fullDumpViews are compared too for dumps of all kinds, without these fields.
var fullDumpViews = map[string][]string{
	"statefulsets": nil, "jobs": nil, "cronjobs": nil, "configmaps": nil, "secrets": nil, "namespaces": nil, "virtualmachines": nil, "apps": nil,
	"faults": {"readAt"},
	"pvc":    {"volumeattributesclass"}, // a column that only an API server prints
}

func TestProofDumpRows(t *testing.T) {
	program := foreign.CondaProgram(t, "kubernetes-client", "1.34.3", "kubectl")
	c := testcluster.Start(t, "--lean", "--members", "1", "--nodes", "8")

	c.Kubectl(t, "delete", "apiservice", "v1beta1.metrics.k8s.io") // usage is not an object
	for _, writer := range []string{"controller-manager", "scheduler", "kwok"} {
		c.Run(t, "kill", writer)
	}

	// No verdict may change by the clock meanwhile. kubectl's output is as of its newest timestamp, which the event makes now.
	c.Age(t)
	c.Apply(t, `{"apiVersion":"v1","kind":"Event","metadata":{"name":"now","namespace":"default"},
		"involvedObject":{"kind":"Namespace","name":"default"},"lastTimestamp":"`+time.Now().Format(time.RFC3339)+`"}`)

	kubectl := func(args ...string) []byte {
		cmd := exec.Command(program, args...)
		cmd.Env = c.Env(t)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("kubectl %q: %v", args, err)
		}
		return out
	}

	dir := t.TempDir()
	resources := strings.Fields(string(kubectl("api-resources", "--verbs=list", "-o", "name")))
	kubectl("cluster-info", "dump", "-A", "--output-directory", filepath.Join(dir, "cluster-info"))

	for name, text := range map[string][]byte{
		"get.yaml":         kubectl("get", "-A", "-o", "yaml", strings.Join(resources, ",")),
		"cluster-info.txt": kubectl("cluster-info", "dump", "-A"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, stderr, code := testcluster.Fathom(t, c.Env(t), "dump", filepath.Join(dir, "fathom.tar.gz")); code != 0 {
		t.Fatal(stderr)
	}

	compare := func(view string, ignored, unknown []string, dumps ...string) {
		live := printedRows(t, c, view, "api")
		for _, row := range live {
			for _, field := range unknown {
				if row[field] != nil {
					row[field] = json.RawMessage("null")
				}
			}
		}

		for _, name := range dumps {
			t.Run(view+" of "+name, func(t *testing.T) {
				wantSameRows(t, live, printedRows(t, c, view, filepath.Join(dir, name)), ignored)
			})
		}
	}

	for view, ignored := range fullDumpViews {
		compare(view, ignored, nil, "fathom.tar.gz", "get.yaml")
	}
	for view, ignored := range clusterInfoViews {
		compare(view, nil, nil, "fathom.tar.gz", "get.yaml")
		unknown := sumsOfPods
		if view == "pods" { // its own requests need no other object
			unknown = nil
		}
		compare(view, ignored, unknown, "cluster-info", "cluster-info.txt")
	}
}

type printedRow map[string]json.RawMessage

func printedRows(t *testing.T, c *testcluster.Cluster, view, source string) (rows []printedRow) {
	stdout, stderr, code := testcluster.Print(t, c.Env(t), view, "-A", "-o", "json", "--source", source)
	if err := json.Unmarshal([]byte(stdout), &rows); err != nil || code != 0 || len(rows) == 0 {
		t.Fatalf("%s of %s: exit code %d, %d rows, %v\n%s", view, source, code, len(rows), err, stderr)
	}

	return rows
}

func wantSameRows(t *testing.T, live, saved []printedRow, ignored []string) {
	if len(saved) != len(live) {
		t.Fatalf("got %d rows, and %d from the cluster", len(saved), len(live))
	}

	for i, row := range live {
		for field, want := range row {
			if got := saved[i][field]; !slices.Equal(got, want) && !slices.Contains(ignored, field) {
				t.Errorf("%s: %s is %s, and %s in the cluster", row["name"], field, got, want)
			}
		}
	}
}
