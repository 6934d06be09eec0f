package actions

import (
	"testing"

	"go.uber.org/goleak"
)

func TestExecMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newExecRig(t *testing.T, s servers) *rig {
	t.Helper()
	return openRig(t, s, execKnown())
}
