package table

import (
	"testing"

	"fathom/internal/safe"
)

func TestACutObjectKeepsItsKind(t *testing.T) {
	for text, want := range map[string]string{
		"Deploy flux-system/kustomize-controller":   "Deploy …kustomize-controller",
		"  Deploy flux-system/source-controller":    "  Deploy …source-controller",
		"Deployment/kustomize-controller-manager-1": "Deployment/kustomi…anager-1",
	} {
		if got := shortenKindAndName(safe.String(text), nil, 28).String(); got != want {
			t.Errorf("%q is cut to %q, want %q", text, got, want)
		}
	}
}
