package draw

import (
	"testing"

	"fathom/internal/safe"
)

func TestShortenKeepsTheCount(t *testing.T) {
	const fault = "no ConfigMap feature-flags for the next pod (1 affected)"

	for _, tt := range []struct {
		text string
		n, w int
		want string
	}{
		{fault, 1, 56, fault},
		{fault, 1, 55, "no ConfigMap feature-flags for the next p… (1 affected)"},
		{fault, 1, 26, "no ConfigMap feature-f… +1"},
		{fault, 1, 0, ""},
		{"kubelet stopped (1,200 affected)", 1200, 26, "kubelet stopped +1,200"},
		{"keeps exiting with code 1 (7 restarts)", 0, 26, "keeps exiting with code 1…"},
		{"PVC not provisioned (StorageClass slow)", 0, 26, "PVC not provisioned (Stor…"},
		{"log: import failed (3 affected)", 0, 26, "log: import failed (3 aff…"},
	} {
		if got := (Count{tt.n, "affected"}).Shorten(safe.String(tt.text), tt.w).String(); got != tt.want {
			t.Errorf("%q in %d cells: %q, want %q", tt.text, tt.w, got, tt.want)
		}
	}
}
