package finding

// Health is how an object is doing.
type Health uint8

// The healths. Degraded and Down are faults.
const (
	Unknown     Health = iota // nobody has said anything about it, or that could not be read
	Fine                      // it works
	Resting                   // it does nothing, on purpose: suspended, scaled to zero, finished
	Progressing               // it is on its way, and not late
	Degraded                  // a part does not work, or somebody has to look at it
	Down                      // nothing of it works
)

// String returns the health as one word.
func (h Health) String() string {
	return [...]string{"unknown", "fine", "resting", "progressing", "degraded", "down"}[h]
}

// IsFault reports whether somebody has to do something.
func (h Health) IsFault() bool { return h >= Degraded }

// Verdict is what fathom says of an object, in every view. Cause is a word or two, such as "crash loop" or "suspended", and Why
// has the evidence. Both may be empty unless it is a fault, and only a fault has a Severity.
type Verdict struct {
	Health Health
	Finding
}

// Faulty returns the verdict on an object that has a finding.
func Faulty(f Finding) Verdict {
	if f.Severity == Critical {
		return Verdict{Down, f}
	}
	return Verdict{Degraded, f}
}

// Is returns a verdict that is no fault.
func Is(h Health, cause string) Verdict { return Verdict{h, Finding{Cause: cause}} }

// Unmeasured withdraws a pass, because a measurement that could show a fault was not taken. cause says so in a word or two,
// and unread in a sentence. Any other verdict stays.
func (v Verdict) Unmeasured(cause, unread string) Verdict {
	if v.Health != Fine {
		return v
	}

	return Verdict{Unknown, Finding{Cause: cause, Unread: unread}}
}

// IsUnmeasured reports whether an object is fine as far as it was looked at, but unknown for want of a measurement.
func (v Verdict) IsUnmeasured() bool { return v.Health == Unknown && v.Unread != "" }

// Equal reports whether two verdicts say the same.
func (v Verdict) Equal(w Verdict) bool { return v.Health == w.Health && v.Finding.Equal(w.Finding) }
