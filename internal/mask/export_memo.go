package mask

// Limits of a memo. It starts again when it is full: the pods of a workload are listed together.
const (
	maxMemoEntries = 1 << 14
	maxMemoText    = 4 << 10
)

// memo remembers verdicts on names and texts, because objects of one kind repeat most of them.
type memo struct {
	names    map[string]nameTraits
	clean    map[string]bool // the rules for screens find nothing in these
	findings map[string]textFindings
}

type nameTraits struct {
	ordinary  bool // no rule for screens depends on it
	hash      bool
	suspicion suspicion
}

// textFindings are what an export finds in a text, wherever that is.
type textFindings struct{ hashes, suspects []span }

func remember[V nameTraits | bool | textFindings](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	if len(*m) == maxMemoEntries {
		clear(*m)
	}
	if len(key) <= maxMemoText {
		(*m)[key] = value
	}
}

// contextualNames are fields that [walker.fields] masks in some objects, although their names suggest no secret.
var contextualNames = oneOf("data stringData binaryData auth _auth")

func (m *memo) name(name string) nameTraits {
	traits, ok := m.names[name]
	if !ok {
		contextual := contextualNames[name] || isValue[name] || privateMembers[name]
		traits = nameTraits{ordinary: !contextual && !SecretName(name) && !holdsSecrets(name), hash: namesHash(name), suspicion: suspicionOf(name)}
		remember(&m.names, name, traits)
	}

	return traits
}

// The following methods are for the walker, whose memo may be nil.

func (m *memo) isClean(s string) bool { return m != nil && m.clean[s] }

func (m *memo) noteClean(s string) {
	if m != nil {
		remember(&m.clean, s, true)
	}
}

// isHarmless reports whether a field outside a Secret is known to need no mask.
func (m *memo) isHarmless(name string, v any) bool {
	if m == nil {
		return false
	}

	switch v := v.(type) {
	case string:
		return m.clean[v] && m.name(name).ordinary
	case map[string]any, []any:
		return false
	default:
		return m.name(name).ordinary
	}
}
