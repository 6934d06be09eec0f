package cluster

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"fathom/test/kit/testcluster"
)

// createTenant creates a user in home who can only read the given namespaces, through a Role in each. It returns the admin's client,
// and an environment with the user's kubeconfig, whose context contains the first namespace.
func createTenant(t *testing.T, c *testcluster.Cluster, home string, namespaces ...string) (admin kubernetes.Interface, env []string) {
	t.Helper()
	admin = c.Kube(t)
	ctx, name := t.Context(), "tenant"
	if _, err := admin.CoreV1().ServiceAccounts(home).Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, ns := range namespaces {
		role := &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: []rbacv1.PolicyRule{{
			APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"get", "list", "watch"},
		}}}
		if _, err := admin.RbacV1().Roles(ns).Create(ctx, role, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		binding := &rbacv1.RoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Name: name, Namespace: home}},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name},
		}
		if _, err := admin.RbacV1().RoleBindings(ns).Create(ctx, binding, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	token, err := admin.CoreV1().ServiceAccounts(home).CreateToken(ctx, name, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := clientcmd.LoadFromFile(c.Kubeconfig())
	if err != nil {
		t.Fatal(err)
	}
	of := raw.Contexts[raw.CurrentContext]
	raw.AuthInfos = map[string]*clientcmdapi.AuthInfo{name: {Token: token.Status.Token}}
	raw.Contexts = map[string]*clientcmdapi.Context{name: {Cluster: of.Cluster, AuthInfo: name, Namespace: namespaces[0]}}
	raw.CurrentContext = name
	file := filepath.Join(t.TempDir(), "tenant.kubeconfig")
	if err := clientcmd.WriteToFile(*raw, file); err != nil {
		t.Fatal(err)
	}
	env = testcluster.Without(c.Env(t), "KUBECONFIG=", "ETCDCTL_")
	return admin, append(env, "KUBECONFIG="+file)
}

func grantAll(ctx context.Context, admin kubernetes.Interface, home, name string, rule rbacv1.PolicyRule) error {
	_, err := admin.RbacV1().ClusterRoles().Create(ctx, &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	_, err = admin.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Name: "tenant", Namespace: home}},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: name},
	}, metav1.CreateOptions{})
	return err
}

// A tenant whose permissions are limited to namespaces opens the pods of all namespaces. Those that may be read are
// shown, and the screen says what is missing. When more permissions are granted, more pods appear without pressing a
// key.
func TestTenant(t *testing.T) {
	c := sample(t)
	home := namespace(t, c)
	admin, env := createTenant(t, c, home, "shop", "data")
	term := testcluster.Open(t, 160, 45, env, "-c 'pods -A'")
	s := term.WaitUntil("the pods of shop and the note", func(s string) bool {
		return strings.Contains(s, "live: only shop: forbidden to list pods cluster-wide") && strings.Contains(s, "Running")
	})
	_, below, _ := strings.Cut(s, "\n") // the first line names the namespaces of the keys 1 to 9
	if strings.Contains(below, "postgres") || strings.Contains(below, "kube-system") {
		t.Errorf("pods of other namespaces:\n%s", s)
	}
	term.Command("ingresses -A", "only shop: forbidden to list ingresses cluster-wide") // a server-side Table
	term.Command("overview -A", "overview")
	if s := term.WaitFor("only shop: forbidden to list pods cluster-wide", "running", "Workloads", "shop/frontend"); strings.Contains(s, "denied") {
		t.Errorf("the overview of a tenant lists what is denied:\n%s", s)
	}
	term.Command("nodes", "forbidden: cannot list nodes")
	term.Command("faults -A", "─ faults shop ", "live")
	term.WaitUntil("keys for readable namespaces only", func(s string) bool {
		header, _, _ := strings.Cut(s, "\n")
		return strings.Contains(header, "1 shop") && !strings.Contains(header, "kube-system")
	})

	out, errs, code := testcluster.Print(t, env, "pods", "-A")
	if code != 0 || !strings.Contains(out, "shop") || strings.Contains(out, "postgres") || errs != "fathom: only shop: forbidden to list pods cluster-wide\n" {
		t.Errorf("print: exit %d, %s\n%s", code, errs, out)
	}

	out, errs, _ = testcluster.Print(t, env, "path", "frontend", "postgres.data:5432")
	if !strings.Contains(out, "NetworkPolicy data/default-deny") {
		t.Errorf("the path does not lead into the second namespace: %s\n%s", errs, out)
	}
	term.Command("pods -A", "only shop: forbidden to list pods cluster-wide")

	if err := grantAll(t.Context(), admin, home, "tenant-namespaces", rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"list"}}); err != nil {
		t.Fatal(err)
	}
	// Other scenarios add namespaces to this sandbox, and only the first 20 are tried.
	note := regexp.MustCompile(`only shop, data( \(20 of \d+ namespaces tried\))?: forbidden to list pods cluster-wide`)
	term.WaitUntil("the namespaces that may be listed are tried", func(s string) bool {
		return note.MatchString(s) && strings.Contains(s, "postgres-0")
	})
	if err := grantAll(t.Context(), admin, home, "tenant-pods", rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"get", "list", "watch"}}); err != nil {
		t.Fatal(err)
	}
	term.WaitUntil("all pods", func(s string) bool {
		return strings.Contains(s, "live") && !strings.Contains(s, "forbidden to list") && strings.Contains(s, "monitoring")
	})
	term.Keys("C-c")
	term.WaitFor("exit=0")
}

// A namespace that was opened once belongs to -A from then on, also after a restart.
func TestTenantsNamespacesAreRemembered(t *testing.T) {
	c := sample(t)
	home := namespace(t, c)
	second := home + "-b"
	c.Kubectl(t, "create", "namespace", second)
	t.Cleanup(func() { c.Kubectl(t, "delete", "namespace", second, "--wait=false") })
	_, env := createTenant(t, c, home, home, second)
	both := "only " + home + ", " + second + ": forbidden"

	term := testcluster.Open(t, 240, 45, env, "-c 'pods -A'")
	term.WaitFor("only "+home+": forbidden", "1 "+home)
	term.Command("pods "+second, "live", "2 "+second)
	term.Command("pods -A", "─ pods "+home+", "+second, both)
	term.Keys("C-c")
	term.WaitFor("exit=0")

	if _, errs, code := testcluster.Print(t, env, "pods", "-A"); code != 0 || !strings.Contains(errs, both) {
		t.Errorf("print: exit %d, %s", code, errs)
	}
}

// Without the permission to list namespaces, :ns has those that the user has typed and may read, and 0 merges them.
func TestTenantChoosesAmongKnownNamespaces(t *testing.T) {
	c := sample(t)
	home := namespace(t, c)
	second := home + "-b"
	c.Kubectl(t, "create", "namespace", second)
	t.Cleanup(func() { c.Kubectl(t, "delete", "namespace", second, "--wait=false") })
	admin, env := createTenant(t, c, home, home, second)

	term := testcluster.Open(t, 240, 45, env, "-c ns")
	term.WaitFor("─ namespaces 1 ", "▸ "+home, "✓ live: known names only")
	term.Command("ns kube-public", "forbidden: cannot list pods")
	term.Command("ns "+second, "─ pods "+second)
	term.Keys("0")
	term.WaitFor("✓ live: only " + home + ", " + second + ": forbidden")

	if _, errs, code := testcluster.Print(t, env, "ns"); code == 0 || !strings.Contains(errs, "forbidden") {
		t.Errorf("print: exit %d, %s", code, errs)
	}

	term.Command("ns", "─ namespaces 2 ")
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"list", "watch"}}
	if err := grantAll(t.Context(), admin, home, "tenant-lists-namespaces", rule); err != nil {
		t.Fatal(err)
	}
	term.WaitFor("kube-node-lease", "Active")
}
