package impact

import (
	"crypto/sha256"
	"encoding/json"
)

// Fact is one thing that a confirmation stands for: an object that is affected, a value that is overwritten, or a loss.
// The same code finds the facts before the confirmation and before the write. A fact that only the second time has
// stops the write; one that has gone does not.
type Fact struct {
	// Of, Part and Version identify the fact.
	Of      Object
	Part    string // what of the object it is about: a field, "emptyDir cache"
	Version string // a UID, or the [VersionOf] a value; never shown or stored
	// Count is for things that are only counted. A higher count is a new fact.
	Count int
	// Text tells the user what is new, in full sentences. It is untrusted, and never compared.
	Text string
	// IsGeneral marks a fact whose text is only needed if no more particular one is new.
	IsGeneral bool
	Varies    Variation
}

// Variation says how a fact may change again and again without harm. The user can accept that in advance.
type Variation uint8

// The variations. The zero value means that each new fact needs a confirmation.
const (
	VariesInValue  Variation = iota + 1 // an overwritten value, which undo can record
	VariesInNumber                      // a dependent that holds no data, of which its owner may gain more
)

// Facts are in the order in which the user should hear of them.
type Facts []Fact

// VersionOf returns a digest of a value that can be encoded as JSON. Pass the true value, and never its mask.
func VersionOf[T any](value T) string {
	encoded, _ := json.Marshal(value) // map keys are sorted, and 3 equals 3.0
	sum := sha256.Sum256(encoded)

	return string(sum[:16])
}
