package codec

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"

	"fathom/internal/diff/linediff"
	"fathom/internal/mask"
)

// Difference is the line-by-line difference of two values of a key, with secrets masked.
type Difference struct {
	Old, New       Decoded // without their Text
	Lines          []linediff.Line
	Removed, Added int  // number of lines
	Equal          bool // the values are identical bytes
	Note           string
}

// Diff compares two values of a key as [Decode] shows them. A nil value means that there is none. Secrets stay masked;
// if one has changed, the mask of the new value says "changed". Reveal is ignored.
func Diff(key string, before, after []byte, o Options) Difference {
	o.Reveal, o.tag, o.ForDiff = "", NewTag(), true
	o.Known = cmp.Or(o.Known, &mask.Masker{})
	d := Difference{Equal: bytes.Equal(before, after)}
	if len(before) > 0 {
		d.Old = Decode(key, before, o)
	}
	if len(after) > 0 {
		d.New = Decode(key, after, o)
	}
	if len(before) > 0 && len(after) > 0 && !o.Known.IsEmpty() { // it may repeat a secret of the new value
		d.Old = Decode(key, before, o)
	}
	if o.ended() {
		return d
	}
	texts := DiffTagged(d.Old.Text, d.New.Text)
	d.Lines, d.Removed, d.Added = texts.Lines, texts.Removed, texts.Added
	d.Old.Text, d.New.Text = "", ""
	if !d.Equal && d.Removed+d.Added == 0 {
		d.Note = "The raw bytes differ, but the displayed content is the same."
		switch {
		case d.New.Format == Encrypted:
			d.Note = "Both values are encrypted; the ciphertext changes on every write, even for the same object."
		case d.Old.Format != d.New.Format:
			d.Note = "The values have the same content in different formats."
		case d.New.Kind != "":
			d.Note = "Only metadata.managedFields or other hidden fields differ."
		}
	}
	return d
}

// NewTag returns a function for [mask.Options.Tag]. Its key is only for one comparison, so that tags reveal nothing.
func NewTag() func(content string) string {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never fails (crypto/rand)
	return func(content string) string {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(content))
		return hex.EncodeToString(h.Sum(nil)[:tagBytes])
	}
}

// DiffTagged compares two texts that were masked with the same [NewTag]. If a secret has changed, its new mask says "changed".
func DiffTagged(before, after string) Difference {
	d := Difference{Lines: linediff.Lines(before, after)}
	d.Removed, d.Added = linediff.Count(d.Lines)
	untag(d.Lines)
	return d
}

// tagBytes is the length of a tag. It is long enough that different contents do not get the same tag by chance.
const tagBytes = 8

var tagged = regexp.MustCompile(`(<masked, [0-9]+ bytes), ([0-9a-f]{16})>`)

// untag removes the tags from the masks, and marks those in new lines whose content has changed.
func untag(lines []linediff.Line) {
	old := map[string]bool{} // tags of removed lines
	places := map[string]bool{}
	for _, l := range lines {
		if l.Kind != linediff.Removed {
			continue
		}
		for _, m := range tagged.FindAllStringSubmatch(l.Text, -1) {
			old[m[2]] = true
		}
		places[place(l.Text)] = true
	}
	replaced := map[string]bool{} // the lines that were removed just before, with and without tags
	for i := range lines {
		l := &lines[i]
		look := tagged.ReplaceAllString(l.Text, "$1>")
		switch l.Kind {
		case linediff.Same:
			if len(replaced) > 0 {
				replaced = map[string]bool{}
			}
		case linediff.Removed:
			replaced[look], replaced[l.Text] = true, true
		}
		// Two secrets that have changed places have no new tag.
		swapped := l.Kind == linediff.Added && replaced[look] && !replaced[l.Text] && !hasNewTag(l.Text, old)
		added := l.Kind == linediff.Added && places[place(l.Text)]
		l.Text = tagged.ReplaceAllStringFunc(l.Text, func(s string) string {
			m := tagged.FindStringSubmatch(s)
			if swapped || added && !old[m[2]] {
				return m[1] + ", changed>"
			}
			return m[1] + ">"
		})
	}
}

func hasNewTag(line string, old map[string]bool) bool {
	return slices.ContainsFunc(tagged.FindAllStringSubmatch(line, -1), func(m []string) bool { return !old[m[2]] })
}

// place returns the text before the first mask of a line, which is the name of the field.
func place(line string) string {
	if i := tagged.FindStringIndex(line); i != nil {
		return line[:i[0]]
	}
	return ""
}
