package views

import (
	"slices"

	"fathom/ui/pane"
)

// Candidates are the objects that were last chosen for a comparison, with = or as the only mark of a list. They outlast that list.
// Only a comparison may use them: they are not on screen, so they must never be the targets of an action.
type Candidates struct {
	oldestFirst []pane.Object
}

// Add keeps the previous candidate too, because the user may mark the second object before pressing =.
func (c *Candidates) Add(o pane.Object) {
	c.Remove(o)
	if n := len(c.oldestFirst); n > 1 {
		c.oldestFirst = c.oldestFirst[n-1:]
	}
	c.oldestFirst = append(c.oldestFirst, o)
}

// Remove does nothing if the object is no candidate.
func (c *Candidates) Remove(o pane.Object) {
	c.oldestFirst = slices.DeleteFunc(c.oldestFirst, func(candidate pane.Object) bool { return candidate == o })
}

// takePartnerOf returns the newest other candidate of an object's kind. If there is one, the next comparison starts afresh.
func (c *Candidates) takePartnerOf(o pane.Object) (pane.Object, bool) {
	for _, candidate := range slices.Backward(c.oldestFirst) {
		isSameKind := candidate.GVR.GroupResource() == o.GVR.GroupResource()
		isSameName := candidate.Namespace == o.Namespace && candidate.Name == o.Name
		if isSameKind && !isSameName {
			c.oldestFirst = nil
			return candidate, true
		}
	}

	return pane.Object{}, false
}
