package mask

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// errMoved is returned for a mask in a place where there was none.
	errMoved = errors.New("a masked value is ambiguous, or was moved, copied or partly edited. Leave it unchanged, replace it entirely, or reveal it before editing")
	// errPacked is returned for changes to a value that was unpacked for display.
	errPacked = errors.New("the value is stored encoded and cannot be edited in its decoded form")
)

// Restore completes an edited tree. It takes unchanged values from full, including those that shown does not contain
// (masked values, and fields that were left out). The masks in shown and edited must be numbered; see [Number]. A mask
// in a place where there was none is an error.
func Restore(edited, shown, full any) (any, error) { return restore(edited, shown, full, "") }

func restore(edited, shown, full any, path string) (any, error) {
	if reflect.DeepEqual(edited, shown) {
		return full, nil
	}
	switch e := edited.(type) {
	case map[string]any:
		s, ok1 := shown.(map[string]any)
		f, ok2 := full.(map[string]any)
		if _, packed := full.(string); packed && ok1 {
			return nil, at(path, errPacked)
		}
		if !ok1 || !ok2 { // it is new
			s, f = nil, nil
		}
		return restoreMap(e, s, f, path)
	case []any:
		s, ok1 := shown.([]any)
		f, ok2 := full.([]any)
		if !ok1 || !ok2 || len(s) != len(f) {
			s, f = nil, nil
		}
		return restoreList(e, s, f, path)
	case string:
		s, ok1 := shown.(string)
		f, ok2 := full.(string)
		switch known := ok1 && ok2; {
		case known && e == Unnumber(s) && !strings.Contains(path, "["): // its path identifies it, unless that contains a list
			return f, nil
		case known:
			out, err := RestoreText(e, s, f)
			return out, at(path, err)
		case Marked(e):
			return nil, at(path, errMoved)
		}
	}
	return edited, nil
}

func at(path string, err error) error {
	if path = strings.TrimPrefix(path, "."); err == nil || path == "" {
		return err
	}
	return fmt.Errorf("%s: %w", path, err)
}

func restoreMap(edited, shown, full map[string]any, path string) (any, error) {
	out := make(map[string]any, len(edited))
	for k, v := range full {
		if _, ok := shown[k]; !ok { // it was left out
			out[k] = v
		}
	}
	for k, v := range edited {
		s, wasShown := shown[k]
		f, was := full[k]
		switch {
		case !wasShown:
			f = nil
		case !was: // a name that looks like a mask was numbered
			return nil, at(path+"."+k, errMoved)
		}
		v, err := restore(v, s, f, path+"."+k)
		if err != nil {
			return nil, err
		}
		out[k] = v
	}
	return out, nil
}

// restoreList finds the original of each element: an equal one, the only one that has its masks or, if the number of
// elements has not changed, the one with the same index.
func restoreList(edited, shown, full []any, path string) (any, error) {
	used := make([]bool, len(shown))
	from := make([]int, len(edited))
	match := func(i, j int) {
		if from[i] < 0 && !used[j] && reflect.DeepEqual(edited[i], shown[j]) {
			from[i], used[j] = j, true
		}
	}
	for i := range edited {
		if from[i] = -1; i < len(shown) {
			match(i, i)
		}
	}
	next := 0 // elements mostly keep their order, so the search begins after the last match
	for i := range edited {
		for j := 0; j < len(shown) && from[i] < 0; j++ {
			match(i, (next+j)%len(shown))
		}
		if from[i] >= 0 {
			next = from[i] + 1
		}
	}
	owners := maskOwners(shown, used)
	for i, e := range edited {
		if from[i] >= 0 {
			continue
		}
		if j, ok := owners[marks.FindString(fmt.Sprint(e))]; ok && j >= 0 && !used[j] && keepsSecret(e, shown[j]) {
			from[i], used[j] = j, true
		}
	}
	out := make([]any, len(edited))
	for i, e := range edited {
		if from[i] < 0 && len(edited) == len(shown) && !used[i] {
			from[i] = i
		}
		var s, f any // of a new one
		if j := from[i]; j >= 0 {
			s, f = shown[j], full[j]
		}
		var err error
		if out[i], err = restore(e, s, f, fmt.Sprintf("%s[%d]", path, i)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// keepsSecret is false for an element whose new name no longer says that its value is secret.
func keepsSecret(edited, shown any) bool {
	nameOf := func(element any) string {
		fields, _ := element.(map[string]any)
		name, _ := fields["name"].(string)
		return name
	}
	return nameOf(edited) == nameOf(shown) || secretVariable(nameOf(edited))
}

// maskOwners returns for each mask the unused element that has it, or -1 if several have.
func maskOwners(shown []any, used []bool) map[string]int {
	owners := map[string]int{}
	for j, element := range shown {
		if used[j] {
			continue
		}
		for _, mark := range marks.FindAllString(fmt.Sprint(element), -1) {
			if owner, taken := owners[mark]; taken && owner != j {
				owners[mark] = -1
			} else {
				owners[mark] = j
			}
		}
	}
	return owners
}

// Number numbers the masks in a text for editing, so that equal ones can be distinguished.
func Number(s string) string {
	taken := map[string]int{} // how often each mask occurs
	for _, m := range marks.FindAllString(s, -1) {
		taken[m]++
	}
	next := map[string]int{}
	return marks.ReplaceAllStringFunc(s, func(m string) string {
		if taken[m] < 2 || strings.Contains(m, ", no. ") {
			return m
		}
		for {
			next[m]++
			one := strings.TrimSuffix(m, ">") + ", no. " + strconv.Itoa(next[m]) + ">"
			if taken[one] == 0 { // the text may already contain it
				return one
			}
		}
	})
}

// Unnumber removes the numbers, because they do not apply to another version of the text.
func Unnumber(s string) string { return numberedMarks.ReplaceAllString(s, "$1>") }

var numberedMarks = regexp.MustCompile(`(<masked, \d+ bytes(?:, [0-9a-f]{16}|, changed)?), no\. \d+>`)

// hidden is a masked part of a text.
type hidden struct {
	mark    string
	before  string // text before it in its line
	content string
	used    bool
}

// RestoreText puts the masked parts back into an edited text. shown is full with its secrets masked and the masks
// numbered. Anything around a mask may have changed, but it must not have been copied, or moved to where its value would
// be readable. A mask without its number is accepted if the text before it in its line tells which is meant.
func RestoreText(edited, shown, full string) (string, error) {
	if edited == shown {
		return full, nil
	}
	if !Marked(edited) {
		return edited, nil
	}
	parts, ok := hiddenIn(shown, full)
	if !ok {
		return "", errMoved
	}
	type place struct{ mark, before string }
	at := map[place][]*hidden{}
	differ := map[place]bool{}
	for i := range parts {
		h := &parts[i]
		for _, m := range slices.Compact([]string{h.mark, Unnumber(h.mark)}) {
			p := place{m, Unnumber(h.before)}
			at[p] = append(at[p], h)
			differ[p] = differ[p] || h.content != at[p][0].content
		}
	}
	byMark := map[string][]*hidden{}
	for i := range parts {
		byMark[parts[i].mark] = append(byMark[parts[i].mark], &parts[i])
	}
	var b strings.Builder
	var displaced []string
	from := 0
	for _, m := range marks.FindAllStringIndex(edited, -1) {
		p := place{edited[m[0]:m[1]], Unnumber(lineBefore(edited, m[0]))}
		for len(at[p]) > 0 && at[p][0].used {
			at[p] = at[p][1:]
		}
		b.WriteString(edited[from:m[0]])
		var h *hidden
		switch only := byMark[p.mark]; {
		case len(at[p]) > 0 && !differ[p]:
			h = at[p][0]
		case len(only) == 1 && !only[0].used:
			h = only[0]
			displaced = append(displaced, h.content)
		default:
			return "", errMoved
		}
		h.used = true
		b.WriteString(h.content)
		from = m[1]
	}
	b.WriteString(edited[from:])
	if exposes(b.String(), displaced, full) {
		return "", errMoved
	}
	return b.String(), nil
}

// exposes reports whether a value is readable more often in a restored text than in the original. A copy that only its
// object shows to be secret is readable in both.
func exposes(restored string, values []string, original string) bool {
	if len(values) == 0 {
		return false
	}
	before, after := marks.ReplaceAllString(Text(original), " "), marks.ReplaceAllString(Text(restored), " ")
	return slices.ContainsFunc(values, func(value string) bool { return strings.Count(after, value) > strings.Count(before, value) })
}

// hiddenIn compares a text with its masked version. ok is false if the two do not match.
func hiddenIn(shown, full string) (parts []hidden, ok bool) {
	from, at := 0, 0
	for _, m := range marks.FindAllStringSubmatchIndex(shown, -1) {
		plain, mark := shown[from:m[0]], shown[m[0]:m[1]]
		n, err := strconv.Atoi(shown[m[2]:m[3]])
		if err != nil || !strings.HasPrefix(full[at:], plain) || n > len(full)-at-len(plain) {
			return nil, false
		}
		at += len(plain)
		for _, written := range []string{mark, Unnumber(mark)} { // in the text itself
			if strings.HasPrefix(full[at:], written) {
				n = len(written)
				break
			}
		}
		parts = append(parts, hidden{mark: mark, before: lineBefore(shown, m[0]), content: full[at : at+n]})
		from, at = m[1], at+n
	}
	return parts, full[at:] == shown[from:]
}

// lineBefore returns the text before i in its line, or the end of it.
func lineBefore(s string, i int) string {
	s = s[max(0, i-200):i]
	return s[strings.LastIndexByte(s, '\n')+1:]
}
