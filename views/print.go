package views

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"
	"sigs.k8s.io/yaml"

	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/internal/yamltext"
	"fathom/ui/pane"
)

// Printed is the content of a pane as data, for pipes, scripts and screen readers.
type Printed struct {
	Titles []string // of the columns of the table
	Rows   [][]string
	// TitleKeys has the key of each title's column, which filters and sorting accept too. It may be nil.
	TitleKeys []string
	Keys      []string // lowerCamelCase names of the JSON fields, which must not change
	Values    [][]any  // one per row and key
	Text      string   // a document such as YAML, instead of all of the above
	Lead      string   // the answer to a question, on a line above the table

	Numeric bool // CSV has the fields of JSON, so that each column is in one unit

	Incomplete error // why the rows are only a part of the answer; [Print] writes them, and then fails with it
}

// Printer is a pane that can be printed.
type Printer interface {
	// Print returns the current content. ready is false until the source has answered. An error is final.
	Print(wide bool) (p Printed, ready bool, err error)
}

// Format is an output format of Print.
type Format string

// Formats.
const (
	TableFormat    Format = "table"
	WideFormat     Format = "wide"
	JSONFormat     Format = "json"
	YAMLFormat     Format = "yaml"
	CSVFormat      Format = "csv"
	MarkdownFormat Format = "markdown"
)

// Print opens a view, waits until its source has answered or ctx ends, and writes its content. If columns are given, it writes only
// these. After a server error or a timeout, it writes what it has, and returns an error.
func Print(ctx context.Context, p pane.Pane, f Format, w io.Writer, columns ...string) error {
	pr, ok := p.(Printer)
	if !ok {
		return fmt.Errorf("view %s is only available in the dashboard", p.Ref().View)
	}
	p.Open()
	defer p.Close()
	switch s := p.(type) {
	case allReader:
		settle(s.ReadAll())
	case pane.Starter:
		settle(s.Start())
	}
	wide := f == WideFormat || f == CSVFormat || len(columns) > 0
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		p.Sync()
		out, ready, err := pr.Print(wide)
		reportProgress(ctx, p, ready || err != nil)
		if err != nil {
			return fmt.Errorf("printing %s: %w", p.Ref().View, err)
		}
		if ready {
			if err := out.Select(columns); err != nil {
				return fmt.Errorf("printing %s: %w", p.Ref().View, err)
			}
			return cmp.Or(out.Write(f, w), failureOf(p), out.Incomplete)
		}
		select {
		case <-ctx.Done():
			reportProgress(ctx, p, true)
			if l, ok := p.(interface{ Printed(wide bool) Printed }); ok {
				out = l.Printed(wide)
			}
			if p.State().Refining && len(out.Rows) > 0 && errors.Is(ctx.Err(), context.DeadlineExceeded) { // see [Warnings]
				return incomplete(out, f, w, columns, failureOf(p))
			}
			return incomplete(out, f, w, columns, timeoutOf(p))
		case <-tick.C:
		}
	}
}

// incomplete writes what has been found so far, and returns why that is not all.
func incomplete(out Printed, f Format, w io.Writer, columns []string, why error) error {
	if len(out.Rows) == 0 {
		return why
	}
	if err := out.Select(columns); err != nil {
		return err
	}
	return cmp.Or(out.Write(f, w), why)
}

// Select keeps the given columns, if any, in their order. The exact name of a JSON field selects the value in JSON. A title, or a
// column's key in another case, selects the value in the table.
func (p *Printed) Select(names []string) error {
	if len(names) == 0 {
		return nil
	}
	if p.Text != "" {
		return errors.New("this view is a text document and has no columns")
	}
	type column struct{ key, title int } // -1 if there is none
	cols := make([]column, len(names))
	keys, titles := make([]string, len(names)), make([]string, len(names))
	titleKeys := make([]string, len(names))
	for i, name := range names {
		same := func(s string) bool { return strings.EqualFold(s, name) }
		c := column{slices.IndexFunc(p.Keys, same), slices.IndexFunc(p.Titles, same)}
		titles[i] = name
		switch {
		case slices.Contains(p.Keys, name):
			c = column{slices.Index(p.Keys, name), -1}
		case c.title >= 0:
			titles[i] = p.Titles[c.title]
		case slices.ContainsFunc(p.TitleKeys, same):
			c.title = slices.IndexFunc(p.TitleKeys, same)
			titles[i] = strings.ToUpper(name)
		case c.key >= 0 && name != strings.ToUpper(name):
			titles[i] = p.Keys[c.key]
		}
		switch {
		case c.key < 0 && c.title < 0:
			return fmt.Errorf("no column %s. Columns: %s. In JSON: %s", name, strings.Join(p.Titles, ", "), strings.Join(p.Keys, ", "))
		case c.key < 0:
			keys[i] = LowerCamel(titles[i])
		default:
			keys[i] = p.Keys[c.key]
		}
		if c.title >= 0 && p.TitleKeys != nil {
			titleKeys[i] = p.TitleKeys[c.title]
		}
		cols[i] = c
	}
	for i, row := range p.Values {
		values, cells := make([]any, len(cols)), make([]string, len(cols))
		for j, c := range cols {
			if c.key >= 0 {
				values[j] = row[c.key]
			} else {
				values[j] = p.Rows[i][c.title]
			}
			switch {
			case c.title >= 0:
				cells[j] = p.Rows[i][c.title]
			case values[j] == nil:
				cells[j] = "-"
			default:
				cells[j] = CellText(values[j])
			}
		}
		p.Values[i], p.Rows[i] = values, cells
	}
	p.Keys, p.Titles = keys, titles
	p.TitleKeys = titleKeys
	return nil
}

// allReader is a pane that reads one page at a time for the screen. For print, it reads everything.
type allReader interface{ ReadAll() tea.Cmd }

// settle runs the commands of a pane one after the other.
func settle(cmd tea.Cmd) {
	for cmd != nil {
		m, ok := cmd().(pane.PaneMsg)
		if !ok {
			return
		}
		u, ok := m.To.(pane.Updater)
		if !ok {
			return
		}
		cmd = u.Update(m.Msg)
	}
}

// Write writes the content in the format f.
func (p *Printed) Write(f Format, w io.Writer) error {
	switch f {
	case CSVFormat:
		return p.writeCSV(w)
	case MarkdownFormat:
		return p.writeMarkdown(w)
	case JSONFormat, YAMLFormat:
		data, err := p.JSON()
		if err != nil {
			return err
		}
		if f == YAMLFormat {
			quote := func(s string) bool {
				return strings.ContainsFunc(s, func(r rune) bool { return r < 0x20 && r != '\n' || obeyed(r) })
			}
			if data, err = yamltext.FromJSONQuoted(data, quote); err != nil {
				return err
			}
			data = escape(data, `\U%08x`) // YAML does not escape bidi controls
		}
		_, err = w.Write(data)
		return err
	}
	if p.Text != "" {
		return WriteLines(w, p.Text)
	}
	if p.Lead != "" {
		fmt.Fprintf(w, "%s\n\n", safe.String(p.Lead).String())
	}
	tw := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	line := func(row []string) { // titles are untrusted too: those of a CRD come from its author
		cells := make([]string, len(row))
		for i, c := range row {
			cells[i] = safe.String(c).String()
		}
		fmt.Fprintln(tw, strings.Join(cells, "\t"))
	}
	line(p.Titles)
	for _, row := range p.Rows {
		line(row)
	}
	return tw.Flush()
}

// WriteLines writes untrusted text line by line.
func WriteLines(w io.Writer, text string) error {
	for line := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n") {
		if _, err := fmt.Fprintln(w, safe.String(line).String()); err != nil {
			return err
		}
	}
	return nil
}

// JSON returns an array of objects, with the fields in the order of the columns. encoding/json escapes C0 controls and U+2028/9, but not
// DEL, C1 and bidi controls. These are escaped here, because a terminal would interpret them.
func (p *Printed) JSON() ([]byte, error) {
	if p.Text != "" {
		data, err := yaml.YAMLToJSON([]byte(p.Text))
		if err != nil {
			return nil, errors.New("this view is plain text, with no JSON or YAML form: omit -o, or use fathom print yaml KIND/NAME for the object")
		}
		return EscapeJSON(data), nil
	}
	var b bytes.Buffer
	b.WriteString("[")
	for i, row := range p.Values {
		if i > 0 {
			b.WriteString(",")
		}
		b.WriteString("\n  {")
		for j, v := range row {
			if j > 0 {
				b.WriteString(",")
			}
			s, isString := v.(string)
			if isString { // as safe.String does for tables
				v = mask.Line(s)
			}
			val, err := json.Marshal(v)
			if err != nil {
				return nil, fmt.Errorf("cannot encode field %s: %w", p.Keys[j], err)
			}
			if !isString {
				val = maskStrings(val)
			}
			key, err := json.Marshal(p.Keys[j])
			if err != nil {
				return nil, fmt.Errorf("cannot encode field name %s: %w", p.Keys[j], err)
			}
			fmt.Fprintf(&b, "\n    %s: %s", key, val)
		}
		b.WriteString("\n  }")
	}
	if len(p.Values) > 0 {
		b.WriteString("\n")
	}
	b.WriteString("]\n")
	return EscapeJSON(b.Bytes()), nil
}

// jsonString matches a string in JSON.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// maskStrings masks each string in a JSON list or map.
func maskStrings(value []byte) []byte {
	return jsonString.ReplaceAllFunc(value, func(quoted []byte) []byte {
		var text string
		_ = json.Unmarshal(quoted, &text) // encoding/json has written it

		if masked := mask.Line(text); masked != text {
			quoted, _ = json.Marshal(masked)
		}
		return quoted
	})
}

// EscapeJSON escapes characters that a terminal would interpret as \u. They can only occur in strings.
func EscapeJSON(data []byte) []byte { return escape(data, `\u%04x\u%04x`) }

// obeyed reports whether a terminal would interpret a character other than a C0 control, or combine it with the previous one.
func obeyed(r rune) bool { return r >= 0x7f && safe.String(string(r)).String() != string(r) }

// escape escapes characters that a terminal would interpret. wide is the format for those beyond U+FFFF: one number, or two surrogates.
func escape(data []byte, wide string) []byte {
	if bytes.IndexFunc(data, func(r rune) bool { return r >= 0x7f }) < 0 {
		return data
	}
	var b bytes.Buffer
	for _, r := range string(data) {
		switch {
		case !obeyed(r):
			b.WriteRune(r)
		case r > 0xffff && strings.Count(wide, "%") == 1:
			fmt.Fprintf(&b, wide, r)
		case r > 0xffff:
			r -= 0x10000
			fmt.Fprintf(&b, wide, 0xd800+(r>>10), 0xdc00+(r&0x3ff))
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.Bytes()
}

// CellText returns a JSON value as text for a cell.
func CellText(v any) string {
	if v == nil {
		return ""
	}
	if f, ok := v.(float64); ok && f == float64(int64(f)) {
		return fmt.Sprint(int64(f))
	}
	return fmt.Sprint(v)
}

// LowerCamel converts the title of a column to a JSON name: "Desired Replicas" becomes desiredReplicas.
func LowerCamel(s string) string {
	words := strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || r == '-' || r == '_' || r == '/' || r == '.' })
	for i, w := range words {
		if i == 0 {
			words[i] = strings.ToLower(w)
			continue
		}
		_, n := utf8.DecodeRuneInString(w)
		words[i] = strings.ToUpper(w[:n]) + strings.ToLower(w[n:])
	}
	return strings.Join(words, "")
}
