package report

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"fathom/analysis/audit"
	"fathom/internal/spreadsheet"
)

var csvHeader = []string{
	"STATUS", "SEVERITY", "ID", "GROUP", "CIS", "REQUIREMENT", "PROBLEM", "OBJECT", "FIELD", "EVIDENCE", "SOURCE",
	"REMEDIATION", "SYSTEM", "NEW", "ACCEPTED UNTIL", "ACCEPTED REASON",
}

// writeCSV writes a row for each result, the worst check first.
func writeCSV(w io.Writer, r *audit.Report) error {
	rows := [][]string{csvHeader}
	if r.Since != nil {
		rows[0] = append(slices.Clip(csvHeader), "NEW CHECK")
	}

	for _, c := range entriesOf(r) {
		for _, x := range c.Results {
			var problem, remediation, isNew string
			if x.Status == audit.Fail && !x.System {
				problem = c.Problem
				remediation = cmp.Or(x.Fix, c.Fix)
			}
			if r.Since != nil {
				isNew = strconv.FormatBool(x.New)
			}

			row := []string{
				string(x.Status), c.Severity, c.ID, c.Group, c.CIS, c.Title, problem, x.Object, x.Field, x.Why, x.Source,
				remediation, strconv.FormatBool(x.System), isNew, x.Until, x.Reason,
			}
			if r.Since != nil {
				row = append(row, strconv.FormatBool(r.Since.IsNewCheck(c.ID)))
			}

			rows = append(rows, row)
		}
	}

	return spreadsheet.WriteCSV(w, rows)
}
