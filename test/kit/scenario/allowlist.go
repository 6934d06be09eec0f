package scenario

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"fathom/cluster"
	"fathom/test/kit/testcluster"
)

// A second copy of the allow-list, so that the test does not rely on the guard.
var (
	readablePaths = []*regexp.Regexp{
		regexp.MustCompile(`^/(version|livez|readyz|healthz|openapi/v2|openapi/v3)$`),
		regexp.MustCompile(`^/(livez|readyz|openapi/v3)/[a-z0-9./-]+$`),
		regexp.MustCompile(`^/(metrics|flagz|api/v1/nodes/[a-z0-9.-]+/proxy/configz)$`),
		regexp.MustCompile(`^/(api|apis)$`),
		regexp.MustCompile(`^/(api/v1|apis/[a-z0-9.-]+|apis/[a-z0-9.-]+/v[a-z0-9]+)$`),
		// /api/v1/{resource}[/{name}[/{subresource}]], in a namespace or not.
		regexp.MustCompile(`^/(api/v1|apis/[a-z0-9.-]+/v[a-z0-9]+)(/namespaces/[a-z0-9-]+)?/[a-z][a-z0-9]*(/[a-zA-Z0-9.:-]+(/(status|scale|log))?)?$`),
	}
	readableReviews = map[string]bool{
		"/apis/authorization.k8s.io/v1/selfsubjectaccessreviews": true,
		"/apis/authorization.k8s.io/v1/selfsubjectrulesreviews":  true,
		"/apis/authentication.k8s.io/v1/selfsubjectreviews":      true,
	}
	readableCalls = map[string]bool{
		"/etcdserverpb.KV/Range":              true,
		"/etcdserverpb.Watch/Watch":           true,
		"/etcdserverpb.Cluster/MemberList":    true,
		"/etcdserverpb.Maintenance/Status":    true,
		"/etcdserverpb.Maintenance/Hash":      true,
		"/etcdserverpb.Maintenance/HashKV":    true,
		"/etcdserverpb.Lease/LeaseTimeToLive": true,
		"/etcdserverpb.Lease/LeaseLeases":     true,
	}
)

// ReadsOnly reports whether a request that has reached a proxy is on the allow-list.
func ReadsOnly(r testcluster.Request) bool {
	if r.Upgrade != "" || strings.Contains(strings.ToLower(r.Query), "dryrun") {
		return false
	}
	if r.Etcd() {
		metrics := r.Method == http.MethodGet && r.Path == "/metrics" && r.Query == ""
		return metrics || r.Method == http.MethodPost && readableCalls[r.Path]
	}
	if r.Method == http.MethodPost {
		return readableReviews[r.Path]
	}
	if r.Method != http.MethodGet {
		return false
	}
	for _, p := range readablePaths {
		if p.MatchString(r.Path) {
			return true
		}
	}
	return false
}

// RefuseOthers reports requests that are not on the allow-list.
func RefuseOthers(t *testing.T, what string, rs []testcluster.Request) {
	t.Helper()
	for _, r := range rs {
		if !ReadsOnly(r) {
			t.Errorf("%s: fathom sent this in read-only mode: %s", what, r)
		}
	}
}

// OpenRecorded opens the cluster behind the recorder in the same way as the program.
func OpenRecorded(t *testing.T, rec *testcluster.Recorder, readOnly bool, more ...func(*cluster.Options)) *cluster.Cluster {
	t.Helper()
	env := map[string]string{}
	for _, kv := range rec.EtcdEnv() {
		k, v, _ := strings.Cut(kv, "=")
		env[k] = v
	}
	flags := &cluster.Flags{}
	kubeconfig := rec.Kubeconfig()
	flags.KubeConfig = &kubeconfig
	o := cluster.Options{
		Flags: flags, ReadOnly: readOnly,
		Etcd: cluster.EtcdOptions{HostRoot: t.TempDir(), Env: func(k string) string { return env[k] }},
	}
	for _, set := range more {
		set(&o)
	}
	cl, err := cluster.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}
