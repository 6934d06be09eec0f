package cluster

import (
	"path/filepath"
	"sync"
	"testing"

	"fathom/cluster"
	"fathom/test/kit/testcluster"
	"fathom/views"
	"fathom/watchers/stored"
)

// testDump compares the archive of fathom dump with the cluster, in which only the API server's lease still changes.
func testDump(t *testing.T, c *testcluster.Cluster, conn *cluster.Cluster) {
	path := filepath.Join(t.TempDir(), "dump.tar.gz")
	for _, command := range []string{"dump", "diff"} {
		if stdout, stderr, code := testcluster.Fathom(t, c.Env(t), command, path); code != 0 {
			t.Fatalf("%s exits with %d:\n%s%s", command, code, stdout, stderr)
		}
	}

	file, err := stored.OfDump(t.Context(), path, stored.FileOptions{})
	must(t, err)
	t.Cleanup(file.Close)

	var wg sync.WaitGroup
	defer wg.Wait()

	for line, word := range map[string]string{
		"pods -A": "postgres-0", "deployments -A": "checkout", "services -A": "frontend", "nodes": "worker", "apps -A": "checkout", "faults -A": "crash loop",
	} {
		wg.Go(func() {
			t.Run(line, func(t *testing.T) {
				rows := func(env *views.Env) string {
					return unlike.ReplaceAllString(printed(t, catalog(t, env, file.Saved), line), "$1$2")
				}
				same(t, rows(servedEnv(t, conn)), rows(from(t, conn, file)), word)
			})
		})
	}
}
