package activity

import (
	"encoding/json"
	"strings"

	"fathom/internal/diff/edits"
	"fathom/internal/diff/linediff"
	"fathom/internal/yamltext"
	"fathom/views/document"
	"fathom/watchers/etcd/codec"
)

// EditLines returns edits as text for [document.NewDiff]: each field, with the diff of its value. Masks may have a [codec.NewTag].
func EditLines(all []edits.Edit) string {
	var b strings.Builder

	for _, edit := range all {
		lines := compareValues(edit)
		for i := range lines {
			lines[i].Text = " " + lines[i].Text
		}

		b.WriteString("\n" + edit.Field() + "\n")
		for _, line := range document.DiffLines(codec.Difference{Lines: lines}, 0) {
			b.WriteString(line + "\n")
		}
	}

	return b.String()
}

func compareValues(edit edits.Edit) []linediff.Line {
	before, after := formatValue(edit.Was), formatValue(edit.Is)

	switch {
	case edit.Lost: // equal masks may hide a change, so no line counts as unchanged
		return append(linediff.Lines(before, ""), linediff.Lines("", after)...)
	case before == after: // as for 80 and "80"
		return linediff.Lines(formatJSON(edit.Was), formatJSON(edit.Is))
	default:
		return codec.DiffTagged(before, after).Lines
	}
}

func formatValue(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case map[string]any:
		if text, err := yamltext.ForDiff(value); err == nil {
			return string(text)
		}
	case string:
		if value != "" {
			return value
		}
	}

	return formatJSON(value)
}

func formatJSON(value any) string {
	var b strings.Builder

	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false) // for masks
	_ = encoder.Encode(value)    // it came from JSON

	return strings.TrimSuffix(b.String(), "\n")
}
