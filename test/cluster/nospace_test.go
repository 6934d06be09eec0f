package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// One key recovers an etcd that is full.
func TestNospace(t *testing.T) {
	x := openMembers(t, 80, 24, "--members", "3", "--quota-bytes", fmt.Sprint(16<<20))
	if err := x.fill(1000); !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatalf("filling it up: %v", err)
	}
	x.term.WaitFor("NOSPACE")
	x.term.Type("n")
	x.term.WaitFor("Recover from NOSPACE", "lines, arrows scroll")
	x.term.Answer("etcd")
	x.term.WaitFor("steps completed")
	eventually(t, "etcd to take writes", func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if _, err := x.cli.Put(ctx, "/after", "1"); err != nil {
			return err
		}
		return x.noAlarms()
	})
	dismiss(x.term, "steps completed")
	x.term.WaitGone("NOSPACE")
}
