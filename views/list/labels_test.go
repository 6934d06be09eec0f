package list

import (
	"strings"
	"testing"

	"fathom/internal/config/settings"
	"fathom/watchers/kinds"
)

func TestLabelColumnsMaskTokens(t *testing.T) {
	token := "ghp_" + strings.Repeat("aB3", 12)
	pod := &kinds.PodRow{Meta: kinds.Meta{Labels: kinds.Labels("ci=" + token + ",password=db-login")}}

	for want, column := range map[string]settings.Column{
		"ci=<masked, 40 bytes>,password=db-login": {Title: "LABELS"},
		"<masked, 40 bytes>":                      {Title: "CI", Label: "ci"},
	} {
		if got := string(fieldColumn(column).Text(nil, pod)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
