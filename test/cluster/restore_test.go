package cluster

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/edits"
	"fathom/test/kit/testcluster"
)

const restoredKinds = "sa,secret,cm,limits,pvc,svc,po,podtemplate,deploy,sts,ds,cj,job,hpa,pdb,ing,netpol,role,rolebinding,quota,databases"

// generated are the fields that a cluster gives to an object anew.
var generated = []string{"metadata.uid", "metadata.resourceVersion", "metadata.creationTimestamp", "metadata.generation", "metadata.managedFields", "status",
	"spec.nodeName", "metadata.annotations.pv.kubernetes.io/bound-by-controller"}

// books returns what kubectl has in the namespace, without the pods of controllers.
func books(t *testing.T, c *testcluster.Cluster) map[string]*unstructured.Unstructured {
	var list unstructured.UnstructuredList
	if err := list.UnmarshalJSON([]byte(c.Kubectl(t, "get", "-n", "books", restoredKinds, "-o", "json"))); err != nil {
		t.Fatal(err)
	}
	all := map[string]*unstructured.Unstructured{}
	for _, o := range list.Items {
		if o.GetKind() != "Pod" || metav1.GetControllerOf(&o) == nil {
			all[o.GetKind()+" "+o.GetName()] = &o
		}
	}
	return all
}

// TestRestore deletes a namespace with kubectl, and brings it back from a snapshot with encrypted Secrets. Then it puts single objects back.
func TestRestore(t *testing.T) {
	c := ownLong(t, "--seed", "none", "--nodes", "2", "--members", "1", "--encrypt")
	env, dir := c.Env(t), t.TempDir()
	file, keys := filepath.Join(dir, "backup.db"), "--encryption-config="+filepath.Join(c.HostRoot(), "etc/kubernetes/enc/encryption-config.yaml")
	apply := func(what string, args ...string) {
		eventually(t, what, func() error {
			if out, err := c.KubectlCommand(args...).CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
	}
	apply("the objects", "apply", "--server-side", "-f", "testdata/restore.yaml")
	apply("a known kind", "get", "databases")
	c.Apply(t, `{"apiVersion":"example.io/v1","kind":"Database","metadata":{"name":"main","namespace":"books"},"spec":{"size":9007199254740993}}`)
	owner := func() string {
		return c.Kubectl(t, "get", "-n", "books", "database/main", "-o", "jsonpath={.metadata.uid}")
	}
	c.Kubectl(t, "patch", "-n", "books", "secret/password", "-p", `{"metadata":{"ownerReferences":[{"apiVersion":"example.io/v1","kind":"Database","name":"main","controller":true,"uid":"`+owner()+`"}]}}`)
	settle := func() {
		apply("a bound claim", "wait", "-n", "books", "--for=jsonpath={.status.phase}=Bound", "pvc/data")
		c.Settle(t, "books")
	}
	settle()
	before := books(t, c)
	fathom := func(code int, args ...string) string {
		t.Helper()
		stdout, stderr, got := testcluster.Fathom(t, env, args...)
		if got != code || strings.Contains(stdout+stderr, "Sword-fish") {
			t.Errorf("%q ends with %d, not %d:\n%s%s", args, got, code, stdout, stderr)
		}
		return stdout + stderr
	}
	has := func(text string, words ...string) {
		t.Helper()
		for _, w := range words {
			if !strings.Contains(strings.Join(strings.Fields(text), " "), w) {
				t.Errorf("%q is missing:\n%s", w, text)
			}
		}
	}
	fathom(0, "snapshot", "save", file)
	fathom(0, "diff", file, "-n", "books", keys)
	has(fathom(2, "diff", file, "-n", "books"), "object contents, because secrets are encrypted at rest")
	has(fathom(2, "diff", file, "-n", "bokos"), "namespace bokos not found in either source")
	has(fathom(0, "print", "secrets", "-n", "books", "--source", file), "password encrypted (secretbox)")

	c.Kubectl(t, "delete", "namespace", "books")
	c.Kubectl(t, "delete", "crd", "databases.example.io")
	has(fathom(1, "diff", file, "now", keys, "-u"), "removed Secret books password", "removed Namespace books", "- password: <masked")
	has(fathom(0, "print", "deleted"), "Namespace books", "databases books main", "back to cluster creation")

	term := testcluster.Open(t, 140, 70, env, "--source "+file+" "+keys+" -c 'ns /books'")
	term.WaitFor("from backup.db, as of", "saved state", "books")
	term.WaitFor("ctrl+p restore")
	term.Keys("C-d")
	term.WaitFor("not a saved state")
	term.Keys("C-p")
	has(term.WaitFor(testcluster.AsksYes), "@sandbox ─╮", "on PersistentVolume kept", "requests cluster IP", "[ ] skip Job books/finished already finished")
	term.Answer("y")
	term.WaitFor("steps completed", "PersistentVolumeClaim books/data: Bound to kept")
	settle()
	after := books(t, c)
	delete(before, "Job finished")
	if got, want := slices.Sorted(maps.Keys(after)), slices.Sorted(maps.Keys(before)); !slices.Equal(got, want) {
		t.Fatalf("back are %q, of %q:\n%s", got, want, term.Screen())
	}
	for name, was := range before {
		for _, e := range edits.Between(was.Object, after[name].Object) {
			field := e.Field()
			if !slices.ContainsFunc(generated, func(g string) bool {
				return field == g || strings.HasPrefix(field, g+".") || strings.HasPrefix(field, g+"[")
			}) &&
				!strings.HasSuffix(field, "controller-uid") && (field != "metadata.ownerReferences[main].uid" || e.Is != owner()) {
				t.Errorf("%s: %s is %v, and was %v", name, field, e.Is, e.Was)
			}
		}
	}

	term.Keys("Escape", "C-o")
	term.WaitFor("API up")
	mode := func(want string) {
		t.Helper()
		if got := c.Kubectl(t, "get", "-n", "books", "cm/settings", "-o", "jsonpath={.data.mode}"); got != want {
			t.Errorf("the mode is %q, not %q:\n%s", got, want, term.Screen())
		}
	}
	change := func() { c.Kubectl(t, "patch", "-n", "books", "cm/settings", "-p", `{"data":{"mode":"off"}}`) }
	change()
	term.Command("diff "+file+" now books", "1 changed", "removed", "finished", `+  mode: "off"`)
	term.Keys("C-p")
	has(term.WaitFor(testcluster.AsksYes), `- mode: "off"`, `+ mode: "on"`)
	term.Answer("y")
	mode("on")

	c.Kubectl(t, "delete", "-n", "books", "cm/settings")
	term.Command("deleted books /settings", "─ deleted", "▸", "count:")
	term.Keys("C-p")
	term.Answer("y")
	mode("on")

	c.Kubectl(t, "delete", "-n", "books", "sa/reader", "pod/alone")
	term.Command("deleted books /alone", "─ deleted", "▸", "kind: Pod")
	term.Keys("C-p")
	has(term.WaitFor(testcluster.AsksYes), "create ServiceAccount books/reader needed by Pod alone")
	term.Answer("y")

	change()
	term.Command("history cm books/settings", "created", "─ history")
	term.Keys("Down", "C-p")
	term.Answer("y")
	mode("on")

	saved := filepath.Join(dir, "settings.yaml")
	term.Command("value cm books/settings", "Revisions:", `mode: "on"`)
	term.Keys("C-s")
	term.WaitFor("save to")
	term.Line(saved)
	term.WaitFor("saved")
	c.Kubectl(t, "delete", "-n", "books", "cm/settings")
	term.Command("apply "+saved, "will be created")
	term.Answer("y")
	mode("on")

	restoreFromDumps(t, c, term)
	restoreFromForeignSnapshot(t, c, file)
	planRecoveryAfterKeyRotation(t, c, file)

	state := env[slices.IndexFunc(env, func(v string) bool { return strings.HasPrefix(v, "HOME=") })][len("HOME="):]
	if err := filepath.WalkDir(state, func(path string, d fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // a folder has none
		if strings.Contains(string(text), "Sword-fish") || strings.Contains(string(text), base64.StdEncoding.EncodeToString([]byte("Sword-fish-1234"))) {
			t.Errorf("%s has the password", path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
