package actions

import (
	"testing"

	"go.uber.org/goleak"
)

func TestEtcdMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newEtcdRig(t *testing.T, s servers) *rig {
	t.Helper()
	return openRig(t, s, append(etcdAll(), kubeAll()...))
}
