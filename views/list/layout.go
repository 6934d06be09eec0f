package list

import (
	"slices"
	"strings"
	"time"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"fathom/internal/config/settings"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// lay gives the list the columns that the configuration says.
func (p *Pane) lay() settings.View {
	v := migrateLayout(p.declared, p.Env.LayoutOf(p.Opened))
	p.laid, p.decl.Columns = p.Env.Layouts, layColumns(p.declared, v)
	return v
}

// layColumns returns the columns of a list in the order of the configuration. The others follow in the wide layout, so that
// nothing is out of reach.
func layColumns(declared []Column, v settings.View) []Column {
	rest := slices.Clone(declared)
	var chosen []Column
	for _, c := range v.Columns {
		own := []Column{fieldColumn(c)}
		if c.Path == "" {
			own, rest = called(rest, c.Title)
		}
		for _, o := range own {
			if o.Wide, o.beside = c.Wide, false; c.Right {
				o.Align = draw.Right
			} else if c.Left {
				o.Align = draw.Left
			}
			o.leads = false
			if o.Key != "name" {
				o.Priority = len(chosen) + 1 // what was named last is dropped first
			}
			if !c.Hide {
				chosen = append(chosen, o)
			}
		}
	}
	if len(chosen) > 0 {
		for i := range rest {
			rest[i].Wide = rest[i].Wide || !identifies(rest[i])
		}
		first := endOfIdentity(rest)
		rest = slices.Concat(rest[:first], chosen, rest[first:]) // a list always says which objects these are
	}
	for _, t := range v.Thresholds {
		for i := range rest {
			if rest[i].isCalled(t.Name) {
				rest[i] = rest[i].standingOut(t.Value)
			}
		}
	}
	return rest
}

// Missing returns the titles in a part of the configuration for which a list has no column, with their lines.
func Missing(cols []Column, v settings.View) (titles []settings.Text) {
	v = migrateLayout(cols, v)
	has := func(title string, cols []Column) bool {
		return title == "" || bare(title) == "LABELS" || slices.ContainsFunc(cols, func(c Column) bool { return c.isCalled(title) })
	}
	for _, c := range v.Columns {
		if c.Path == "" && !has(c.Title, cols) {
			titles = append(titles, settings.Text{Value: c.Title, Line: c.Line})
		}
	}
	all := layColumns(cols, settings.View{Columns: v.Columns})
	for _, t := range v.Thresholds {
		if !has(t.Name, all) {
			titles = append(titles, settings.Text{Value: t.Name, Line: t.Line})
		}
	}
	if !has(v.Sort.By, all) {
		titles = append(titles, settings.Text{Value: v.Sort.By, Line: v.Sort.Line})
	}
	return titles
}

func identifies(c Column) bool { return c.Key == "namespace" || c.Key == "name" }

// endOfIdentity returns the position after the NAMESPACE and NAME that begin a list. Columns that are only on screen do
// not count, so that adding one never reorders what print writes.
func endOfIdentity(cols []Column) (end int) {
	for i, c := range cols {
		if identifies(c) {
			end = i + 1
		} else if !c.onScreen {
			break
		}
	}

	return end
}

// bare is a title without what people write in different ways: SERVICE-ACCOUNT and "Service Account".
func bare(title string) string {
	return strings.NewReplacer(" ", "", "-", "", "_", "").Replace(strings.ToUpper(title))
}

// others are titles of k9s' columns that have another name here.
var others = map[string][]string{
	"CPU/RL": {"CPU/R", "CPU/L"}, "MEM/RL": {"MEM/R", "MEM/L"}, "%CPU": {"%CPU/A", "%CPU/R"}, "%MEM": {"%MEM/A", "%MEM/R"}, "ROLE": {"ROLES"}, "OSIMAGE": {"OS"}, "EXTERNALIP": {"EXTERNAL"},
}

// isCalled reports whether a title means the column.
func (c *Column) isCalled(title string) bool {
	is := bare(c.Title)
	return !c.Data && title != "" && (is == bare(title) || slices.Contains(others[bare(title)], is))
}

// called divides columns into those that a title means, and the rest. If it means none, the first ones are a column for all
// labels, or an empty one.
func called(cols []Column, title string) (these, rest []Column) {
	for _, c := range cols {
		if c.isCalled(title) {
			these = append(these, c)
		} else {
			rest = append(rest, c)
		}
	}
	switch {
	case len(these) > 0:
	case bare(title) == "LABELS":
		these = []Column{fieldColumn(settings.Column{Title: title})}
	default:
		these = []Column{emptyColumn(strings.ToUpper(title))}
	}
	return these, rest
}

// fieldColumn shows a field of the objects, or all labels.
func fieldColumn(c settings.Column) Column {
	text := func(r feed.Row) string { return kinds.FieldOf(r, c.Path) }
	if c.Path == "" || c.Label != "" {
		text = func(r feed.Row) string {
			m := kinds.MetaOf(r)
			switch {
			case m == nil:
				return ""
			case c.Label == "":
				return maskedLabels(m.Labels)
			}
			return mask.Line(m.Labels.Get(c.Label))
		}
	}
	width := 20
	if c.Label != "" {
		width = 14
	}
	order := TextOrder(strings.ToUpper(c.Title))
	return Column{Title: strings.ToUpper(c.Title), Key: views.LowerCamel(c.Title), Width: width, Max: 60,
		Cell: func(r feed.Row, now time.Time) (string, theme.Style) {
			s := text(r)
			if s == "" {
				return "-", theme.Dim
			}
			if t, err := time.Parse(time.RFC3339, s); err == nil {
				return figure.Age(now.Sub(t)), theme.Default
			}
			return s, theme.Default
		},
		Text: func(b []byte, r feed.Row) []byte { return append(b, text(r)...) },
		Value: func(r feed.Row) any {
			if s := text(r); s != "" {
				return s
			}
			return nil
		},
		SortKey: func(r feed.Row) feed.SortKey {
			s := text(r)
			if t, err := time.Parse(time.RFC3339, s); err == nil {
				return NewestFirst(t)
			}
			return order(s)
		},
	}
}

// maskedLabels masks each value by its form alone, as in YAML: a label such as password=db names a Secret.
func maskedLabels(labels kinds.Labels) string {
	all := strings.Split(string(labels), ",")
	for i, label := range all {
		if key, value, found := strings.Cut(label, "="); found {
			all[i] = key + "=" + mask.Line(value)
		}
	}
	return strings.Join(all, ",")
}

// emptyColumn stands for a column that the list does not have.
func emptyColumn(title string) Column {
	return Column{Title: title, Key: views.LowerCamel(title), Width: 5, Unsearched: true,
		Cell: func(feed.Row, time.Time) (string, theme.Style) { return "-", theme.Dim }}
}

// quantity returns the number or quantity that a text is.
func quantity(s string) (float64, bool) {
	if s == "" || s[0] > '9' { // as most texts
		return 0, false
	}
	q, err := apiresource.ParseQuantity(strings.TrimSuffix(s, "%"))
	return q.AsApproximateFloat64(), err == nil
}

// standingOut returns the column with the styles of warnings and errors from some values on.
func (c Column) standingOut(t settings.Threshold) Column {
	cell, value := c.Cell, c.Value
	if value == nil {
		value = func(r feed.Row) any { return "" }
	}
	unit := c.unit()
	c.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		text, style := cell(r, now)
		var reached func(l settings.Limit) bool
		above := func(n float64) { reached = func(l settings.Limit) bool { return l.Text != "" && n >= l.Amount*unit } }
		switch v := value(r).(type) {
		case int64:
			above(float64(v))
		case float64:
			above(v)
		case string:
			if at, err := time.Parse(time.RFC3339, v); err == nil {
				reached = func(l settings.Limit) bool { return l.Age > 0 && now.Sub(at).Seconds() >= l.Age }
			} else if n, ok := quantity(v); ok {
				above(n)
			}
		}
		switch {
		case reached == nil:
			return text, style
		case reached(t.Critical):
			return text, theme.Bad
		case reached(t.Warn):
			return text, theme.Warn
		}
		return text, theme.Default
	}
	return c
}
