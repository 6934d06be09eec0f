//go:build proof

package proof

import (
	"os"
	"testing"
	"time"

	"fathom/internal/testutil/scenario"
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
	t.Run("ReadOnlyEtcd", func(t *testing.T) { scenario.IdlePanes(t, 0, long/4) })
	c := testcluster.Start(t)
	t.Run("ReadOnly", func(t *testing.T) { scenario.ReadOnlyKeys(t, c, long/4) })
	t.Run("Normal", func(t *testing.T) { scenario.RandomKeys(t, c, long/4) })
}
