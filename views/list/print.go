package list

import (
	"context"
	"io"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Cells returns the texts of the selected row, by the titles of all columns.
func (p *Pane) Cells() map[string]string {
	out, r := map[string]string{}, p.Row()
	for _, c := range p.decl.Columns {
		if r != nil && c.Cell != nil && c.Title != "" {
			out[c.Title], _ = c.Cell(r, p.now())
		}
	}
	for _, c := range p.decl.Columns {
		for _, former := range c.formerTitles() {
			if _, isTaken := out[former]; r != nil && !isTaken {
				out[former], _ = c.Cell(r, p.now())
			}
		}
	}
	return out
}

// printRows prints rows by their columns.
func printRows(cols []Column, rows []feed.Row, now time.Time, wide, namespaces bool) views.Printed {
	var out views.Printed
	shown := make([]bool, len(cols))
	for i, c := range cols {
		out.Numeric = out.Numeric || c.quantity && !c.twice && !c.textInCSV
		if !c.twice {
			out.Keys = append(out.Keys, c.Key)
		}
		if shown[i] = !c.Data && !c.onScreen && !c.isHidden() && (wide || !c.Wide) && (c.Key != "namespace" || namespaces); shown[i] {
			out.Titles = append(out.Titles, c.Title)
			out.TitleKeys = append(out.TitleKeys, c.Key)
		}
	}
	for _, r := range rows {
		var cells []string
		var values []any
		for i := range cols {
			text, _ := cols[i].Cell(r, now)
			if cols[i].Printed != nil {
				text = cols[i].Printed(r)
			}
			if shown[i] {
				cells = append(cells, text)
			}
			switch {
			case cols[i].twice:
			case cols[i].Value != nil:
				values = append(values, cols[i].Value(r))
			default:
				values = append(values, text)
			}
		}
		out.Rows, out.Values = append(out.Rows, cells), append(out.Values, values)
	}
	return out
}

func (p *Pane) save() tea.Cmd { return p.SaveRows(nil) }

// SaveRows writes the marked rows, or else all, to a file as `fathom print` does, in the format of the file's extension.
// The formats of own, which may be nil, take precedence.
func (p *Pane) SaveRows(own views.Saver) tea.Cmd {
	shown, columns, now, namespaces := p.Shown, p.decl.Columns, p.now(), watchers.Several(p.Opened.Namespace)
	if shown.Len() == 0 {
		return views.Toast("no rows to save", true)
	}

	hint := safe.Lit(".txt .csv .json .yaml .md")
	if own != nil {
		hint = own.SaveFormats()
	}

	count, saved := figure.Plural(shown.Len(), "row"), shown.All
	if marked := Marked[feed.Row](p); len(marked) > 0 {
		count, saved = figure.Plural(len(marked), "marked row"), func() []feed.Row { return marked }
	} else if !p.Expr.IsEmpty() {
		count = figure.Plural(shown.Len(), "filtered row")
	}

	return p.Env.SaveByExtension("fathom-"+p.Opened.View, ".txt", hint, func(extension string) views.FileContent {
		if own != nil {
			if report, ok := own.SaveAs(extension); ok {
				report.What += caveat(p.State())
				return report
			}
		}

		what, format := count+caveat(shown.State), views.FormatOfExtension(extension)
		if format == views.WideFormat && extension != ".txt" {
			what += " as plain text"
		}

		write := func(_ context.Context, w io.Writer) error {
			rows := printRows(columns, saved(), now, true, namespaces)
			return rows.Write(format, w)
		}
		return views.FileContent{What: what, Write: write}
	})
}

// caveat returns what the message after saving must add about rows in this state.
func caveat(state feed.State) string {
	switch {
	case state.Phase == feed.Stale && state.Partial:
		return " (incomplete and stale)"
	case state.Phase == feed.Stale:
		return " (stale)"
	case state.Partial || state.Phase != feed.Live:
		return " (incomplete)"
	}
	return ""
}
