package list

import (
	"testing"

	"fathom/internal/config/settings"
)

func TestStoredNamesFindTheirColumns(t *testing.T) {
	status, state := Column{Title: "STATUS", Key: "status"}.Rules(), Column{Title: "STATE", Key: "state"}
	verdict := Column{Title: "VERDICT", Key: "verdict"}

	for _, c := range []struct {
		columns      []Column
		stored, want string
	}{
		{[]Column{status, verdict.OnlyWide()}, "STATE", "STATE"},
		{[]Column{status, verdict}, "health", "STATUS"},
		{[]Column{verdict}, "state", "VERDICT"},
		{[]Column{state.Rules()}, "Status", "STATE"},
		{[]Column{{Title: "SUMMARY", Key: "what"}}, "WHAT SHOULD HOLD", "SUMMARY"},
		{[]Column{status, state}, "STATE", "STATE"},
		{[]Column{state}, "STATUS", "STATUS"}, // a CRD's own STATE never had another title
	} {
		stored := settings.View{
			Columns: []settings.Column{{Title: c.stored}}, Sort: settings.Sort{By: c.stored},
			Thresholds: settings.Map[settings.Threshold]{{Name: c.stored}},
		}

		got := migrateLayout(c.columns, stored)
		if got.Columns[0].Title != c.want || got.Sort.By != c.want || got.Thresholds[0].Name != c.want {
			t.Errorf("%s became %+v, want %s", c.stored, got, c.want)
		}
		if stored.Columns[0].Title != c.stored {
			t.Errorf("%s: the configuration itself has changed", c.stored)
		}
	}
}

func TestARememberedSortFindsItsColumn(t *testing.T) {
	p := &Pane{decl: Spec{Columns: []Column{Column{Title: "STATUS", Key: "status"}.Rules(), NameColumn()}}}

	for stored, want := range map[string]string{"health": "status", "name": "name", "": ""} {
		if got := p.migrateSort(stored); got != want {
			t.Errorf("%q became %q, want %q", stored, got, want)
		}
	}
}
