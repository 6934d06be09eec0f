package views

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"fathom/internal/safe"
	"fathom/internal/spreadsheet"
)

// Decorations in both glyph sets: a dashboard with --ascii saves lists, too.
var (
	stateGlyph = regexp.MustCompile(`^[✓✗◔◌⊘▮▯!?+x~o#.-] `)
	shareBar   = regexp.MustCompile(`^[▏▎▍▌▋▊▉█░#.]+ +`)
	ticksAsYes = strings.NewReplacer("✓", "yes", "+", "yes")
)

// graphColumns have a picture and no value.
var graphColumns = map[string]bool{"CPU TREND": true}

// writeCSV leaves out the lead, as JSON does, so that the first record is the header.
func (p *Printed) writeCSV(w io.Writer) error {
	if p.Text != "" {
		return errors.New("-o csv requires a table, but this view is a text document")
	}

	if p.Numeric {
		return spreadsheet.WriteCSV(w, p.fieldRecords())
	}

	verdict := slices.Index(p.Keys, "verdict")
	records := make([][]string, 1+len(p.Rows))
	for column, title := range p.Titles {
		if graphColumns[title] {
			continue
		}

		isVerdict := verdict >= 0 && p.TitleKeys != nil && p.TitleKeys[column] == "verdict"
		records[0] = append(records[0], safe.String(title).String())
		for i, row := range p.Rows {
			cell := plainValue(title, row[column])
			if isVerdict { // without the remark that a table has after it
				cell = CellText(p.Values[i][verdict])
			}
			records[i+1] = append(records[i+1], safe.String(cell).String())
		}
	}

	return spreadsheet.WriteCSV(w, records)
}

func (p *Printed) fieldRecords() [][]string {
	records := [][]string{p.Keys}

	for _, values := range p.Values {
		record := make([]string, len(values))
		for i, value := range values {
			record[i] = safe.String(CellText(value)).String()
		}
		records = append(records, record)
	}

	return records
}

// plainValue removes a cell's decoration. It goes by column, because in a key or a message the same characters are data.
func plainValue(title, cell string) string {
	switch strings.ToUpper(title) {
	case "KEY", "VALUE", "TEXT":
		return cell
	case "ROLE", "STATUS", "STATE", "DATA", "WATCH":
		cell = stateGlyph.ReplaceAllString(cell, "")
	case "LAG":
		cell = strings.TrimRight(cell, "▴▾^v")
	case "SHARE":
		cell = shareBar.ReplaceAllString(cell, "")
	}

	switch cell {
	case "-":
		return ""
	case "✓", "(✓)", "+", "(+)":
		return ticksAsYes.Replace(cell)
	}
	return cell
}
