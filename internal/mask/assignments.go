package mask

import (
	"regexp"
	"strings"
)

var (
	// secretParameters are URL parameters that are secret, in addition to those for which SecretName is true.
	// Signatures, for example, give access without anything else.
	secretParameters = oneOf("sig signature x-amz-signature x-goog-signature key auth sas")
	// clients are programs that read passwords from their environment, in addition to those in programs.
	clients = oneOf("psql pg_dump pg_dumpall pg_restore pg_isready createdb exec env sudo bash sh python python3 node java restic borg")
	// companions are names that appear next to a password in connection strings, in lower case. The last two are from a
	// StorageClass for GlusterFS.
	companions = oneOf("user username userid uid login host hostname server port database dbname name sslmode ssl tls encrypt timeout charset region endpoint endpointsuffix accountname account " +
		"pooling schema options service client email url mode type count version other path scope domain tenant resturl restuser")
)

// assignment examines name=value. i is the position of the equals sign.
func (p *pairs) assignment(i int) int {
	s, at := p.s, i
	for n := 0; n < 2 && at > 0 && strings.IndexByte(":?+|", s[at-1]) >= 0 && (at < 2 || s[at-2] != '/'); n++ { // :=, ?=, ||=
		at--
	}
	k := keyBefore(s, at)
	ofURL := k.from > 0 && (s[k.from-1] == '?' || s[k.from-1] == '&')
	listed := strings.HasSuffix(s[:k.from], "- ")
	i++
	switch {
	case k.name == "", isPadding(s, i-1):
		return i
	case SecretName(k.name), k.name == "PASS", k.name == "_auth", ofURL && secretParameters[strings.ToLower(k.name)]:
	case k.name == "default" && ofTerraform(s[:k.from]), listed && i <= p.generated:
	default:
		return i
	}
	i = skip(s, i, 1, ">") // =>
	switch signs := skip(s, i, 2, "=~"); {
	case signs == i || signs == len(s):
	case k.blank && blanks[s[signs]]: // a comparison
		return signs
	case quotes[s[signs]]:
		i = signs
	}
	if k.blank {
		i = blanks.after(s, i, len(s))
	}
	if from, to := hereDocument(s, i); to > from {
		return p.add(from, to, to)
	}
	_, first := p.first(k)
	if strings.HasPrefix(s[i:], "\\\n") { // the value is on the next line
		i += 2
	}
	if quoteAt(s, i) && s[i-1] == '=' && k.from > 0 && s[i] == s[k.from-1] { // print("token=" + x)
		return i + 1
	}
	if v, next := literal(s, i); next > 0 {
		if end := more(s, next); end > next {
			v.to, next = end, end
		}
		if _, end := quoted(s, i); end == next || k.blank || !first { // otherwise, the quotes are part of the value, as in Docker's environment files
			p.add(v.from, v.to, next)
			if change, ok := strings.CutPrefix(s[next:], " -> "); ok { // in a plan of Terraform
				if v, end := quoted(s, len(s)-len(change)); end > 0 {
					return p.add(v.from, v.to, end)
				}
			}
			return max(next, v.from+1)
		}
	}
	to := i
	switch {
	case ofURL:
		to = inParameter.after(s, i, len(s))
	case first && listed && s[k.from] == '-': // an argument in a list
		to = lineEnd(s, i)
	case first && s[k.from] != '-':
		end := lineEnd(s, i)
		for strings.HasSuffix(s[i:end], `\`) && end < len(s) { // it continues, as in Java properties files
			end = lineEnd(s, nextLine(s, end))
		}
		to = several(s, i, end)
	default:
		to = more(s, word(s, i, true))
		for to > i && strings.IndexByte(")]},;.:", s[to-1]) >= 0 && !(s[i] == '$' && strings.IndexByte(")}", s[to-1]) >= 0 && strings.Count(s[i:to], s[to-1:to]) == 1) {
			to--
		}
	}
	return p.add(i, to, to)
}

// ofTerraform reports whether a text ends inside a Terraform variable whose name suggests a secret.
func ofTerraform(s string) bool {
	m := terraform.FindStringSubmatch(s[max(0, len(s)-512):])
	return m != nil && SecretName(m[1])
}

// terraform matches the beginning of a variable, up to its last line so far.
var terraform = regexp.MustCompile(`(?s).*variable "([^"]*)"(?:[^\n]|\n+[^}\n])*\n*$`)

// more returns where a value ends that seems to end at to, but may continue after a space in a way that no sentence
// would.
func more(s string, to int) int {
	for to < len(s) && blanks[s[to]] {
		w := strings.TrimRight(s[to+1:printable.after(s, to+1, 64)], ".,;:)]}\"'`\\")
		if len(w) < 4 || len(w) < 8 && strings.IndexByte(`"'<>{}[]()-+/\$|@`, w[0]) >= 0 || strings.Contains(w, "=") || changes(w) < 5 { // a word of a language, a command or a log
			break
		}
		to = word(s, to+1, false)
	}
	return to
}

// several returns where the value that begins at i ends if other assignments or another command follow it. The result
// is at most end.
func several(s string, i, end int) int {
	to := i
	if strings.HasPrefix(s[i:end], "$(") {
		to += max(0, strings.IndexByte(s[i:end], ')'))
	}
	for ; to < end; to++ {
		if c := s[to]; (blanks[c] || c == ';' || c == '&' || c == ',') && (assigns(s, to+1, end) || runs(s, to+1, end) || c == ',' && to-i > 3 && to-i < 8 && plainValues[strings.ToLower(s[i:to])]) {
			return to
		}
	}
	return end
}

// runs reports whether a program is called at i, for which the preceding assignment is meant: PGPASSWORD=x psql.
func runs(s string, i, end int) bool {
	to := inToken.after(s[:end], i, maxProgram+1)
	return to-i > 1 && to < end && blanks[s[to]] && (programs[s[i:to]] != nil || clients[s[i:to]])
}

// assigns reports whether another assignment begins at i. If the name is unusual, it may also be part of the value.
func assigns(s string, i, end int) bool {
	from := blanks.after(s[:end], i, 8)
	to := inName.after(s[:end], from, 40)
	if to >= end || s[to] != '=' || to-from < 3 {
		return false
	}
	name := s[from:to]
	return strings.ContainsAny(name[1:], "_-.") && !strings.ContainsAny(name, digits) || SecretName(name) || companions[strings.ToLower(name)]
}

// hereDocument returns the content of a here document in a shell or in Terraform: the lines between <<EOT, where i is,
// and EOT.
func hereDocument(s string, i int) (from, to int) {
	if !strings.HasPrefix(s[i:], "<<") {
		return 0, 0
	}
	name := strings.Trim(s[i:lineEnd(s, i)], "<-~ \t\"'\\")
	if name == "" || len(name) > maxName || !only(name, lower+upper+digits+"_") {
		return 0, 0
	}
	from = nextLine(s, i)
	for to = from; to < len(s) && strings.TrimSpace(s[to:lineEnd(s, to)]) != name; {
		to = nextLine(s, to)
	}
	return from, max(from, to-1)
}

// arguments iterates over the words after the name of a program, up to the end of the line, the command or the
// enclosing list.
type arguments struct {
	s    string
	at   int
	list bool // the words are elements of a list, separated by commas
	rows bool // the words are elements of a list, one per line
}

func newArguments(s string, from, to int) *arguments {
	a := &arguments{s: s, at: to}
	if from > 0 && s[from-1] == '/' {
		from = inFolder.before(s, from, 64)
	}
	before := strings.TrimRight(s[max(0, from-8):from], " \t")
	if quoteAt(s, to) && strings.HasSuffix(before, s[to:to+1]) {
		a.at++
	}
	rest := strings.TrimLeft(s[a.at:min(len(s), a.at+8)], " \t")
	switch {
	case strings.HasPrefix(rest, ","):
		a.list = a.at > to || strings.IndexByte(s[max(0, from-maxName):from], '[') >= 0
	case a.at > to:
		a.rows = strings.HasSuffix(strings.TrimRight(before, ` \"'`), "-")
		if !a.rows { // a quoted word in a text
			a.s, a.at = s[:to], to
		}
	case strings.HasSuffix(before, "-") && (strings.HasPrefix(rest, "\n") || strings.HasPrefix(rest, "\r")):
		a.rows = true
	}
	return a
}

// next returns the next word without its quotes.
func (a *arguments) next() (span, bool) {
	if !a.skip() {
		return span{}, false
	}
	s, from := a.s, a.at
	if v, next := quoted(s, from); next > 0 {
		a.at = next
		return v, true
	}
	for ; a.at < len(s); a.at++ {
		c := s[a.at]
		if c == '\n' || c == '\r' || !a.rows && (blanks[c] || strings.IndexByte(";|)`", c) >= 0) || a.list && (c == ',' || c == ']') || c == '\\' && lineGoesOn(s, a.at) > a.at {
			break
		}
		if a.rows || !quotes[c] {
			continue
		}
		if strings.IndexByte("=:", s[a.at-1]) < 0 && !(a.at-from == 2 && s[from] == '-') {
			break // the end of whatever contains the command
		}
		v, next := quoted(s, a.at)
		a.at = next
		return span{from, v.to}, true
	}
	return span{from, a.at}, true
}

// skip moves to the beginning of the next word. It returns false if there cannot be one.
func (a *arguments) skip() bool {
	s, apart := a.s, false
	for ; a.at < len(s); apart = true {
		c, next := s[a.at], lineGoesOn(s, a.at)
		switch {
		case blanks[c], c == ',' && a.list:
			next = a.at + 1
		case next > a.at && (a.list && apart || c == '\\'):
		case next > a.at && a.rows && strings.HasPrefix(s[next:], "- "):
			next += 2
		case next > a.at, !(a.rows && apart) && strings.IndexByte(";|)]}&`>", c) >= 0:
			return false
		default:
			return apart
		}
		a.at = next
	}
	return false
}

// quoteAt reports whether there is a quote at i.
func quoteAt(s string, i int) bool { return i < len(s) && quotes[s[i]] }

// said are words that follow a flag in a sentence about it, rather than being its value.
var said = oneOf("to and or is are was were be been has have had can cannot must may should will would for in into with without of on by as at if when then than that this the a an it not no only " +
	"from instead both either neither nor but so since because too also here there above below deprecated missing ignored required optional empty invalid unset set given used supported unsupported unknown " +
	"specified provided passed present absent flag flags option options argument arguments parameter value values command")

// flag examines --name value, also as two elements of a list. i is where it begins.
func (p *pairs) flag(i int) int {
	s, from := p.s, skip(p.s, i+1, 1, "-")
	to := inName.after(s, from, len(s))
	if to == len(s) || s[to] == '=' || !SecretName(s[from:to]) {
		return max(to, i+1)
	}
	args := newArguments(s, i, to)
	elements := args.list || args.rows
	w, ok := args.next()
	quoted := ok && quotes[s[w.from-1]]
	if !ok || w.from == len(s) || s[w.from] == ')' && !quoted && !elements {
		return to
	}
	if quoted && !elements {
		w, args.at = literal(s, w.from-1)
	} else if !elements {
		w.to = word(s, w.from, false)
		args.at = w.to
		if v := s[w.from:w.to]; !opaque(v) && len(v) < 12 && !strings.ContainsAny(v, digits) && (said[strings.Trim(v, ".,;:")] || !lastArgument(s, w.to)) {
			return to // "give --token to log in"
		}
	}
	if v := s[w.from:w.to]; isFlag(v) || elements && !quoted && quoteAt(s, to) && strings.ContainsAny(v, "=(.") { // in the source code of a program
		return to
	}
	return p.add(w.from, w.to, args.at)
}

// lastArgument reports whether i is at the end of the line, or the next argument is a flag.
func lastArgument(s string, i int) bool {
	for n := 0; n < 8 && i < len(s) && (blanks[s[i]] || s[i] == '\\' && i+1 < len(s) && s[i+1] == '\n'); n++ {
		i++
	}
	return i == len(s) || strings.IndexByte("-\n\r\\\"';|&)", s[i]) >= 0
}

// isFlag reports whether an argument is more likely another flag than a value that begins with a dash.
func isFlag(s string) bool {
	name, _, _ := strings.Cut(s, "=")
	plain := strings.TrimLeft(name, "-")
	if dashes := len(name) - len(plain); dashes < 2 {
		return dashes == 1 && (len(s) < 3 || len(plain) > 1 && only(plain, lower+"-."))
	}
	return only(plain, lower+digits+"-_.")
}

// flagValue returns where the value begins in an argument like --password=x, or 0 if its name does not suggest a
// secret.
func flagValue(s string) int {
	name, value, _ := strings.Cut(s, "=")
	if !strings.HasPrefix(name, "-") || !SecretName(strings.TrimLeft(name, "-")) || plainValue(value) {
		return 0
	}
	return len(name) + 1
}
