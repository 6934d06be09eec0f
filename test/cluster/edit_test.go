package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// TestEditing edits objects of four kinds in the editor, which is a script, and reads them with kubectl.
func TestEditing(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	c.Apply(t, strings.ReplaceAll(`{"kind":"List","apiVersion":"v1","items":[
		{"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web","namespace":"SPACE"},"spec":{"replicas":0,"selector":{"matchLabels":{"app":"web"}},
			"template":{"metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"name":"app","image":"web:1","env":[{"name":"DB_PASSWORD","value":"hunter2hunter2"}]}]}}}},
		{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"ui","namespace":"SPACE"},"data":{"mode":"light"}},
		{"kind":"Secret","apiVersion":"v1","metadata":{"name":"db","namespace":"SPACE"},"stringData":{"password":"hunter2hunter2","user":"shop"}},
		{"kind":"VirtualMachine","apiVersion":"kubevirt.example.io/v1","metadata":{"name":"vm","namespace":"SPACE","labels":{"size":"small"}},"spec":{"cpus":1,"memory":"1Gi"}}]}`, "SPACE", ns))
	c.Settle(t, ns)
	editor := filepath.Join(t.TempDir(), "editor")
	script := `#!/bin/sh
sed -i -e 's/image: web:1/image: web:2/' -e 's/mode: light/mode: dark/' -e 's/size: small/size: large/' "$1"
if grep -q '^kind: Secret' "$1"; then echo 'stringData: {user: market}' >>"$1"; fi
`
	if err := os.WriteFile(editor, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	term := testcluster.Open(t, 120, 40, append(c.Env(t), "EDITOR="+editor), "-c 'deployments "+ns+"'")
	for _, x := range []struct{ resource, name, see, field, want string }{
		{"deployments", "web", "image web:1", "{.spec.template.spec.containers[0].image} {.spec.template.spec.containers[0].env[0].value}", "web:2 hunter2hunter2"},
		{"configmaps", "ui", "mode: dark", "{.data.mode}", "dark"},
		{"secrets", "db", "user: <masked, 6 bytes, changed>", "{.data.user} {.data.password}", "bWFya2V0 aHVudGVyMmh1bnRlcjI="},
		{"virtualmachines", "vm", "size: large", "{.metadata.labels.size}", "large"},
	} {
		if x.resource != "deployments" {
			term.Command(x.resource + " " + ns + " /" + x.name)
		}
		term.WaitFor("─ "+x.resource, "▸ "+x.name, "live")
		term.Type("e")
		phrase := "y"
		if x.resource == "secrets" { // undo does not keep the value that is replaced
			phrase = x.name
		}
		term.WaitFor(x.see)
		term.Answer(phrase)
		eventually(t, x.resource+" are edited", func() error {
			if got := c.Kubectl(t, "get", x.resource, x.name, "-n", ns, "-o", "jsonpath="+x.field); got != x.want {
				return fmt.Errorf("%s, want %s", got, x.want)
			}
			return nil
		})
	}
}
