package revisions

import (
	"testing"

	"fathom/internal/diff/changes"
)

func TestCauseIsMasked(t *testing.T) {
	r := Revision{Annotations: map[string]string{changes.Cause: "docker login -u bot -p hunter22 registry.example"}}

	if got, want := r.Cause(), "docker login -u bot -p <masked, 8 bytes> registry.example"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
