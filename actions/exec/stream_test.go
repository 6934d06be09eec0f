package exec

import (
	"net/http"
	"testing"
)

type answering int

func (code answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(code)}, nil
}

// A connection is open as soon as the server has switched protocols, whether or not anything is sent on it.
func TestConnectionIsOpenOnceTheServerHasSwitched(t *testing.T) {
	for code, want := range map[answering]bool{http.StatusSwitchingProtocols: true, http.StatusForbidden: false} {
		open := false
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://x", nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := (upgraded{code, "id", func() { open = true }}).RoundTrip(req); err != nil || open != want {
			t.Errorf("after %d it is open: %t, %v", code, open, err)
		}
	}
}
