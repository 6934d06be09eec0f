package actions

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newRig(t *testing.T, s servers) *rig {
	t.Helper()
	return openRig(t, s, Known())
}
