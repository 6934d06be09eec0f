package fleet

import (
	"strings"
	"testing"
)

func TestShortenKeepsWhatTellsContextsApart(t *testing.T) {
	const (
		eu = "arn:aws:eks:eu-west-1:123456789012:cluster/prod"
		us = "arn:aws:eks:us-east-1:123456789012:cluster/prod"
	)

	for names, want := range map[string]string{
		eu + " " + us + " dev": "eu-west-1/prod us-east-1/prod dev",
		eu + " dev":            "prod dev",
		eu + " prod":           eu + " prod",
		"gke_shop-project_europe-west1_main gke_shop-project_us-east1_main": "europe-west1/main us-east1/main",
	} {
		if got := strings.Join(shorten(strings.Fields(names)), " "); got != want {
			t.Errorf("%s become %s, want %s", names, got, want)
		}
	}
}
