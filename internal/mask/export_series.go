package mask

// mostSeriesPasswords bounds the memory of a [Series]. It starts again when it is full.
const mostSeriesPasswords = 20_000

// Series applies the rules of an export to an endless series of objects, without knowing any Secret. What is masked in
// one object is also masked in later ones. It is not safe for concurrent use.
type Series struct {
	exporter  *Exporter
	learner   *Exporter // knows nothing, so that it has no index to rebuild
	passwords map[string]bool

	// waiting are not yet searched for. Each addition rebuilds an index, and a list may have a password in every object.
	waiting     []string
	waitingKind string
}

// NewSeries returns a series that has seen no object.
func NewSeries() *Series {
	return &Series{exporter: NewExporter(false), learner: NewExporter(false), passwords: map[string]bool{}}
}

// Object masks an object in place.
func (s *Series) Object(object map[string]any) {
	const fewPasswords, share = 500, 16

	kind, _ := object["kind"].(string)
	if kind != s.waitingKind || len(s.passwords) <= fewPasswords || len(s.waiting) >= len(s.passwords)/share {
		for _, password := range s.waiting {
			s.exporter.known.add(password, "")
		}
		s.waiting = nil
	}

	s.pass(s.exporter, object)
	s.waitingKind = kind
}

// Learn takes an object ahead of its turn, for the earlier ones that repeat its passwords. It changes the object.
func (s *Series) Learn(object map[string]any) { s.pass(s.learner, object) }

// Passwords returns how many it knows. When that changes, an object that needed no mask may need one.
func (s *Series) Passwords() int { return len(s.passwords) }

func (s *Series) pass(through *Exporter, object map[string]any) {
	through.Object(object)

	for password, source := range through.pending {
		mayBeName := source == "" && through.names[password]
		if !s.passwords[password] && !mayBeName {
			s.passwords[password] = true
			s.waiting = append(s.waiting, password)
		}
	}

	clear(through.pending)
	clear(through.exposures)
	if len(through.names) >= mostSeriesPasswords {
		clear(through.names)
	}
	if len(s.passwords) >= mostSeriesPasswords {
		*s = *NewSeries()
	}
}
