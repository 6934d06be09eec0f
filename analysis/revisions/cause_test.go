package revisions

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/diff/changes"
)

func TestCauseIsMasked(t *testing.T) {
	r := Revision{Annotations: map[string]string{changes.Cause: "docker login -u bot -p hunter22 registry.example"}}

	if got, want := r.Cause(), "docker login -u bot -p <masked, 8 bytes> registry.example"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The second ReplicaSet has a new password, so nothing in it tells that the cause has the old one.
func TestInheritedCauseIsNotARolloutsOwn(t *testing.T) {
	withPassword := func(password, cause string) Revision {
		return RevisionIn("ReplicaSet", &unstructured.Unstructured{Object: map[string]any{
			"metadata": map[string]any{"annotations": map[string]any{changes.Cause: cause}},
			"spec":     map[string]any{"template": map[string]any{"password": password}},
		}})
	}
	first := withPassword("madeUp4711old", "set madeUp4711old")

	for cause, want := range map[string]string{"set madeUp4711old": "", "set madeUp4711new": "set <masked, 13 bytes>"} {
		second := Rollout{Revision: withPassword("madeUp4711new", cause), From: &first}
		if got := second.OwnCause(); got != want {
			t.Errorf("%s: got %q, want %q", cause, got, want)
		}
	}
}
