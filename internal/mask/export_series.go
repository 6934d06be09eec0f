package mask

// mostSeriesPasswords bounds the memory of a [Series]. It starts again when it is full.
const mostSeriesPasswords = 20_000

// Series applies the rules of an export to an endless series of objects, without knowing any Secret. An object's masks
// depend only on itself, so that its versions can be compared; an event's also on the passwords in earlier objects.
// It is not safe for concurrent use.
type Series struct {
	objects, events *Exporter
	passwords       map[string]bool
}

// NewSeries returns a series that has seen no object.
func NewSeries() *Series {
	return &Series{objects: NewExporter(false), events: NewExporter(false), passwords: map[string]bool{}}
}

// Object masks an object in place.
func (s *Series) Object(object map[string]any) {
	if len(s.passwords) >= mostSeriesPasswords {
		*s = *NewSeries()
	}

	exporter := s.objects
	if object["kind"] == "Event" {
		exporter = s.events
	}
	exporter.Object(object)

	for password := range s.objects.pending {
		if !s.passwords[password] {
			s.passwords[password] = true
			s.events.known.add(password, "")
		}
	}

	clear(exporter.pending)
	clear(exporter.exposures)
}
