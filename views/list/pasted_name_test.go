package list

import "testing"

func TestFilterTakesANameAsKubectlPrintsIt(t *testing.T) {
	for _, c := range []struct{ kind, group, typed, want string }{
		{"pod", "", "pod/web-1", "web-1"},
		{"deployment", "apps", "deployment.apps/web", "web"},
		{"pod", "", "pod/web-1 status=Running", "web-1 status=Running"},
		{"pod", "", "shop/web-1", "shop/web-1"},
		{"pod", "", "pod/", "pod/"},
		{"", "", "/healthz", "/healthz"},
		{"node", "", "node.kubernetes.io/unreachable", "node.kubernetes.io/unreachable"},
		{"node", "", "node/pool=gpu", "node/pool=gpu"},
	} {
		if got := withoutKind(c.typed, c.kind, c.group); got != c.want {
			t.Errorf("%q among %ss: %q, want %q", c.typed, c.kind, got, c.want)
		}
	}
}
