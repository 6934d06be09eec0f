package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// testDiffWithEtcd needs Secrets to be encrypted at rest. etcd's past must give what the API server's would.
func testDiffWithEtcd(t *testing.T, s *sandbox) {
	const crd = `---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: stores.example.org}, spec: {group: example.org,
  scope: Namespaced, names: {plural: stores, kind: Store}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema:
    {type: object, properties: {spec: {type: object, properties: {%s: {type: boolean, default: true}}}}}}}]}}`

	namespace := s.namespace(t)
	s.Apply(t, fmt.Sprintf(crd, "legacy"))
	s.Kubectl(t, "wait", "--for=condition=Established", "crd/stores.example.org")
	s.Apply(t, "---\n{apiVersion: example.org/v1, kind: Store, metadata: {name: orders, namespace: "+namespace+"}, spec: {}}")

	s.Apply(t, fmt.Sprintf(crd, "tls"))
	waitUntil(t, "the API server applies the new default", func(context.Context) bool {
		return strings.Contains(s.Kubectl(t, "get", "stores.example.org/orders", "-n", namespace, "-o", "jsonpath={.spec}"), "tls")
	})

	revision := s.Kubectl(t, "create", "secret", "generic", "login", "-n", namespace, "--from-literal=a=b", "-o", "jsonpath={.metadata.resourceVersion}")
	s.Kubectl(t, "delete", "secret", "login", "-n", namespace)

	out, stderr, code := testcluster.Fathom(t, s.Env(t), "diff", revision, "-n", namespace)
	if code != 1 || !strings.Contains(out, "login") || strings.Contains(out, "orders") {
		t.Errorf("exit code %d, want only the Secret to differ:\n%s%s", code, out, stderr)
	}
}
