package table

import (
	"regexp"
	"strings"

	"fathom/internal/safe"
)

// spare are the parts of images and hosts that tell least about them, in the order in which they are left out.
var spare = []struct {
	part *regexp.Regexp
	left string
}{
	{regexp.MustCompile(`(:[^\s,@/]+)@sha256:\w+`), "$1@…"},               // the digest after a tag
	{regexp.MustCompile(`(?:sha256:)?([0-9a-f]{7})[0-9a-f]{25,}`), "$1…"}, // most of a digest or a commit
	{regexp.MustCompile(`[^\s,]*/`), "…/"},                                // the registry and the path
	{regexp.MustCompile(`(^| )([\w-]+)(?:\.[a-z][\w-]*){2,}\b`), "$1$2…"}, // the domain of a host
}

// ending shortens a zone, a node, an image, or a list of them, to w cells. It keeps what tells it from others of its kind: the tag of
// an image, the name of a host without its domain, and otherwise the end.
func ending(s string, w int) safe.Text {
	fits := func(s string) bool { return safe.String(s).Width() <= w }
	for _, x := range spare {
		if s = x.part.ReplaceAllString(s, x.left); fits(s) {
			return safe.String(s)
		}
	}
	count, first, more := listed(s)
	if shared := sharedBeginning(first, more); shared != "" {
		first, more = "…"+first[len(shared):], strings.ReplaceAll(more, " "+shared, " …")
	}
	hint := "" // that there are more
	if more != "" {
		hint = more[:1] + "…"
	}
	for end := []rune(first); len(end) > 1 && !fits(count+first+hint); {
		end = end[1:]
		first = "…" + string(end)
	}
	return safe.String(count + first + more).Truncate(w)
}

// items matches a list: how many it has, if it says so, its first element, and the others. Single letters after commas belong to an
// element, as in "eu-west-1a,b".
var items = regexp.MustCompile(`^(\d+: )?([^ ,]*(?:,\w\b)*)(.*)$`)

func listed(s string) (count, first, more string) {
	m := items.FindStringSubmatch(s)
	return m[1], m[2], m[3]
}

// sharedBeginning returns the words, up to a hyphen, with which all names begin. more has a blank before each.
func sharedBeginning(first, more string) string {
	for i := len(first) - 1; i > 0 && strings.HasPrefix(more, " "); i-- {
		if first[i-1] == '-' && strings.Count(more, " "+first[:i]) == strings.Count(more, " ") {
			return first[:i]
		}
	}
	return ""
}

// shortened is a text and the width that it was shortened to.
type shortened struct {
	text string
	w    int
}

// ending is [ending] with a memory, because most cells are the same in the next frame.
func (t *Table) ending(text safe.Text, w int) safe.Text {
	const enough = 1024
	key := shortened{text.String(), w}
	short, ok := t.endings[key]
	if !ok {
		if t.endings == nil || len(t.endings) >= enough {
			t.endings = map[shortened]safe.Text{}
		}
		short = ending(key.text, w)
		t.endings[key] = short
	}
	return short
}
