package mask

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Related masks the secrets in objects that belong together, like [Object]. What is secret in one of them is also
// masked in the others, whatever it is called there. Helm, for example, makes Secrets out of values with any name.
func Related(objects []any, o Options) {
	k := known{o: o, whole: map[string]bool{}}
	all := cmp.Or(o.Known, &Masker{})
	walkers := make([]*walker, len(objects))
	for i := range objects {
		objects[i], walkers[i] = maskTree(objects[i], o, nil)
		all.learnFrom(objects[i], walkers[i])
		for s := range walkers[i].found {
			k.add(s)
		}
	}
	for i, w := range walkers {
		objects[i] = w.maskCopies(k.mask(objects[i], false), all)
	}
}

// known recognises the fields from which Secrets were made, also if they are too short to be searched for.
type known struct {
	o     Options
	whole map[string]bool // masked if nothing else is in a field; true for words, which can also be names
	texts []string        // longer ones, such as files; a value that occurs in one of them is masked
}

// inside finds the passwords in the URLs and the files of registries that Secrets contain.
var inside = regexp.MustCompile(`://[^:/@\s]*:([^@\s]+)@|"(?:password|auth|token|identitytoken)"\s*:\s*"([^"]+)"`)

// add adds a secret, also encoded in base64 and decoded from it, and the passwords that it contains.
func (k *known) add(s string) {
	all := []string{s}
	if b, err := base64.StdEncoding.DecodeString(strings.TrimSpace(s)); err == nil && readable(string(b)) {
		all = append(all, string(b))
	}
	for _, s := range all {
		for _, m := range inside.FindAllStringSubmatch(s, -1) {
			password := m[1] + m[2]
			k.one(password)
			if plain, err := url.PathUnescape(password); err == nil && plain != password {
				k.one(plain)
			}
		}
	}
	k.one(s)
}

func (k *known) one(s string) {
	s = strings.TrimSpace(s)
	forms := []string{s, base64.StdEncoding.EncodeToString([]byte(s))}
	if b, err := base64.StdEncoding.DecodeString(s); err == nil && readable(string(b)) {
		forms = append(forms, strings.TrimSpace(string(b)))
	}
	if plainValue(s) || Marked(s) {
		return
	}
	for _, s := range forms {
		if len(s) < 4 || plainValue(s) { // too common to be recognised
			continue
		}
		if k.whole[s] = only(s, lower+"-."); len(s) >= 8 && strings.ContainsAny(s, "\n:=") {
			k.texts = append(k.texts, s)
		}
	}
	if !strings.ContainsAny(s, "\n:=") {
		return
	}
	for _, part := range strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"',:=@{}[]", r) }) { // of a file
		if _, ok := k.whole[part]; !ok && len(part) >= 8 && strings.ContainsAny(part, digits) && !strings.ContainsAny(part, "/.") {
			k.whole[part] = only(part, lower+digits+"-")
		}
	}
}

// inText reports whether a value occurs in one of the texts. Once the caller has given up, it returns true without looking.
func (k *known) inText(value string) bool {
	if len(value) < 8 || plainValue(value) || Marked(value) {
		return false
	}
	return slices.ContainsFunc(k.texts, func(text string) bool { return k.o.Err != nil && k.o.Err() != nil || strings.Contains(text, value) })
}

// nameFields are fields that contain names, in which a word is no secret: the user of a database can be called like its
// container.
var nameFields = oneOf("apiVersion kind name namespace labels matchLabels selector nodeSelector")

// mask masks the known secrets in a value. named means that it is in one of nameFields.
func (k *known) mask(v any, named bool) any {
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			v[name] = k.mask(e, named || nameFields[name])
		}
		return v
	case []any:
		for i, e := range v {
			v[i] = k.mask(e, named)
		}
		return v
	case string:
		if word, ok := k.whole[strings.TrimSpace(v)]; ok && !(word && named) || !named && k.inText(strings.TrimSpace(v)) {
			return k.o.Mark(v)
		}
		return v
	}
	if b, err := json.Marshal(v); err == nil { // a number
		if _, ok := k.whole[string(b)]; ok {
			return k.o.Mark(string(b))
		}
	}
	return v
}
