package views

import (
	"strings"
	"testing"
)

func TestMarkdownKeepsTextAsText(t *testing.T) {
	printed := Printed{
		Titles: []string{"NAME", "CHANGE"},
		Rows: [][]string{
			{"web", "replicas 3 → 4"},
			{"a|b", "<img src=x> [link](https://example.com) www.example.com *bold* `code` \\"},
		},
	}
	want := "| NAME | CHANGE |\n" +
		"| --- | --- |\n" +
		"| web | replicas 3 → 4 |\n" +
		"| a\\|b | \\<img src=x\\> \\[link\\](https\\://example.com) www\\.example.com \\*bold\\* \\`code\\` \\\\ |\n"

	var got strings.Builder
	if err := printed.Write(MarkdownFormat, &got); err != nil || got.String() != want {
		t.Errorf("got\n%s(%v), want\n%s", got.String(), err, want)
	}
}
