package main

import "testing"

func TestEditorOpensAtTheError(t *testing.T) {
	for editor, want := range map[string]string{"vi": " -c 1", "/usr/bin/vim -u NONE": " -c 1", "nano": " +1", "code --wait": "", "./my-vim": ""} {
		if got := atFirstLine(editor); got != want {
			t.Errorf("%s gets %q, want %q", editor, got, want)
		}
	}
}
