package mask

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// Exporter masks the objects and logs of one file that is handed to others. Beyond what a [Masker] does, it masks
// hashes, values that are only likely to be secret, and binary data.
//
// Pass all Secrets to [Exporter.LearnSecret] before masking anything. The methods that mask may run concurrently
// with each other, but not with those that learn, except [Exporter.Learn].
type Exporter struct {
	strict     bool
	references map[string]bool // the namespaces, names and keys of Secrets
	read       Masker

	mu        sync.Mutex
	known     valueIndex
	pending   map[string]string // values for LearnMasked, with the sources of those that are passwords
	late      valueIndex        // what that has added to known
	lateSieve valueSieve
	names     map[string]bool   // of the objects so far, except pods and events, whose names are generated
	exposures map[string]string // the first place, by source
	counts    Summary
	seen      memo
	nodes     []node // reused for each object
}

// Summary counts the fields and lines that an [Exporter] has masked, each once.
type Summary struct {
	SecretValues int
	Recognised   int // by the rules for screens, or as hashes
	Suspected    int // copies of secrets, likely secrets and binary data
	Strict       int
	LogLines     int
	Exposures    []Exposure
}

// Exposure is a password that stays readable in a name, a label or the like. Neither text contains it.
type Exposure struct{ Source, Place string }

// NewExporter returns an Exporter. A strict one also masks all ConfigMap values, literal environment values,
// arguments, and free-form strings of annotations and custom resources.
func NewExporter(strict bool) *Exporter {
	return &Exporter{
		strict:     strict,
		references: map[string]bool{},
		known:      valueIndex{least: minSecretValue},
		late:       valueIndex{least: minSecretValue},
		names:      map[string]bool{},
		pending:    map[string]string{},
		exposures:  map[string]string{},
	}
}

// Learn is [Masker.Learn]. It also remembers the passwords that only an export masks.
func (e *Exporter) Learn(object map[string]any) {
	e.read.Learn(object)

	found := NewExporter(false)
	found.Object(cloned(object).(map[string]any))
	found.LearnMasked()
	e.read.add(found.known.values, nil)
}

// LearnSecret remembers the values of a Secret. It masks long ones at once, so that the Secret is cheap to keep until
// it is passed to [Exporter.Object].
func (e *Exporter) LearnSecret(secret map[string]any) {
	namespace, name := namesOf(secret)
	e.references[namespace] = true
	e.references[name] = true
	e.references[namespace+"/"+name] = true

	data, _ := secret["data"].(map[string]any)
	for key, v := range data {
		e.references[key] = true
		encoded, _ := v.(string)
		value := decodedOrSame(encoded)
		source := describeObject(secret) + " (key " + key + ")"

		switch {
		case suspicionOf(key) == likely, isGenerated(value) && !describesSecret(key):
			e.known.add(value, source)
		case value != namespace && value != name: // a ServiceAccount token has its namespace
			e.known.add(value, "")
		}
		e.learnParts(value, source)
		e.learnRelease(value, source)

		if len(value) > maxName {
			data[key] = toBase64((&Options{}).Mark(value))
		}
	}
}

// learnParts remembers what a program may print of a value that is a file or a URL.
func (e *Exporter) learnParts(value, source string) {
	if base64Only(value) || !readable(value) {
		return
	}

	value = withoutCertificates(value)
	for _, p := range merge(append(find(value, 0), e.suspects(value)...)) {
		switch part := value[p.from:p.to]; {
		case isPassword(value[:p.from], part):
			e.learnCredential(part, source)
		case !SecretName(part): // it may be a name, which is no reason for a warning
			e.learnCredential(part, "")
		}
	}

	e.learnGenerated(value, &inEncoded)
	if strings.Contains(value, "://") { // a webhook's token is one segment of its path
		e.learnGenerated(value, &inToken)
	}
}

func (e *Exporter) learnCredential(written, source string) {
	plain, _ := unescaped(written)
	for _, form := range []string{written, plain, unpercent(plain)} {
		e.known.add(form, source)
	}

	// Docker's auth field and HTTP basic authentication have user:password in base64.
	if login := decodedOrSame(plain); login != plain && readable(login) && !strings.ContainsAny(strings.TrimSpace(login), whiteSpace) {
		_, password, _ := strings.Cut(login, ":")
		e.known.add(password, source)
	}
}

func (e *Exporter) learnGenerated(value string, alphabet *set) {
	for from, to := alphabet.run(value, 0, minToken); to > 0; from, to = alphabet.run(value, to, minToken) {
		if isGenerated(value[from:to]) {
			e.known.add(value[from:to], "")
		}
	}
}

// LearnMasked treats the values that were masked in objects so far like those of Secrets, for whatever repeats them. It
// leaves out a value that is an object's name, unless it is surely a password.
func (e *Exporter) LearnMasked() {
	for value, source := range e.pending {
		if source != "" || !e.names[value] {
			e.known.add(value, source)
			e.late.add(value, source)
		}
	}
	clear(e.pending)
}

// prepare makes what was learned searchable. The caller holds the lock.
func (e *Exporter) prepare() {
	if e.known.changed {
		e.known.build()
		e.seen = memo{}
	}
	if e.late.changed {
		e.late.build()
		e.lateSieve = newValueSieve(e.late.values)
	}
}

// Log masks the lines of a log, which have no timestamps. It returns as many lines.
func (e *Exporter) Log(lines []string) []string {
	masked := e.maskLines(lines)

	e.mu.Lock()
	defer e.mu.Unlock()

	for i := range lines {
		if masked[i] != lines[i] {
			e.counts.LogLines++
		}
	}

	return masked
}

// Text masks a message like a log.
func (e *Exporter) Text(s string) string {
	return strings.Join(e.maskLines(strings.Split(s, "\n")), "\n")
}

func (e *Exporter) maskLines(lines []string) []string {
	e.mu.Lock()
	e.prepare()
	e.mu.Unlock()

	text := strings.Join(lines, "\n") + "\n"
	spans := slices.Concat(secretsByLine(lines), find(text, maxUnpackedText), deepSearch(text, &e.known, e.suspects), e.read.findLearned(text))

	own := valueIndex{least: minSecretValue}
	for _, p := range spans {
		if isPassword(text[:p.from], text[p.from:p.to]) {
			own.add(text[p.from:p.to], "")
		}
	}
	own.build()

	spans = merge(slices.Concat(spans, deepSearch(text, &own, nil), hashesIn(text)))
	return strings.Split(replace(text, byLine(text, spans), &Options{}), "\n")[:len(lines)]
}

// byLine splits spans, so that masking them keeps the line breaks.
func byLine(text string, spans []span) (parts []span) {
	for _, p := range spans {
		at := p.from
		for part := range strings.SplitSeq(text[p.from:p.to], "\n") {
			parts = append(parts, span{at, at + len(part)})
			at += len(part) + 1
		}
	}

	return parts
}

// secretsByLine finds what a [Stream] masks, in the joined lines.
func secretsByLine(lines []string) (spans []span) {
	var stream Stream
	at := 0

	for _, s := range lines {
		for _, p := range stream.find(s) {
			spans = append(spans, span{at + p.from, at + p.to})
		}
		at += len(s) + 1
	}

	return spans
}

// Summary says what was masked. Call it last.
func (e *Exporter) Summary() Summary {
	e.LearnMasked() // the name of a source or a place may be the password
	e.prepare()
	hide := func(s string) string { return replace(s, deepSearch(s, &e.known, nil), &Options{}) }

	summary := e.counts
	for _, source := range slices.Sorted(maps.Keys(e.exposures)) {
		summary.Exposures = append(summary.Exposures, Exposure{Source: hide(source), Place: hide(e.exposures[source])})
	}

	return summary
}

func namesOf(object map[string]any) (namespace, name string) {
	metadata, _ := object["metadata"].(map[string]any)
	namespace, _ = metadata["namespace"].(string)
	name, _ = metadata["name"].(string)

	return namespace, name
}

func describeObject(object map[string]any) string {
	kind, _ := object["kind"].(string)
	if kind == "" {
		return "a configuration"
	}

	namespace, name := namesOf(object)
	return kind + " " + strings.TrimPrefix(namespace+"/"+name, "/")
}
