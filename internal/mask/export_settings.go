package mask

import (
	"regexp"
	"strings"
)

// suspects finds likely secrets in configuration files, command lines and logs, which the rules for screens leave.
func (e *Exporter) suspects(s string) []span {
	spans := append(userLists(s), loginCalls(s)...)
	jaas := strings.Contains(s, "LoginModule")

	for from, to := inName.run(s, 0, 3); to > 0 && to < len(s); from, to = inName.run(s, to, 3) {
		name := s[from:to]
		level := unsuspected

		switch {
		case jaas && strings.HasPrefix(name, "user_"):
			level = likely
		case strings.EqualFold(name, "key") && isKeyOwner(parentName(s, from)):
			level = likely
		case hasSecretStem(name):
			level = suspicionOf(name)
		}
		if level == unsuspected {
			continue
		}

		for _, v := range e.suspectValues(s, span{from, to}, level) {
			spans = append(spans, v)
			to = max(to, v.to)
		}
	}

	return spans
}

// secretStems has three letters of each word that raises a suspicion. It spares most words the examination.
var secretStems = func() (stems [1 << 15]bool) {
	for stem := range oneOf("pas pwd sec tok key aut red ryp sal ppe eed hma jwt bea ook eyc psk dpw tpw") {
		stems[stemAt(stem, 0)] = true
	}
	return stems
}()

// stemAt packs three letters, whatever their case.
func stemAt(s string, i int) int { return int(s[i]&31)<<10 | int(s[i+1]&31)<<5 | int(s[i+2]&31) }

func hasSecretStem(name string) bool {
	for i := range len(name) - 2 {
		if secretStems[stemAt(name, i)] {
			return true
		}
	}
	return false
}

// isKeyOwner reports whether the field "key" below this name is a secret, rather than a key in a Secret's data.
func isKeyOwner(parent string) bool {
	_, last := lastWords(parent)
	return givesAccess(parent) && last != "secret"
}

// maxSetting is how far a name's value and its parent are looked for, in bytes.
const maxSetting = 4 << 10

// parentName returns the name of the map in JSON or YAML that contains position i, or "".
func parentName(s string, i int) string {
	before := s[max(0, i-maxSetting/8):i]
	nameAtEnd := func(s string) string {
		s = strings.TrimRight(s, ":="+whiteSpace)
		return keyBefore(s, len(s)).name
	}

	if brace := strings.LastIndexAny(before, "{}"); brace >= 0 && before[brace] == '{' {
		return nameAtEnd(before[:brace])
	}

	lines := strings.Split(before, "\n")
	indent := blanks.after(lines[len(lines)-1], 0, maxName)
	for n := len(lines) - 2; n >= 0; n-- {
		if lines[n] != "" && blanks.after(lines[n], 0, maxName) < indent {
			return nameAtEnd(lines[n])
		}
	}

	return ""
}

// setting is a name in a text, and what follows it.
type setting struct {
	name      string
	lead      string // what precedes the name in its line
	quoted    bool
	separator byte // a space if there is only white space; 0 if no value can follow
	value     int  // where the value begins
}

func settingAt(s string, name span) setting {
	lead := s[max(0, name.from-maxName):name.from]
	t := setting{name: s[name.from:name.to], lead: lead[strings.LastIndexByte(lead, '\n')+1:], quoted: quoteAt(s, name.to)}

	end := quotes.after(s, name.to, 1)
	t.value = blanks.after(s, end, maxName)
	if t.value == len(s) {
		return t
	}

	c := s[t.value]
	inTuple := c == ',' && t.quoted && strings.HasSuffix(strings.TrimRight(t.lead, `b"'`), "(")
	inTag := c == '>' && strings.HasSuffix(t.lead, "<")

	switch {
	case c == '=' && t.value == end && !strings.HasPrefix(s[end:], "=>"): // after a space, the next assignment begins
		t.separator = c
		t.value++
	case c == '=', c == ':', inTuple, inTag:
		t.separator = c
		t.value = blanks.after(s, t.value+1, maxName)
		if c == '=' {
			t.value = skip(s, t.value, maxName, "> ")
		}
	case t.value > end:
		t.separator = ' '
	}

	return t
}

func (t setting) beginsLine() bool { return only(strings.TrimSuffix(t.lead, "export "), " \t-\"'") }

// routerCommands begin the lines in which FRR and its relatives have a password.
var routerCommands = oneOf("neighbor enable username isis")

// isDirective reports whether a name, a space and a word that ends the line are a setting, unlike "token expired".
func (t setting) isDirective(value string) bool {
	command, _, _ := strings.Cut(strings.TrimSpace(t.lead), " ")
	word := strings.ToLower(strings.TrimRight(value, ".!:"))
	isLanguage := said[word] || only(word, lower) && (strings.HasSuffix(word, "ed") || outcomes[word])

	return (t.beginsLine() || routerCommands[command]) && !isLanguage
}

var outcomes = oneOf("mismatch incorrect error failure found valid reset refresh rotation")

// suspectValues returns the likely secrets that follow a name.
func (e *Exporter) suspectValues(s string, name span, level suspicion) []span {
	s = s[:min(len(s), name.to+maxSetting)]
	t := settingAt(s, name)
	if t.separator == 0 || t.value == len(s) {
		return nil
	}
	if t.name == "secureJsonData" {
		return valuesOfMap(s, t)
	}

	rest := strings.TrimSpace(s[t.value:lineEnd(s, t.value)])
	if t.separator == ':' && t.beginsLine() && rest != "" && only(rest, "|>-+") && level == likely {
		block := pairs{s: s}
		block.block(nextLine(s, t.value), len(t.lead), false)
		return block.spans
	}

	v, quoted := valueAt(s, t.value)
	endsLine := only(s[v.to:lineEnd(s, v.to)], " \t\"';")
	assigned := t.separator == '=' || t.separator == ':'

	switch {
	case rest == "" && t.separator == ':' && level == likely: // a label, with the value on the next line
		from := skip(s, t.value, maxName, whiteSpace)
		v = span{from, lineEnd(s, from)}
		if word := s[v.from:v.to]; strings.ContainsAny(word, " :={[") {
			return nil
		}
	case assigned && SecretName(t.name): // the rules for screens have decided
		return nil
	case t.separator == ' ':
		isFlag := t.name[0] == '-' && s[t.value] != '-'
		if !isFlag && !(endsLine && t.isDirective(s[v.from:v.to])) {
			level-- // in a sentence
		}
	case assigned && t.beginsLine() && !quoted && !t.quoted && level == likely && v.to > v.from && t.name[0] != '-':
		v.to = several(s, v.from, lineEnd(s, v.from))
	case t.separator == ':' && !quoted:
		level = possible
	}

	value := s[v.from:v.to]
	if strings.EqualFold(t.name, "cookie") && strings.Contains(value, "=") {
		level = likely
	}
	if !e.isSuspect(level, t.name, uncommented(value)) {
		return nil
	}

	return []span{v}
}

// valueAt returns the word or the quoted text at i, also as the first element of a list. A map is an empty span.
func valueAt(s string, i int) (v span, inQuotes bool) {
	s = s[:lineEnd(s, i)]
	if v, next := quoted(s, skip(s, i, 1, "[b")); next > 0 {
		return v, true
	}
	if i == len(s) || s[i] == '{' || s[i] == '[' {
		return span{i, i}, false
	}

	word := s[i:inProse.after(s, i, len(s))]
	if !strings.HasPrefix(word, "$") {
		word = strings.TrimRight(word, ")]}")
	}
	return span{i, i + len(word)}, false
}

// valuesOfMap returns all values of a map in YAML or JSON, except references.
func valuesOfMap(s string, t setting) (spans []span) {
	p := pairs{s: s}
	if s[t.value] == '{' {
		p.flow(t.value + 1)
	} else if lineEnds(s, t.value) {
		p.block(nextLine(s, t.value), len(t.lead), true)
	}

	for _, v := range p.spans {
		spans = noted(s, spans, v)
	}
	return spans
}

var userListLine = regexp.MustCompile(`^[ \t]*"[\w.@-]+"[ \t]+"((?:[^"]|"")+)"(?: "")?\s*$`)

// userLists finds the passwords in PgBouncer's auth_file, whose lines are "user" "password".
func userLists(s string) (spans []span) {
	for at := 0; at < len(s); at = nextLine(s, at) {
		if !quoteAt(s, blanks.after(s, at, maxName)) {
			continue
		}
		if match := userListLine.FindStringSubmatchIndex(s[at:lineEnd(s, at)]); match != nil {
			spans = noted(s, spans, span{at + match[2], at + match[3]})
		}
	}
	return spans
}
