//go:build proof

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fathom/internal/kube/applier"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/foreign"
)

// TestProofWholeCharts lets Helm 3 and 4 render a chart whole and in parts, and then delete what the forecast of the whole has named.
func TestProofWholeCharts(t *testing.T) {
	judge := newApplierJudge(t, ownForSafetyCheck(t))

	for _, version := range []string{"3.19.0", "4.2.0"} {
		t.Run(version, func(t *testing.T) { judge.playChart(t, version) })
	}
}

func (j *applierJudge) playChart(t *testing.T, version string) {
	program := foreign.CondaProgram(t, "kubernetes-helm", version, "helm")
	namespace, chart := j.namespace(t), t.TempDir()

	must(t, os.Mkdir(filepath.Join(chart, "templates"), 0o700))
	for name, text := range map[string]string{
		"Chart.yaml":              "{apiVersion: v2, name: shop, version: 1.0.0}",
		"templates/settings.yaml": "{{ if not .Values.bare }}{apiVersion: v1, kind: ConfigMap, metadata: {name: settings} }{{ end }}",
		"templates/extra.yaml":    "{{ if not .Values.lean }}{apiVersion: v1, kind: ConfigMap, metadata: {name: extra} }{{ end }}",
		"templates/service.yaml":  "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}",
		"templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "web:1"}]}}}}`,
	} {
		must(t, os.WriteFile(filepath.Join(chart, name), []byte(text+"\n"), 0o600))
	}

	helm := func(command string) string {
		cmd := exec.Command(program, append(strings.Fields(command), "shop", chart, "-n", namespace)...)
		cmd.Env, cmd.Stderr = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + j.Kubeconfig()}, t.Output()

		out, err := cmd.Output()
		must(t, err)
		return string(out)
	}
	helm("install")

	// Before 4.2, no output tells a whole chart from a selection. In 4.2.0, the selection has to end with the chart's last object.
	tells := func(answer string) string {
		if strings.HasPrefix(version, "3.") {
			return "undecided"
		}
		return answer
	}

	for flags, want := range map[string]string{
		"":                                "deletes []",
		"-s templates/*":                  "deletes []",
		"--set lean=true":                 tells("deletes [extra]"),
		"--set lean=true --set bare=true": tells("deletes [extra settings]"),
		"--show-only templates/web.yaml":  tells("deletes []"),
		"-s templates/service.yaml":       "undecided",
		"-s templates/settings.yaml -s templates/service.yaml -s templates/web.yaml": tells("deletes []"),
		"-s templates/web.yaml -s templates/service.yaml -s templates/settings.yaml": "deletes []",
	} {
		if got := j.forecastDeletions(t, namespace, helm("template "+flags)); got != want {
			t.Errorf("helm template %s: %s, want %s", flags, got, want)
		}
	}

	helm("upgrade --set lean=true")
	if left := j.objects(t, namespace); left["ConfigMap extra"] != nil || left["ConfigMap settings"] == nil {
		t.Error("Helm has not deleted what was forecast")
	}
}

func (j *applierJudge) forecastDeletions(t *testing.T, namespace, rendered string) string {
	files, err := manifests.ReadStream("rendered", strings.NewReader(rendered))
	must(t, err)

	proposer, err := j.users[administrator].NewProposer(t.Context(), files, namespace, applier.Hints{})
	must(t, err)

	plan, err := proposer.Propose(t.Context(), files)
	must(t, err)

	if len(plan.IfWhole) > 0 {
		return "undecided"
	}

	var names []string
	for _, c := range plan.Applied {
		if c.After == nil {
			names = append(names, c.Name().Name)
		}
	}

	return fmt.Sprint("deletes ", slices.Sorted(slices.Values(names)))
}
