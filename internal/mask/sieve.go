package mask

import (
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"
)

// The rules take microseconds for a line, and a busy log has 100,000 a second. Nearly all of them have nothing that any
// rule begins with. A sieve finds that out in one pass. It decides nothing: what it lets through gets all the rules.
// FuzzSieve proves that it lets through whatever they would mask.

// stemsOfRules are parts of the words that rules begin with. A space stands for anything but a letter.
var stemsOfRules = []string{
	"pass", "pw", "psk", "secr", "toke", "cred", "auth", "key", "cook", "salt", "pat ", "mnem", "kenn", "senh", "wach", "paro", "mmun", "cdct",
	"sig ", "gnat", "sas ", "kty", "ntif", "ngda", "bear", "basi", "hook", "egra", "impo", "thin", "unse", "tdin", "priv", "base",
}

// leadWords are whole words, in lower case, that rules begin with, in addition to secret names and programs.
var leadWords = oneOf("identified kty stringdata secretgenerator cookie set-cookie secret secretlist secrets private-lines key-auth")

// wordClass says what a word may lead to.
type wordClass uint8

const (
	leadsToRule      wordClass = 1 << iota
	leadsToHabit               // see habits
	leadsToScheme              // Bearer or Basic
	leadsToParameter           // of a URL, or the field auth
	leadsToProgram
)

// The signs that the sieve looks at.
const (
	hasAt = 1 << iota
	hasBackslash
	hasPercent
	hasEntity
	hasEscape
	hasNonASCII
	hasGreater
	hasStar

	hasEncoding = hasBackslash | hasPercent | hasEntity | hasEscape
)

const (
	gramLetters = 4
	letterBits  = 5
)

// letterOf numbers the letters from 1 on, whatever their case.
var letterOf = func() (t [256]uint8) {
	for i := range len(lower) {
		t[lower[i]], t[upper[i]] = uint8(i+1), uint8(i+1)
	}

	return t
}()

var signOf = func() [256]uint8 {
	t := [256]uint8{'@': hasAt, '\\': hasBackslash, '%': hasPercent, '&': hasEntity, 0x1b: hasEscape, '>': hasGreater, '*': hasStar}
	for c := 0x80; c < len(t); c++ {
		t[c] = hasNonASCII
	}

	return t
}()

// stemGrams has, for each three letters, a bit for each fourth with which they end a stem.
var stemGrams = func() *[1 << (3 * letterBits)]uint32 {
	grams := new([1 << (3 * letterBits)]uint32)

	stems := slices.Clone(stemsOfRules)
	for name, p := range programs {
		if p.named == 0 {
			stems = append(stems, " "+name[:inLetters.after(name, 0, len(name))]+" ")
		}
	}

	for _, stem := range stems {
		if len(stem) > gramLetters { // the start of a word is more telling than its end
			stem = strings.TrimLeft(stem, " ")
			stem = stem[:min(len(stem), gramLetters)]
		}

		var gram uint32
		for i := range len(stem) {
			gram = gram<<letterBits | uint32(letterOf[stem[i]])
		}
		for ; gram < 1<<(gramLetters*letterBits); gram += 1 << (letterBits * len(stem)) { // whatever precedes a short one
			grams[gram>>letterBits] |= 1 << (gram & 31)
		}
	}

	return grams
}()

var inLetters = set{}.with(lower + upper)

// maxSieveWords is how many words a sieve remembers. Loggers use few.
const maxSieveWords = 4000

// sieve tells texts in which no rule finds anything. The zero sieve is ready to use, and is not safe for concurrent use.
type sieve struct{ words map[string]wordClass }

// MayHold is a fast test that is true for every text in which [Text] masks something, and for some others.
func MayHold(s string) bool {
	suspect, _ := new(sieve).examine(s, 0)
	return suspect
}

// examine also returns the signs in a text. depth is how often it was decoded.
func (v *sieve) examine(s string, depth int) (suspect bool, signs uint8) {
	var gram uint32
	var leads wordClass

	for i := 0; i <= len(s); {
		var found uint8
		i, gram, found = nextStem(s, i, gram)
		signs |= found
		if i > len(s) {
			break
		}

		class, end := v.classAt(s, max(0, i-1))
		leads |= class
		if i++; end > i { // a word has no signs
			i, gram = end, 0
		}
	}

	hasLead := leads&(leadsToRule|leadsToParameter|leadsToProgram) != 0

	suspect = hasLead || mayBePgpass(s, signs) || hasHabit(s, leads, signs) || hasCredential(s, leads, signs) ||
		len(tokens(s, nil)) > 0 || len(passwordHashes(s, nil)) > 0 || hasBase64(s, minEncodedKey) || v.examineDecoded(s, signs, depth)

	return suspect, signs
}

// nextStem returns the position of the byte that ends the next stem, which is len(s) for the end of the text, and beyond
// that if there is none. gram has the letters before i. It also returns the signs on the way.
func nextStem(s string, i int, gram uint32) (at int, last uint32, signs uint8) {
	grams := stemGrams

	for ; i < len(s); i++ {
		signs |= signOf[s[i]]
		gram = gram<<letterBits | uint32(letterOf[s[i]])

		if grams[gram>>letterBits&(1<<(3*letterBits)-1)]>>(gram&31)&1 != 0 {
			return i, gram, signs
		}
	}

	if grams[gram&(1<<(3*letterBits)-1)]&1 != 0 {
		return i, 0, signs
	}
	return i + 1, 0, signs
}

// pgpassColons is how many of them host:port:database:user:password has.
const pgpassColons = 4

func mayBePgpass(s string, signs uint8) bool {
	if strings.Count(s, ":") < pgpassColons {
		return false
	}

	hasWildcard := signs&hasStar != 0 && strings.Contains(s, ":*:")
	return hasWildcard || strings.Contains(s, "432:")
}

func hasHabit(s string, leads wordClass, signs uint8) bool {
	if leads&leadsToHabit == 0 && signs&hasGreater == 0 {
		return false
	}

	return len(habitual(s, nil)) > 0 || strings.Contains(s, ";base64,")
}

func hasCredential(s string, leads wordClass, signs uint8) bool {
	hasLogin := signs&hasAt != 0 && mayBeLogin(s)
	isWorthSearching := hasLogin || leads&leadsToScheme != 0

	return isWorthSearching && len(credentials(s, nil)) > 0
}

// mayBeLogin tells user:password@host from a mail address.
func mayBeLogin(s string) bool {
	return strings.IndexByte(s, '(') >= 0 || strings.Contains(s, "//")
}

// hasBase64 reports whether a text has a run of some length that may be data.
func hasBase64(s string, least int) bool {
	for from, to := inEncoded.run(s, 0, least); to > 0; from, to = inEncoded.run(s, to, least) {
		if strings.ContainsAny(s[from:to], upper) {
			return true
		}
	}

	return false
}

func (v *sieve) examineDecoded(s string, signs uint8, depth int) bool {
	if signs&(hasEncoding|hasNonASCII) == 0 {
		return false
	}

	plain := s
	if signs&hasEscape != 0 {
		plain, _ = undisguised(plain)
	}
	if signs&hasBackslash != 0 && escapesMoreThanQuotes(plain) {
		plain, _ = unquoted(plain)
	}
	mayHaveEntity := signs&hasEntity != 0 && strings.IndexByte(s, ';') >= 0
	if mayHaveEntity || signs&hasNonASCII != 0 {
		plain, _ = decoded(plain)
	}
	if signs&hasPercent != 0 {
		plain = unpercent(plain)
	}

	if len(plain) == len(s) {
		return false
	}
	if depth == maxLevels {
		return true
	}

	suspect, _ := v.examine(plain, depth+1)
	return suspect
}

func escapesMoreThanQuotes(s string) bool {
	for i := past(s, `\`, 0); i > 0 && i < len(s); i = past(s, `\`, i) {
		if s[i] != '"' && s[i] != '\\' {
			return true
		}
	}

	return false
}

// classAt returns what the word around i leads to where it stands, and its end.
func (v *sieve) classAt(s string, i int) (class wordClass, to int) {
	from, to := inName.before(s, i, i), inName.after(s, i, len(s))
	word := s[from:to]

	class, known := v.words[word]
	if !known {
		if v.words == nil || len(v.words) == maxSieveWords {
			v.words = map[string]wordClass{}
		}
		class = classOf(word)
		if len(word) <= maxName {
			v.words[strings.Clone(word)] = class
		}
	}
	if class == 0 || to == len(s) {
		return class &^ (leadsToParameter | leadsToProgram), to
	}

	isParameter := from > 0 && strings.IndexByte("?&", s[from-1]) >= 0
	isAuthField := strings.HasSuffix(word, "auth") && strings.ContainsAny(s[to:min(len(s), to+4)], ":=")
	if !isParameter && !isAuthField {
		class &^= leadsToParameter
	}
	if strings.IndexByte(" \t\r\n\"'\\,", s[to]) < 0 {
		class &^= leadsToProgram
	}
	followsAPI := strings.HasSuffix(s[:from], "api ") || strings.HasSuffix(s[:from], "API ")
	if followsAPI && strings.HasSuffix(word, "key") {
		class |= leadsToRule
	}

	return class, to
}

func classOf(word string) (class wordClass) {
	if len(word) > maxName { // rules look at its end, or at its parts
		return leadsToRule
	}

	for _, part := range append(strings.Split(word, "."), word) {
		small := strings.ToLower(strings.TrimLeft(part, "-"))
		if secretVariable(part) || SecretName(strings.TrimLeft(part, "-")) || holdsSecrets(part) || leadWords[small] {
			class |= leadsToRule
		}
		if secretParameters[small] || small == "_auth" {
			class |= leadsToParameter
		}
		if p := programs[strings.TrimLeft(part, "-")]; p != nil && p.named == 0 { // the others need a secret name too
			class |= leadsToProgram
		}
	}

	small := strings.ToLower(word)
	contains := func(stems ...string) bool {
		return slices.ContainsFunc(stems, func(stem string) bool { return strings.Contains(small, stem) })
	}
	if contains("hook", "telegram", "import", "thin", "unseal", "stdin", "base64") {
		class |= leadsToHabit
	}
	if strings.HasSuffix(word, "PRIVATE") { // KEY, in PEM
		class |= leadsToRule
	}
	if contains("bearer", "basic") {
		class |= leadsToScheme
	}

	return class
}

// minNeedle is the length of the shortest part of a value that is worth looking for, in bytes.
const minNeedle = 6

// valueSieve tells texts that repeat no known value. It looks for a part of each that no escaping changes, as it is and
// in base64. It is immutable.
type valueSieve struct {
	needles valueIndex
	grams   *[1 << 10]uint64 // the hashes of each needle's first, second and third four bytes
	// fragile is set if a value has no such part, so that any escape may hide it.
	fragile bool
}

func newValueSieve(values []knownValue) valueSieve {
	v := valueSieve{needles: valueIndex{least: minNeedle}, grams: new([1 << 10]uint64)}

	for _, value := range values {
		needle := longestRun(value.prefix)
		if len(needle) < minNeedle {
			needle, v.fragile = value.prefix, true
		}
		v.needles.addForm(needle[:min(len(needle), minToken)], "")

		for _, once := range inBase64Forms(value.prefix[:min(len(value.prefix), minToken)]) {
			v.needles.addForm(once, "")
			for _, twice := range inBase64Forms(once) {
				v.needles.addForm(twice, "")
			}
		}
	}

	v.needles.build()
	for _, needle := range v.needles.values {
		for i := range needleStride {
			slot := gramSlot(needle.prefix[i:])
			v.grams[slot/64] |= 1 << (slot % 64)
		}
	}

	return v
}

// needleStride is the distance at which four bytes still fall into every needle.
const needleStride = minNeedle - 3

func gramSlot(s string) uint32 {
	const goldenRatio = 0x9e3779b1
	return binary.LittleEndian.Uint32([]byte(s[:4])) * goldenRatio >> 16
}

func longestRun(s string) (longest string) {
	for from, to := alphanumeric.run(s, 0, 1); to > 0; from, to = alphanumeric.run(s, to, 1) {
		if to-from > len(longest) {
			longest = s[from:to]
		}
	}

	return longest
}

// inBase64Forms returns how a text appears inside longer data, without the characters that depend on its neighbours.
func inBase64Forms(s string) (forms []string) {
	for before := range 3 {
		data := append(make([]byte, before), s...)
		first, last := (before*8+5)/6, len(data)*8/6

		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			forms = append(forms, encoding.EncodeToString(data)[first:last])
		}
	}

	return slices.Compact(forms)
}

// mayRepeat takes the signs that [sieve.examine] has found in a text.
func (v *valueSieve) mayRepeat(s string, signs uint8) bool {
	if len(v.needles.values) == 0 {
		return false
	}

	for i := 0; i+4 <= len(s); i += needleStride {
		if slot := gramSlot(s[i:]); v.grams[slot/64]&(1<<(slot%64)) == 0 {
			continue
		}
		for from := max(0, i-needleStride+1); from <= i; from++ {
			if _, found := v.needles.longestAt(s[from:]); found {
				return true
			}
		}
	}

	isCut := strings.Contains(s, "...") || signs&hasNonASCII != 0 && strings.Contains(s, "…")
	hasEscapedLetters := signs&hasBackslash != 0 && (strings.Contains(s, `\u00`) || strings.Contains(s, `\x`))
	mayHideFragile := v.fragile && (signs&hasEncoding != 0 || hasBase64(s, minToken))
	if isCut || hasEscapedLetters || mayHideFragile || strings.Contains(s, "H4sI") {
		return true
	}
	if signs&hasEscape != 0 {
		plain, _ := undisguised(s)
		return v.mayRepeat(plain, signs&^hasEscape)
	}

	return false
}
