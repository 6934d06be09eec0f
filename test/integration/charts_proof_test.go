//go:build proof

package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fathom/internal/applier"
	"fathom/internal/manifests"
	"fathom/internal/testutil/foreign"
)

// TestProofWholeCharts lets Helm 3 and 4 render a chart whole and in parts, and then delete what the forecast of the whole has named.
func TestProofWholeCharts(t *testing.T) {
	judge := newApplierJudge(t, ownForSafetyCheck(t))

	for _, version := range []string{"3.19.0", "4.2.0"} {
		t.Run(version, func(t *testing.T) { judge.playChart(t, foreign.CondaProgram(t, "kubernetes-helm", version, "helm")) })
	}
}

func (j *applierJudge) playChart(t *testing.T, program string) {
	namespace, chart := j.namespace(t), t.TempDir()

	must(t, os.Mkdir(filepath.Join(chart, "templates"), 0o700))
	for name, text := range map[string]string{
		"Chart.yaml":              "{apiVersion: v2, name: shop, version: 1.0.0}",
		"templates/settings.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}",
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

	for flags, want := range map[string][]string{
		"":                               nil,
		"--set lean=true":                {"extra"},
		"--show-only templates/web.yaml": nil,
		"-s templates/service.yaml -s templates/web.yaml":                            nil,
		"-s templates/web.yaml -s templates/service.yaml -s templates/settings.yaml": nil,
	} {
		if got := j.forecastDeletions(t, namespace, helm("template "+flags)); !slices.Equal(got, want) {
			t.Errorf("helm template %s: deletes %v, want %v", flags, got, want)
		}
	}

	helm("upgrade --set lean=true")
	if left := j.objects(t, namespace); left["ConfigMap extra"] != nil || left["ConfigMap settings"] == nil {
		t.Error("Helm has not deleted what was forecast")
	}
}

func (j *applierJudge) forecastDeletions(t *testing.T, namespace, rendered string) (names []string) {
	files, err := manifests.ReadStream("rendered", strings.NewReader(rendered))
	must(t, err)

	proposer, err := j.users[administrator].NewProposer(t.Context(), files, namespace, applier.Hints{})
	must(t, err)

	plan, err := proposer.Propose(t.Context(), files)
	must(t, err)

	for _, c := range plan.Applied {
		if c.After == nil {
			names = append(names, c.Name().Name)
		}
	}

	return names
}
