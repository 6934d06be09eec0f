package cluster

import (
	"strings"
	"testing"
)

func TestSelectContexts(t *testing.T) {
	all := []string{"arn:aws:eks:eu/prod", "dev", "eu,us", "legacy", "prod-eu", "prod-us", "star*", "starling"}
	groups := ContextGroups{"prod": {"prod-*", "legacy"}, "dev": {"prod-*"}, "old": {"gone"}, "none": {}}

	for selection, want := range map[string]string{
		"prod-*":       "prod-eu prod-us",
		"prod":         "legacy prod-eu prod-us",
		"prod-us,prod": "legacy prod-eu prod-us",
		"*/prod":       "arn:aws:eks:eu/prod",
		"dev,legacy":   "dev legacy",
		"eu,us":        "eu,us",
		"star*":        "star*",
		"dev,":         `"dev," has an empty name`,
		"dev,prod.eu":  "no context matches prod.eu",
		"PROD-*":       "no context matches PROD-*",
		"old":          "no context matches gone in group old",
		"none":         `"none" selects no context`,
	} {
		selected, err := groups.Select(all, selection)

		got := strings.Join(selected, " ")
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), ";")
		}
		if got != want {
			t.Errorf("%q selects %q, want %q", selection, got, want)
		}
	}
}
