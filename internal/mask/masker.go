package mask

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Masker masks what one command or screen shows or stores. It finds what [Text] finds, and the secret values of the objects
// that it has learned, wherever another object, a log or a message repeats them.
//
// The zero Masker has learned nothing, and so has a nil one, which cannot learn. It is safe for concurrent use.
type Masker struct {
	mu     sync.Mutex
	values map[knownValue]bool
	names  map[string]bool               // of objects
	known  atomic.Pointer[learnedValues] // nil until it is needed
}

// learnedValues is what a [Masker] knew at one moment. It is immutable.
type learnedValues struct {
	valueIndex
	sieve func() *valueSieve
}

// Knowing returns a Masker that has learned some objects. They may be nil.
func Knowing(objects ...map[string]any) *Masker {
	m := &Masker{}
	for _, object := range objects {
		m.Learn(object)
	}

	return m
}

// Learn remembers what [Object] masks in an object. It does not change the object.
//
// It leaves out a value that is also a name. With the password "postgres", masks would replace the names of the database
// and its host, which hides the cause of a fault and tells the password.
func (m *Masker) Learn(object map[string]any) {
	m.learnFrom(maskTree(cloned(withoutManagedFields(object)), Options{Typed: true}, nil))
}

// withoutManagedFields drops what is often half of an object, and has no value of it. The object is not changed.
func withoutManagedFields(object map[string]any) map[string]any {
	meta, _ := object["metadata"].(map[string]any)
	if meta["managedFields"] == nil {
		return object
	}

	object, meta = maps.Clone(object), maps.Clone(meta)
	delete(meta, "managedFields")
	object["metadata"] = meta

	return object
}

// learnFrom takes the results of maskTree.
func (m *Masker) learnFrom(masked any, w *walker) {
	found := NewExporter(false)

	for _, secrets := range []map[string]bool{w.found, w.inCopies} {
		for value := range secrets {
			if w.o.Err != nil && w.o.Err() != nil {
				return
			}
			if len(value) >= minSecretValue && !plainValue(value) && !Redacted(value) {
				found.learnCredential(value, "")
				found.learnParts(value, "")
			}
		}
	}
	for _, file := range w.files {
		for _, p := range find(file, 0) {
			found.learnCredential(file[p.from:p.to], "")
		}
	}

	m.add(found.known.values, appendNames(nil, masked, "", ""))
}

func (m *Masker) add(values []knownValue, names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.names == nil {
		m.names, m.values = map[string]bool{}, map[knownValue]bool{}
	}
	before := len(m.names) + len(m.values)

	for _, name := range names {
		m.names[name] = true
	}
	for _, value := range values {
		m.values[value] = true
	}

	if len(m.names)+len(m.values) > before {
		m.known.Store(nil)
	}
}

func (m *Masker) isName(s string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.names[s]
}

// inURLNames matches the scheme and the host of a URL.
var inURLNames = regexp.MustCompile(`[a-z]+://|@[a-z][a-z.-]*`)

// appendNames appends the names of objects that a masked tree has or refers to. field is the name of the tree, and in that
// of the map around it. Labels and hosts are free text, so they count only if they are words, without digits.
func appendNames(names []string, tree any, field, in string) []string {
	switch v := tree.(type) {
	case map[string]any:
		if field == "data" {
			names = slices.AppendSeq(names, maps.Keys(v))
		}
		for name, value := range v {
			if variable, ok := v["name"].(string); ok && name == "value" {
				name = variable
			}
			names = appendNames(names, value, name, field)
		}
	case []any:
		for _, element := range v {
			names = appendNames(names, element, field, in)
		}
	case string:
		if strings.Contains(v, "://") {
			return append(names, inURLNames.FindAllString(v, maxName)...)
		}
		if len(v) < minSecretValue || len(v) > maxPath {
			break
		}

		_, last := lastWords(field)
		isLabel := in == "labels" || in == "matchLabels" || in == "selector"
		isHost := last == "host" || last == "hostname" || last == "service"
		isLabelOrHost := isLabel || isHost
		isWord := isLabelOrHost && only(v, lower+"-.")

		if isNameField(field, v) || field == "image" || isWord {
			names = append(names, v)
		}
	}

	return names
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

var nothingLearned = &learnedValues{sieve: func() *valueSieve { return &valueSieve{} }}

func (m *Masker) learned() *learnedValues {
	if m == nil {
		return nothingLearned
	}
	if known := m.known.Load(); known != nil {
		return known
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if len(m.values) == 0 {
		m.known.Store(nothingLearned)
		return nothingLearned
	}

	known := &learnedValues{valueIndex: valueIndex{least: minSecretValue, findsCut: true}}
	names := strings.Join(slices.Collect(maps.Keys(m.names)), " ")

	for v := range m.values {
		isPartOfName := only(v.prefix, dnsCharacters) && strings.Contains(names, v.prefix) // postgres-0
		isName := m.names[v.prefix] || isPartOfName
		if !isName && !isCommonWord(v.prefix) {
			known.values = append(known.values, v)
			known.reflows = known.reflows || strings.ContainsAny(v.prefix, whiteSpace)
		}
	}

	known.build()
	known.sieve = sync.OnceValue(func() *valueSieve { return new(newValueSieve(known.values)) })
	m.known.Store(known)

	return known
}

// findLearned returns where a text repeats a learned value, or ends in the middle of one.
func (m *Masker) findLearned(s string) []span { return deepSearch(s, &m.learned().valueIndex, nil) }

// IsEmpty reports whether it has learned no value.
func (m *Masker) IsEmpty() bool { return len(m.learned().values) == 0 }

// Learned masks only the learned values. Use it for a sentence of fathom's own that quotes a masked text: to the patterns,
// "Job refresh-token: BackoffLimitExceeded" is a name and its secret.
func (m *Masker) Learned(s string) string { return replace(s, m.findLearned(s), &Options{}) }

// Text masks a text of any number of lines.
func (m *Masker) Text(s string) string {
	return replace(s, append(withCopies(s, find(s, maxUnpackedText)), m.findLearned(s)...), &Options{})
}

// Log masks lines that belong together, such as a record. They have no timestamps. It returns as many lines.
func (m *Masker) Log(lines []string) []string {
	text := strings.Join(lines, "\n")
	spans := append(m.findLearned(text), secretsByLine(lines)...)
	if len(lines) > 1 && MayHold(text) { // a later line may show what is secret in an earlier one
		spans = append(spans, withCopies(text, find(text, maxUnpackedText))...)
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

// KnownIn returns the innermost [Masker] among the learners of a context, or nil.
func KnownIn(ctx context.Context) *Masker {
	learners, _ := ctx.Value(learnersKey{}).([]Learner)
	for _, learner := range slices.Backward(learners) {
		if m, ok := learner.(*Masker); ok {
			return m
		}
	}

	return nil
}

// Learn passes an object to the learners of a context, if it has any.
func Learn(ctx context.Context, object map[string]any) {
	learners, _ := ctx.Value(learnersKey{}).([]Learner)
	for _, learner := range learners {
		learner.Learn(object)
	}
}
