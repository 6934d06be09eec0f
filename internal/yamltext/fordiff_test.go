package yamltext

import "testing"

func TestForDiffKeepsTheLinesOfAString(t *testing.T) {
	for value, want := range map[string]string{
		"a \nb\n":    "|\n    a \n    b\n",
		"a\r\nb\r\n": "|\n    a\r\n    b\r\n",
		"🙂\n\n \nb":  "|-\n    🙂\n\n     \n    b\n",
		"\n\ta\n\n":  "|+\n\n    \ta\n\n",
		"\n":         "\"\\n\"\n",
		"a ":         "'a '\n",
	} {
		got, err := ForDiff([]map[string]string{{"file": value, "next": "x"}})
		if want = "- file: " + want + "  next: x\n"; err != nil || string(got) != want {
			t.Errorf("%q: got %q (%v), want %q", value, got, err, want)
		}
	}
}
