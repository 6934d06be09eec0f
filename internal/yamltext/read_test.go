package yamltext

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestStringsReadBackWithKubectlsReader(t *testing.T) {
	for _, s := range []string{"no", "on", "y", "N", "0755", "0o17", "0x1f", "1e3", "1_000", "12:30", "~", "null", "<<", "=", ".inf", "2026-01-01", "", " ", "*a", "&a",
		"---", "a\n---\nb\n", "a\r\nb\r\n", "a\n\n", "\ta\nb", "{{ a }}", "\ufeffa", "a\u0085b", "😀"} {
		want := map[string]any{s: s, "list": []any{s}}
		text, err := Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got map[string]any
		for doc, err := range Documents(text) {
			if err != nil || json.Unmarshal(doc.JSON, &got) != nil {
				t.Errorf("%q: %v", s, err)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%q reads back as %q from\n%s", s, got, text)
		}
	}
}

func TestValuesInTextsDoNotCount(t *testing.T) {
	csv := strings.Repeat("1,", 1000)
	if n := Values([]byte("a: |\n  " + csv + "\nb: '" + csv + "' # " + csv + "\nc: [1, 2]\n")); n != 8 {
		t.Errorf("%d values, want 8", n)
	}
}
