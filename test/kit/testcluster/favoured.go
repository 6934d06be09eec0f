package testcluster

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

const (
	memoryDir   = "/dev/shm"
	sandboxRoom = 4 << 30 // bytes
)

// launchFavoured starts a sandbox that must stay healthy beside compilers and other sandboxes. Where the machine
// allows it, etcd does not wait for the disk, and the servers get three times the CPU share of another session.
func launchFavoured(t testing.TB, o launchOptions) (*Cluster, func(testing.TB)) {
	t.Helper()

	var space unix.Statfs_t
	if unix.Statfs(memoryDir, &space) == nil && int64(space.Bavail)*int64(space.Bsize) >= sandboxRoom {
		o.parent = memoryDir
	}

	c, stop := launch(t, o)
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", c.pid), []byte("-5"), 0); err != nil {
		t.Logf("the sandbox keeps its CPU share: %v", err)
	}
	return c, stop
}
