package logs

import (
	"testing"

	"fathom/ui/text"
)

// A value that was masked when it arrived keeps its mask, which says how long it is.
func TestMaskedFieldOfALine(t *testing.T) {
	for value, want := range map[string]string{
		`"<masked, 8 bytes>"`: "<masked, 8 bytes>", `"hunter22"`: "<masked, 8 bytes>", `"a<masked, 8 bytes>"`: "<masked, 18 bytes>",
		`["<masked, 8 bytes>", "<masked, 3 bytes>"]`: `["<masked, 8 bytes>", "<masked, 3 bytes>"]`,
	} {
		rows := allOf(&text.Line{Text: `{"msg":"x","password":` + value + `}`}, logName{})
		shown := map[string]string{}
		for _, r := range rows {
			shown[r[0].Text.String()] = r[2].Text.String()
		}
		if shown["password"] != want {
			t.Errorf("%s is shown as %q, want %s", value, shown["password"], want)
		}
	}
}
