package actions

import (
	"testing"

	"go.uber.org/goleak"
)

func TestKubeMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newKubeRig(t *testing.T, s servers) *rig {
	t.Helper()
	return openRig(t, s, kubeKnown())
}
