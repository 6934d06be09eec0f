package activity

import (
	"testing"

	"fathom/internal/diff/edits"
)

func TestEditLinesShowTheDifference(t *testing.T) {
	for want, edit := range map[string]edits.Edit{
		"  a\n- b\n+ c\n":                            {Was: "a\nb\n", Is: "a\nc\n"},
		"- a\n+ a (no trailing newline)\n":           {Was: "a\n", Is: "a"},
		"- 80\n+ \"80\"\n":                           {Was: int64(80), Is: "80"},
		"+ \"\"\n":                                   {Is: ""},
		"- <masked, 7 bytes>\n+ <masked, 7 bytes>\n": {Was: "<masked, 7 bytes>", Is: "<masked, 7 bytes>", Lost: true},
		"- <masked, 7 bytes>\n+ <masked, 7 bytes, changed>\n": {
			Was: "<masked, 7 bytes, 0000000000000001>", Is: "<masked, 7 bytes, 0000000000000002>",
		},
	} {
		edit.Path = []string{"data", "file"}
		if got := EditLines([]edits.Edit{edit}); got != "\ndata.file\n"+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
