package coverage

import "slices"

// Namespaces are those in which a partly collected list is complete, sorted. A pointer to them keeps a [Gap] comparable.
type Namespaces []string

// Has reports whether a namespace is among them. They may be nil.
func (n *Namespaces) Has(namespace string) bool {
	if n == nil {
		return false
	}

	_, found := slices.BinarySearch(*n, namespace)
	return found
}

// CoveredBy returns the namespaces in which a list is complete in spite of its error, or nil.
func CoveredBy(err error) *Namespaces { return CollectedOf(err).Covered }

// In returns the gap as it applies to one namespace: none, if that was collected.
func (g Gap) In(namespace string) Gap {
	if g.Collected.Covered.Has(namespace) {
		return Gap{}
	}

	return g
}

// IsWithheld reports whether objects were forbidden or not collected. Unlike after a failure, that will not change.
func IsWithheld(err error) bool {
	level := LevelOf(err)
	return level == Forbidden || level == NotCollected
}
