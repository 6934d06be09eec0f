package diagnosis

import (
	"maps"

	"fathom/internal/logline"
	"fathom/watchers/kinds"
)

// identity is what an incident is muted by. It changes with its cause.
type identity struct {
	fault faultKey
	trace traceKey
}

type faultKey struct {
	object, culprit kinds.ObjectName
	symptom         string
}

// traceKey is zero until the log has been read, and again when that result expires. Neither is a change of the cause.
type traceKey struct {
	known   bool
	class   logline.Class
	culprit kinds.ObjectName
}

// Muted is a set of incidents. It is immutable, and comparable: it is unequal after each change.
type Muted struct{ traces *map[faultKey]traceKey }

// Has reports whether an entry's incident is muted.
func (m Muted) Has(e *Entry) bool {
	if m.traces == nil {
		return false
	}

	then, muted := (*m.traces)[e.incident.fault]
	now := e.incident.trace

	return muted && (then == now || !then.known || !now.known)
}

// Muted returns the incidents that the user has muted.
func (e *Service) Muted() Muted {
	e.mu.Lock()
	defer e.mu.Unlock()

	return e.muted
}

// ToggleMute mutes an entry's incident until its cause changes, or ends that.
func (e *Service) ToggleMute(entry *Entry) {
	e.mu.Lock()
	defer e.mu.Unlock()

	traces := map[faultKey]traceKey{}
	if e.muted.traces != nil {
		maps.Copy(traces, *e.muted.traces)
	}

	if traces[entry.incident.fault] = entry.incident.trace; e.muted.Has(entry) {
		delete(traces, entry.incident.fault)
	}
	e.muted = Muted{&traces}
}
