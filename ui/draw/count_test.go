package draw

import (
	"testing"

	"fathom/internal/safe"
)

func TestShortenKeepsTheCount(t *testing.T) {
	const fault = "no ConfigMap feature-flags for the next pod (1 victim)"

	for _, tt := range []struct {
		text string
		n, w int
		want string
	}{
		{fault, 1, 54, fault},
		{fault, 1, 53, "no ConfigMap feature-flags for the next p… (1 victim)"},
		{fault, 1, 26, "no ConfigMap feature-f… +1"},
		{fault, 1, 0, ""},
		{"kubelet stopped (1,200 victims)", 1200, 26, "kubelet stopped +1,200"},
		{"keeps exiting with code 1 (7 restarts)", 0, 26, "keeps exiting with code 1…"},
		{"PVC not provisioned (StorageClass slow)", 0, 26, "PVC not provisioned (Stor…"},
		{"log: import failed (3 victims)", 0, 26, "log: import failed (3 vic…"},
	} {
		if got := (Count{tt.n, "victim"}).Shorten(safe.String(tt.text), tt.w).String(); got != tt.want {
			t.Errorf("%q in %d cells: %q, want %q", tt.text, tt.w, got, tt.want)
		}
	}
}
