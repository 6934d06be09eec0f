package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/test/kit/testsandbox"
)

// Routine changes take a plain y and a few lines: for an administrator, for a user with the role edit in one namespace,
// and for one who may list neither Secrets nor PVCs there.
func testRoutineChanges(t *testing.T, s *sandbox) {
	users := parts{}

	for user, role := range map[string]string{"admin": "", "editor": "{kind: ClusterRole, name: edit}", "deployer": "{kind: Role, name: deployer}"} {
		users[user] = func(t *testing.T, s *sandbox) {
			n := newTenant(t, s)
			if role != "" {
				n.actAs(s, user, role)
			}

			for _, a := range n.routineChanges() {
				text, destroys, possible := n.confirmation(a)

				plainY := possible && !destroys && n.Risk(a.action, a.target) == actions.Reversible
				needlessDoubt := user != "deployer" && strings.Contains(text, "Could not")
				if !plainY || needlessDoubt || strings.Count(text, "\n") >= 8 {
					t.Errorf("%s on %s: plain y: %t\n%s", a.action.ID, a.target, plainY, text)
				}
				n.perform(a)
			}
		}
	}

	s.sideBySide(t, users)
}

func (n *tenant) actAs(s *sandbox, user, role string) {
	n.create(n.parse(`{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: deployer}, rules: [
  {apiGroups: ["", apps, batch], resources: [pods, configmaps, deployments, deployments/scale, statefulsets, jobs], verbs: ["*"]}]}`))
	n.create(n.parse(fmt.Sprintf(`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: %s},
  subjects: [{kind: User, name: %[1]s}], roleRef: %s}`, user, role)))

	options := testsandbox.Options(n.t, s.Kubeconfig())
	options.Flags.Impersonate = &user
	n.Rig = testsandbox.NewRunner(n.t, options)

	eventually(n.t, "the RoleBinding to take effect", func() error {
		_, err := actions.GetObject(n.t.Context(), n.Cluster(), actions.Target{Version: "v1", Resource: "pods", Namespace: n.namespace}, "")
		return err
	})
}

func (n *tenant) routineChanges() []attempt {
	const template = `template: {metadata: {labels: {app: %s}}, spec: {nodeName: worker-a1,
  containers: [{name: app, image: "app:1", env: [{name: DB_PASSWORD, value: Madeup7Value}]}],
  volumes: [{name: tmp, emptyDir: {}}, {name: data, persistentVolumeClaim: {claimName: data}}]}}`
	const workload = "{apiVersion: apps/v1, kind: %s, metadata: {name: %s}, spec: {replicas: 3, selector: {matchLabels: {app: %[2]s}}, %s}}"

	add := func(manifest string) *unstructured.Unstructured { return n.create(n.parse(manifest)) }

	add("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: " + claimSpec + "}")
	web := add(fmt.Sprintf(workload, "Deployment", "web", fmt.Sprintf(template, "web")))
	db := add(fmt.Sprintf(workload, "StatefulSet", "db", fmt.Sprintf(template, "db")))
	settings := add("{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {mode: fast, DB_PASSWORD: Madeup7Value}}")
	unused := add("{apiVersion: v1, kind: ConfigMap, metadata: {name: unused}}")
	job := add(`{apiVersion: batch/v1, kind: Job, metadata: {name: report},
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: app}]}}}}`)

	var pod *unstructured.Unstructured
	waitUntil(n.t, "the StatefulSet's last pod", func(context.Context) bool {
		pod = n.get(n.parse("{apiVersion: v1, kind: Pod, metadata: {name: db-2}}"))
		return pod != nil
	})

	do := func(id, input string, o *unstructured.Unstructured) attempt {
		return attempt{action: n.Action(id), target: n.target(o), input: input}
	}

	return []attempt{
		do("objects.delete", "", pod),
		do("workloads.scale", "2", web),
		do("objects.edit", `[{"path":["data","mode"],"was":"fast","is":"slow"}]`, settings),
		do("workloads.restart", "", web),
		do("objects.label", "team=shop", settings),
		do("workloads.restart", "", db),
		do("workloads.image", "app:2", web),
		do("objects.delete", "", job),
		do("objects.delete", "", unused),
		do("workloads.scale", "0", web),
	}
}
