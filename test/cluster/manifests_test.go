package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
)

// manifestForms returns manifests that kubectl accepts, and some that it refuses. NAME stands for a name, and SPACE for the namespace.
func manifestForms() (accepted, refused []string) {
	const (
		head  = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: NAME\n"
		cm    = head + "data:\n  k: v\n"
		js    = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"NAME"},"data":{"k":"v"}}`
		thing = "apiVersion: SPACE.example.io/v1\nkind: Form\nmetadata: {name: NAME}\nspec:\n  "
		pod   = "---\napiVersion: v1\nkind: Pod\nmetadata: {name: NAME}\nspec:\n  containers: [{name: c, image: web}]\n  automountServiceAccountToken: no\n  schedulerName: none\n  "
		crd   = "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: forms.SPACE.example.io}\nspec:\n  group: SPACE.example.io\n" +
			"  scope: Namespaced\n  names: {plural: forms, kind: Form}\n  versions:\n" +
			"  - {name: v1, served: yes, storage: yes, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: yes}}}\n"
	)
	second := func(s string) string { return strings.Replace(s, "NAME", "NAME-b", 1) }
	utf16 := func(order unicode.Endianness) string {
		s, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(strings.Replace(cm, "NAME", fmt.Sprint("utf16-", order), 1))
		return s
	}
	accepted = []string{
		"apiVersion: v1\nkind: Namespace\nmetadata: {name: SPACE, namespace: none}\n---\n" + crd + "---\n" + cm,
		js, js + "\n" + second(js), js + second(js), js + "\n---\n" + second(cm), "\ufeff" + js, "\ufeff" + cm, "# a comment\n" + js,
		strings.Replace(js, `"v"}`, `"\ud83d\ude00 a\/b"}`, 1), strings.Replace(js, `"v"}`, `"v",}`, 1), strings.ReplaceAll(js, ",", ",\n\t"),
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: NAME}}", strings.ReplaceAll(cm, "\n", "\r\n"), strings.TrimSpace(cm),
		"---\n---\n" + cm + "--- # next\n" + second(cm) + "---\n", cm + "...\n", cm + "---\n\ufeff" + second(cm), "# Gr\xf6\xdfe\n" + cm,
		utf16(unicode.LittleEndian), utf16(unicode.BigEndian), cm + "  k: w\n", cm + "  old: v\n---\n" + cm, cm + "  on: v\n  1: v\n",
		head + "  labels: &l {app: web}\ndata: *l\n", head + "  labels: &l {app: web}\ndata:\n  <<: *l\n  k: v\n", head + "  namespace: SPACE\n  creationTimestamp: null\n",
		`{"apiVersion":"v1","kind":"List","items":[` + js + "," + second(js) + "]}", `{"apiVersion":"v1","kind":"ConfigMapList","items":[{"metadata":{"name":"NAME"}}]}`,
		"apiVersion: v1\nkind: Secret\nmetadata: {name: NAME}\nstringData: {k: 'no'}\n",
		"apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: runner}\n" + pod + "serviceAccountName: runner\n",
		"apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: NAME}\nrules: [{apiGroups: [''], resources: [pods], verbs: [get]}]\n",
	}
	for _, v := range []string{"no", "Yes", "on", "OFF", "y", "'no'", "!!str no", "0755", "0o17", "0x1f", "089", "1e3", "1_000", "1.10", "-.5", "12:30", "9007199254740993",
		"2026-01-01", "~", "''", "!!binary aGk=", "|\n    a\n    b\n", "|+\n    a\n\n", ">-\n    a\n    b\n", "a\n    b", `"a\tb\u00e9"`, "a #b", "[a, no, {n: 1}]"} {
		accepted = append(accepted, thing+"v: "+v+"\n")
	}
	return accepted, []string{
		"", "words", "[" + js + "]", js[:40], head + "data:\n\tk: v\n", head + "data:\n  k: no\n", head + "data:\n  k: {{ .Values.k }}\n", head + "data: *none\n",
		head + "date: {}\n", head + "  namespace: 1\n", strings.Replace(cm, "name:", "generateName:", 1), strings.Replace(cm, "ConfigMap", "Configmap", 1),
		strings.Replace(cm, "v1", "v2", 1), "--- " + js, thing + "v: .inf\n", pod + "serviceAccountName: nobody\n",
	}
}

// testManifestsLikeKubectl gives the same files to :apply and to kubectl, each in its own namespace, and compares what is stored.
func testManifestsLikeKubectl(t *testing.T) {
	c := sample(t)
	const ours, theirs = "z-forms-fathom", "z-forms-kubectl"
	home, kubeconfig := t.TempDir(), c.Kubeconfig()
	o := cluster.Options{Flags: &cluster.Flags{}, Etcd: cluster.EtcdOptions{HostRoot: home, Env: func(string) string { return "" }}}
	o.Flags.KubeConfig = &kubeconfig
	conn, err := cluster.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	runner := actions.NewRunner(conn, journal.New(filepath.Join(home, "fathom", "journal.jsonl")), "test", nil)
	env := &views.Env{Process: &views.Process{}, Cluster: conn, Runner: runner, Group: testviews.Group(t)}
	withFathom := func(file string) error {
		var msg any
		for _, command := range app.Commands() {
			if command.Name == "apply" {
				msg = testviews.CarryOut(command.Do(env, ours, []string{file}))
			}
		}
		m, ok := msg.(pane.ActMsg)
		if !ok {
			return fmt.Errorf("%+v", msg)
		}
		if _, err := runner.Preview(t.Context(), m.Action, m.Targets[0], ""); err != nil {
			return err
		}
		confirmed, err := runner.Confirm(m.Action, "", m.Targets...)
		if err != nil {
			return err
		}
		if out := runner.Run(t.Context(), confirmed, nil)[0]; out.Status != actions.Done {
			t.Errorf("%s was begun, and not finished: %s", file, out.Message)
		}
		return nil
	}
	withKubectl := func(file string) error {
		cmd := c.KubectlCommand("apply", "--server-side", "-n", theirs, "-f", file)
		if text, _ := os.ReadFile(file); strings.Contains(string(text), "ConfigMapList") {
			// The items of the API server's own lists have no kind. kubectl 1.38 applies them only without its validation.
			cmd.Args = append(cmd.Args, "--validate=false")
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	accepted, refused := manifestForms()
	for i, text := range append(accepted, refused...) {
		for space, apply := range map[string]func(string) error{ours: withFathom, theirs: withKubectl} {
			name := fmt.Sprint("form-", i)
			file := filepath.Join(home, name+".yaml")
			if err := os.WriteFile(file, []byte(strings.NewReplacer("NAME", name, "SPACE", space).Replace(text)), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := apply(file); (err == nil) != (i < len(accepted)) {
				t.Errorf("%s, %q: the error is %v", space, text, err)
			}
		}
		if i == 0 {
			c.Kubectl(t, "wait", "--for=condition=established", "--timeout=2m", "crd/forms."+ours+".example.io", "crd/forms."+theirs+".example.io")
		}
	}
	stored := func(space string) map[string]string {
		var list unstructured.UnstructuredList
		out := c.Kubectl(t, "get", "configmaps,secrets,pods,roles.rbac.authorization.k8s.io,forms."+space+".example.io", "-n", space, "-o", "json")
		if err := list.UnmarshalJSON([]byte(strings.ReplaceAll(out, space, "SPACE"))); err != nil {
			t.Fatal(err)
		}
		all := map[string]string{}
		for _, item := range list.Items {
			for _, field := range []string{"uid", "resourceVersion", "creationTimestamp", "managedFields"} {
				unstructured.RemoveNestedField(item.Object, "metadata", field)
			}
			delete(item.Object, "status")
			data, _ := json.Marshal(item.Object)
			all[item.GetKind()+" "+item.GetName()] = string(data)
		}
		return all
	}
	got, want := stored(ours), stored(theirs)
	if len(got) != len(want) || len(want) < len(accepted) {
		t.Errorf("of %d files, fathom stores %d objects and kubectl %d", len(accepted), len(got), len(want))
	}
	for name := range want {
		if got[name] != want[name] {
			t.Errorf("%s: fathom stores\n%s\nand kubectl\n%s", name, got[name], want[name])
		}
	}
	t.Logf("%d manifests are stored alike, and %d refused by both", len(accepted), len(refused))
}
