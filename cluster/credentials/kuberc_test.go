package credentials

import (
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"k8s.io/kubectl/pkg/kuberc"
)

func TestKubercIsReadAsInKubectl(t *testing.T) {
	if defaultKuberc != kuberc.RecommendedKubeRCFile {
		t.Errorf("the default file is %s, want %s", defaultKuberc, kuberc.RecommendedKubeRCFile)
	}
	defer func(file string) { defaultKuberc, kuberc.RecommendedKubeRCFile = file, file }(defaultKuberc)

	const (
		header = "apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n"
		deny   = header + "credentialPluginPolicy: DenyAll\n"
		future = "apiVersion: kubectl.config.k8s.io/v9\nkind: Preference\n"
	)
	for name, text := range map[string]string{
		"missing":            "",
		"empty":              "\n",
		"only a comment":     "# nothing\n",
		"policy":             deny,
		"allowlist":          header + "credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{command: sh}]\n",
		"deprecated name":    header + "credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{name: sh}]\n",
		"name and command":   header + "credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{name: sh, command: cat}]\n",
		"unknown field":      deny + "colour: blue\n",
		"duplicate field":    deny + "credentialPluginPolicy: AllowAll\n",
		"wrong type":         header + "credentialPluginPolicy: [DenyAll]\n",
		"older version":      "apiVersion: kubectl.config.k8s.io/v1alpha1\nkind: Preference\ncredentialPluginPolicy: DenyAll\n",
		"unknown version":    future,
		"known after future": future + "---\n\n---\n" + deny,
		"two":                deny + "---\n" + header,
		"another kind":       "apiVersion: v1\nkind: Config\n",
		"not YAML":           "{",
		"bad separator":      future + "--- x\n" + deny,
	} {
		file := filepath.Join(t.TempDir(), "kuberc")
		if text != "" {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		defaultKuberc, kuberc.RecommendedKubeRCFile = file, file

		for _, variable := range []string{"", "off", file, file + ".missing"} {
			t.Setenv("KUBERC", variable)

			got, err := readKuberc()
			want, wantErr := kuberc.DefaultGetPreferences("", io.Discard)
			if !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
				t.Errorf("%s, KUBERC=%s: %+v, %v; want %+v, %v", name, variable, got, err, want, wantErr)
			}
		}
	}
}
