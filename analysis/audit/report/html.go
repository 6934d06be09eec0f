package report

import (
	_ "embed"
	"html/template"
	"io"
	"strings"

	"fathom/analysis/audit"
)

//go:embed report.html
var page string

type (
	htmlReport struct {
		*audit.Report
		Title, Changes string
		Sections       []htmlSection
		Statuses       []audit.Status
		Proof          []fact
	}
	htmlSection struct {
		Title  string
		Y      int // in the picture
		Checks []htmlCheck
	}
	htmlCheck struct {
		audit.Outcome
		X, Y        int // of its square in the picture
		Own, System []audit.Result
	}
)

// The picture has a square for each check.
const (
	square   = 24
	perRow   = 25
	labelled = 150 // the room for the name of a group
)

func writeHTML(w io.Writer, r *audit.Report) error {
	h, y := htmlReport{Report: r, Title: title(r), Statuses: audit.Statuses, Proof: proof(r)}, 0
	if r.Since != nil {
		h.Changes = changes(r.Since)
	}
	for _, s := range sections(r) {
		part := htmlSection{Title: s.Title, Y: y}
		for i, c := range s.Checks {
			own, system := c.Split()
			part.Checks = append(part.Checks, htmlCheck{c, labelled + i%perRow*square, y + i/perRow*square, own, system})
		}
		h.Sections, y = append(h.Sections, part), y+(len(s.Checks)+perRow-1)/perRow*square+square/2
	}
	glyphs := map[audit.Status]string{audit.Fail: "✕", audit.Unknown: "?", audit.Accepted: "~", audit.Pass: "✓", audit.NotApplicable: "–"}
	t, err := template.New("report").Funcs(template.FuncMap{
		"class":  func(s audit.Status) string { return strings.ReplaceAll(string(s), " ", "-") },
		"glyph":  func(s audit.Status) string { return glyphs[s] },
		"height": func() int { return y },
	}).Parse(page)
	if err != nil {
		return err
	}
	return t.Execute(w, h)
}
