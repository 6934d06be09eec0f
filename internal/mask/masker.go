package mask

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Masker masks what fathom writes for others to read. It finds what [Text] finds, and the secret values of the objects that
// it has learned, wherever a log or a message repeats them.
//
// The zero Masker has learned nothing. It is safe for concurrent use.
type Masker struct {
	mu     sync.Mutex
	values []knownValue
	names  map[string]bool // what the objects show anyway
	index  *valueIndex     // immutable; nil until it is needed
}

// Learn remembers what [Object] masks in an object. It does not change the object.
//
// It leaves out a value that is also a name. With the password "postgres", masks would replace the names of the database
// and its host, which hides the cause of a fault and tells the password.
func (m *Masker) Learn(object map[string]any) {
	masked, result := Object(cloned(object), Options{Typed: true})
	found := NewExporter(false)

	for _, secrets := range []map[string]bool{result.found, result.inCopies} {
		for value := range secrets {
			if !plainValue(value) && !Redacted(value) {
				found.learnCredential(value, "")
				found.learnParts(value, "")
			}
		}
	}

	namespace, name := namesOf(object)
	names := appendWords([]string{namespace, name}, masked)
	if data, ok := object["data"].(map[string]any); ok {
		names = slices.AppendSeq(names, maps.Keys(data))
	}

	m.add(found.known.values, names)
}

func (m *Masker) add(values []knownValue, names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.names == nil {
		m.names = map[string]bool{}
	}
	for _, name := range names {
		m.names[name] = true
	}

	m.values, m.index = append(m.values, values...), nil
}

func (m *Masker) isName(s string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.names[s]
}

// appendWords appends the strings of a tree that are one word in lower case.
func appendWords(words []string, tree any) []string {
	switch v := tree.(type) {
	case map[string]any:
		for _, field := range v {
			words = appendWords(words, field)
		}
	case []any:
		for _, element := range v {
			words = appendWords(words, element)
		}
	case string:
		if len(v) >= minSecretValue && inSmall.after(v, 0, maxName) == len(v) {
			words = append(words, v)
		}
	}

	return words
}

func cloned(tree any) any {
	switch v := tree.(type) {
	case map[string]any:
		fields := make(map[string]any, len(v))
		for name, field := range v {
			fields[name] = cloned(field)
		}
		return fields
	case []any:
		elements := make([]any, len(v))
		for i, element := range v {
			elements[i] = cloned(element)
		}
		return elements
	default:
		return v
	}
}

// findLearned returns where a text repeats a learned value, or ends in the middle of one.
func (m *Masker) findLearned(s string) []span {
	m.mu.Lock()
	if m.index == nil {
		m.values = slices.DeleteFunc(m.values, func(v knownValue) bool { return m.names[v.prefix] })
		m.index = &valueIndex{least: minSecretValue, values: m.values, findsCut: true}
		m.index.reflows = slices.ContainsFunc(m.values, func(v knownValue) bool { return strings.ContainsAny(v.prefix, whiteSpace) })
		m.index.build()
		m.values = slices.Clone(m.index.values) // without those that were learned twice
	}
	index := m.index
	m.mu.Unlock()

	return deepSearch(s, index, nil)
}

// Learned masks only the learned values. Use it for a sentence of fathom's own that quotes a masked text: to the patterns,
// "Job refresh-token: BackoffLimitExceeded" is a name and its secret.
func (m *Masker) Learned(s string) string { return replace(s, m.findLearned(s), &Options{}) }

// LearnedIn is [Masker.Learned] for the strings of a tree, which it changes.
func (m *Masker) LearnedIn(tree any) any {
	if s, ok := tree.(string); ok {
		return m.Learned(s)
	}

	each(tree, &place{}, func(v any, _ *place) any { return m.LearnedIn(v) })
	return tree
}

// Text masks a text of any number of lines.
func (m *Masker) Text(s string) string {
	return replace(s, append(find(s, maxUnpackedText), m.findLearned(s)...), &Options{})
}

// Log masks lines that belong together, such as a record. They have no timestamps. It returns as many lines.
func (m *Masker) Log(lines []string) []string {
	text := strings.Join(lines, "\n")
	spans := m.findLearned(text)

	at := 0
	for _, s := range lines { // each by itself too, because a stray quote changes the meaning of all that follows it
		plain, cuts := undisguised(s)
		for _, p := range append(find(s, maxUnpackedText), disguised(line(plain, scope{line: true}), cuts)...) {
			spans = append(spans, span{at + p.from, at + p.to})
		}
		at += len(s) + 1
	}
	if len(lines) > 1 {
		spans = append(spans, find(text, maxUnpackedText)...)
	}

	if len(spans) == 0 {
		return lines
	}
	return strings.Split(replace(text, byLine(text, merge(spans)), &Options{}), "\n")
}

// Learner is a [Masker] or an [Exporter].
type Learner interface{ Learn(object map[string]any) }

type learnersKey struct{}

// Learning returns a context in which each object that is read in full is passed to a learner, and to those of ctx.
func Learning(ctx context.Context, learner Learner) context.Context {
	outer, _ := ctx.Value(learnersKey{}).([]Learner)
	return context.WithValue(ctx, learnersKey{}, append(slices.Clip(outer), learner))
}

// Learn passes an object to the learners of a context, if it has any.
func Learn(ctx context.Context, object map[string]any) {
	learners, _ := ctx.Value(learnersKey{}).([]Learner)
	for _, learner := range learners {
		learner.Learn(object)
	}
}
