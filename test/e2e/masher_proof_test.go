//go:build proof

package e2e

import (
	"os"
	"testing"
	"time"

	"fathom/internal/testutil/testcluster"
)

// TestProofRandomKeys types random keys for an hour, or as long as FATHOM_SOAK says: a quarter of the time in read-only
// mode on an etcd to which nobody else writes, a quarter in read-only mode on a cluster with containers, a quarter
// without answering dialogs, and a quarter with answers.
func TestProofRandomKeys(t *testing.T) {
	long := time.Hour
	if s := os.Getenv("FATHOM_SOAK"); s != "" {
		var err error
		if long, err = time.ParseDuration(s); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("ReadOnlyEtcd", func(t *testing.T) { testIdlePanes(t, 0, long/4) })
	c := testcluster.Start(t)
	t.Run("ReadOnly", func(t *testing.T) { testReadOnlyKeys(t, c, long/4) })
	t.Run("Normal", func(t *testing.T) { testRandomKeys(t, c, long/4) })
}
