package audit

import (
	"context"
	"errors"
	"io"
	"strings"

	"fathom/analysis/audit"
	"fathom/analysis/audit/report"
	"fathom/internal/safe"
	"fathom/views"
	"fathom/views/list"
)

var formatByExtension = map[string]string{
	"txt": "table", "md": "markdown", "markdown": "markdown", "html": "html", "htm": "html",
	"csv": "csv", "json": "json", "sarif": "sarif",
}

// SaveFormats implements Saver. It fits beside the suggested name in 80 columns.
func (p *auditPane) SaveFormats() safe.Text {
	if p.hasMarks() {
		return safe.Lit("marked rows: .txt .csv .json .yaml .md")
	}

	return safe.Lit(".html .md .txt .csv .json .sarif .yaml")
}

func (p *auditPane) hasMarks() bool { return len(list.Marked[*row](p.Pane)) > 0 }

// SaveAs renders the whole report, whatever is filtered or folded. Marked rows are saved as in any list, because a report
// of some checks would pass for a complete audit.
func (p *auditPane) SaveAs(extension string) (_ views.FileContent, ok bool) {
	format, ok := formatByExtension[strings.TrimPrefix(extension, ".")]
	if !ok || p.hasMarks() {
		return views.FileContent{}, false
	}

	ended, version := p.ended.Load(), p.Env.Version

	return views.FileContent{What: "the whole report", Write: func(_ context.Context, w io.Writer) error {
		if ended == nil || ended.report == nil {
			return errors.New("the audit has not completed")
		}

		saved := *ended.report
		saved.Fathom = version
		saved.Requests = audit.Requests{Uncounted: true}

		return report.Write(w, &saved, format, report.Options{All: true})
	}}, true
}
