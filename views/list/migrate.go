package list

import (
	"slices"
	"strings"

	"fathom/internal/config/settings"
)

// migrations have the titles that a configuration or a remembered sort of 0.6.0 may hold, with the columns that they meant.
var migrations = map[string][]string{
	"STATE": {"VERDICT"}, "HEALTH": {"STATUS"}, "STATUS": {"STATE", "CAUSE"},
	"AGE": {"TIME"}, "TIME": {"DELETED"}, "BY": {"MANAGER"}, "KNOWNFROM": {"SOURCE"}, "WHATSHOULDHOLD": {"SUMMARY"},
}

// migratedColumn returns the column that a stored name means, if the list no longer has one of that name.
func migratedColumn(cols []Column, stored string) (Column, bool) {
	if slices.ContainsFunc(cols, func(c Column) bool { return c.isCalled(stored) }) {
		return Column{}, false
	}

	for _, c := range cols {
		isOtherStatus := bare(stored) == "STATUS" && !c.rules          // such as a CRD's STATE, or the CAUSE beside a verdict
		isOtherState := bare(stored) == "STATE" && (c.rules || c.Wide) // only the host's verdict had that title
		if slices.Contains(migrations[bare(stored)], c.Title) && !isOtherStatus && !isOtherState {
			return c, true
		}
	}

	return Column{}, false
}

// migrateLayout returns a list's configuration with the titles that its columns have now.
func migrateLayout(cols []Column, v settings.View) settings.View {
	migrate := func(title *string) {
		isOwnColumn := slices.ContainsFunc(v.Columns, func(c settings.Column) bool { return c.Path != "" && strings.EqualFold(c.Title, *title) })
		if c, ok := migratedColumn(cols, *title); ok && !isOwnColumn {
			*title = c.Title
		}
	}

	v.Columns, v.Thresholds = slices.Clone(v.Columns), slices.Clone(v.Thresholds)
	for i := range v.Columns {
		migrate(&v.Columns[i].Title)
	}
	for i := range v.Thresholds {
		migrate(&v.Thresholds[i].Name)
	}
	migrate(&v.Sort.By)

	return v
}

// migrateSort returns the key that the column of a remembered sort has now.
func (p *Pane) migrateSort(key string) string {
	if c, ok := migratedColumn(p.decl.Columns, key); ok && p.column(key) == nil {
		return c.Key
	}

	return key
}
