package draw

import (
	"testing"

	"fathom/internal/safe"
)

func TestKeepCount(t *testing.T) {
	const fault = "no ConfigMap feature-flags for the next pod (1 victim)"

	for _, tt := range []struct {
		text string
		w    int
		want string
	}{
		{fault, 54, fault},
		{fault, 53, "no ConfigMap feature-flags for the next p… (1 victim)"},
		{fault, 26, "no ConfigMap feature-f… +1"},
		{fault, 0, ""},
		{"kubelet stopped (1,200 victims)", 26, "kubelet stopped +1,200"},
		{"keeps exiting with code 1 (7 restarts)", 26, "keeps exiting with code 1…"},
		{"PVC not provisioned (StorageClass slow)", 26, "PVC not provisioned (Stor…"},
	} {
		if got := KeepCount(safe.String(tt.text), tt.w).String(); got != tt.want {
			t.Errorf("%q in %d cells: %q, want %q", tt.text, tt.w, got, tt.want)
		}
	}
}
