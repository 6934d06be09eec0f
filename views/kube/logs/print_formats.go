package logs

import (
	"bufio"
	"encoding/json"
	"io"
	"strings"
	"time"

	"fathom/internal/logline"
	"fathom/internal/mask"
	"fathom/views"
	"fathom/watchers/podlogs"
)

// The formats that only logs have. They are written as the lines are read.
const (
	JSONLinesFormat views.Format = "jsonl"
	RawFormat       views.Format = "raw"
	// followedTable is a table whose columns are not aligned, since its rows are not known in advance.
	followedTable views.Format = "followed"
)

// jsonRecord is a line of -o jsonl.
type jsonRecord struct {
	Time      *time.Time `json:"time"`
	Context   string     `json:"context,omitempty"`
	Namespace string     `json:"namespace"`
	Pod       string     `json:"pod"`
	Container string     `json:"container"`
	Level     string     `json:"level,omitempty"`
	Text      string     `json:"text"`
}

// recordWriter writes masked records in a format of print.
type recordWriter struct {
	out    *bufio.Writer
	masker *mask.Masker
	format views.Format
	table  *pagedTable // nil for the formats that only logs have
}

func newRecordWriter(w io.Writer, o PrintOptions, masker *mask.Masker, merged bool) (*recordWriter, error) {
	writer := &recordWriter{out: bufio.NewWriterSize(w, 64<<10), masker: masker, format: o.Format}

	switch {
	case o.Format == JSONLinesFormat, o.Format == RawFormat:
	case o.Follow && o.Format == views.JSONFormat: // as for fathom follow
		writer.format = JSONLinesFormat
	case o.Follow:
		writer.format = followedTable
	default:
		writer.table = &pagedTable{out: writer.out, format: o.Format, columns: o.Columns, merged: merged}
		_, err := writer.table.render(nil) // checks the columns before any log is read
		return writer, err
	}

	return writer, nil
}

// maskedTexts returns a text for each line of a record. It is safe for concurrent use.
func (w *recordWriter) maskedTexts(record []podlogs.Line) []string {
	texts := make([]string, len(record))
	for i, l := range record {
		texts[i] = l.Text
	}
	if len(texts) == 1 { // it was masked when it was read
		return texts
	}

	return w.masker.Log(texts)
}

// write takes the result of [recordWriter.maskedTexts], which replaces the lines' own texts.
func (w *recordWriter) write(record []podlogs.Line, texts []string) (err error) {
	if w.format == JSONLinesFormat {
		return w.writeJSON(record, texts)
	}

	for i, l := range record {
		l.Text = texts[i]

		switch line := Line(l); w.format {
		case RawFormat:
			_, err = w.out.WriteString(printable(line.String()) + "\n")
		case followedTable:
			_, err = w.out.WriteString(printable(strings.Join(cellsOf(l, line.String()), "  ")) + "\n")
		case views.TableFormat, views.WideFormat:
			l.Text = strings.ReplaceAll(line.String(), "\t", "    ")
			err = w.table.add(l)
		default:
			l.Text = line.Text
			err = w.table.add(l)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

func cellsOf(l podlogs.Line, text string) []string {
	cells := []string{l.Context, "-", l.Pod, l.Container, text}
	if !l.Time.IsZero() {
		cells[1] = l.Time.UTC().Format(time.RFC3339)
	}

	if l.Context == "" {
		return cells[1:]
	}
	return cells
}

func (w *recordWriter) writeJSON(record []podlogs.Line, texts []string) error {
	for i, l := range record {
		l.Text = texts[i]
		texts[i] = Line(l).Text
	}

	first := record[0]
	object := jsonRecord{
		Context: first.Context, Namespace: first.Namespace, Pod: first.Pod, Container: first.Container,
		Level: strings.ToLower(logline.LevelOfLines(appendPlain(nil, record)).String()), Text: strings.Join(texts, "\n"),
	}
	if !first.Time.IsZero() {
		object.Time = new(first.Time.UTC())
	}

	data, err := json.Marshal(object)
	if err == nil {
		_, err = w.out.Write(append(views.EscapeJSON(data), '\n'))
	}
	return err
}

// flush ends a table, so it may be called only once for those formats.
func (w *recordWriter) flush() error {
	if w.table != nil {
		if err := w.table.close(); err != nil {
			return err
		}
	}

	return w.out.Flush()
}
