//go:build scale

// Package scale measures the built program on large clusters, for `make bench`. docs/dev/performance.md has the figures and methods.
//
// # TestScaleViews
//
// It fails for a new view or command until views_catalog_test.go has its arguments, or a reason to leave it out. SEED=7 draws
// another cluster, and ROWS=REGEXP selects rows. -scale.fathom FILE measures another build, and -scale.write FILE only writes
// the cluster.
//
// The report has the worst gap first: CPU time against kubectl, Helm or etcdctl where one does the same job, and otherwise
// against the pod list. CHAIN is the most requests that were each sent after the answer to the one before.
//
// If the API server's discovery lacks one of the generated CRDs, the test stops and must be run again.
//
// # TestScale
//
// -scale.profile DIR takes profiles, -scale.json adds the allocated memory as "anon", and -scale.dir D uses a sandbox that is
// already loaded. The tests of keys time out if the churn happens to replace a pod above the cursor.
//
// # Comparing two builds
//
// On a busy machine, TestScalePair runs two builds side by side, and fails if one is 10 % slower or larger:
//
//	bin/fathom-sandbox up --dir D --seed none --nodes 3 &
//	bin/fathom-sandbox load --dir D --nodes 1000 --pods 50000 --without-controllers
//	go test -tags scale -run '^TestScalePair$' -count 1 -v ./test/scale -scale.dir D -scale.with /tmp/fathom-before
//
// For a Go benchmark such as BenchmarkFollow, take the median ratio of alternating runs.
package scale
