package drafts

import (
	"os"
	"path/filepath"
	"strings"

	"fathom/internal/editable"
	"fathom/internal/mask"
	"fathom/internal/private"
)

// editPrefix is the prefix of the folders in which texts with secrets are edited.
const editPrefix = "fathom-edit-"

// Place is the folder in which a text is edited. Texts without secrets are edited where they are kept after fathom
// ends. Texts with secrets are edited in memory if possible. If fathom is killed, the next fathom deletes them.
type Place struct {
	File  string
	Write func(text string, typed bool) error // typed: the user has already typed in it
	Saved func()                              // the editor has exited normally, so its other files can be deleted
	Leave func()                              // called when the editor is closed
}

// Place returns the place for editing the text of a key. one is the value from which the text is made. kept is the
// draft to continue with, unless the text of ed is used.
func (d *Set) Place(key string, one, kept *Draft, ed *editable.Value) (Place, error) {
	secret := one.Secret || strings.Contains(key, "/secrets/") || mask.SecretKey(key) || mask.Holds(ed.Text) || kept != nil && !kept.OnDisk && mask.Holds(kept.Text)
	if d.files != nil && !secret {
		// If this fails because the disk is full or another fathom is editing the same key, the user can still edit.
		if p, err := d.lastingPlace(key, one, ed); err == nil {
			return p, nil
		}
	}
	return SecretPlace(ed)
}

func (d *Set) lastingPlace(key string, one *Draft, ed *editable.Value) (Place, error) {
	t := d.files
	file, err := t.begin(key, ed.Ext)
	if err != nil {
		return Place{}, err
	}
	masked := mask.Marked(ed.Text)
	write := func(text string, typed bool) error {
		begun := text
		if typed {
			begun = "" // keep a text that was typed before, even if nothing is added
		}
		if err := t.note(key, file, begun, one, masked); err != nil {
			return err
		}
		return private.Write(file, []byte(text))
	}
	if err := t.note(key, file, "", one, masked); err != nil {
		return Place{}, err
	}
	one.OnDisk = true
	return Place{file, write, func() { tidy(filepath.Dir(file), filepath.Base(file)) }, func() {
		if d.Of(key) == nil && !unsaved(filepath.Dir(file)) {
			t.drop(key) // nothing was typed
		}
	}}, nil
}

// SecretPlace returns a place for a text with secrets.
func SecretPlace(ed *editable.Value) (Place, error) {
	s, err := private.NewSecretScratch(editPrefix)
	if err != nil {
		return Place{}, err
	}
	file := filepath.Join(s.Dir, "value."+ed.Ext)
	return Place{file, func(text string, _ bool) error { return os.WriteFile(file, []byte(text), 0o600) }, func() {}, s.Remove}, nil
}

// MaxRemarks is the maximum number of lines of a diff above a text in the editor.
const MaxRemarks = 200

// Remark is the prefix of the lines that fathom adds above a text in the editor and removes afterwards.
const Remark = "# fathom: "

// WithoutRemarks removes up to n remarks from the beginning of a text.
func WithoutRemarks(text string, n int) string {
	for ; n > 0 && strings.HasPrefix(text, strings.TrimSpace(Remark)); n-- {
		_, text, _ = strings.Cut(text, "\n")
	}
	return text
}
