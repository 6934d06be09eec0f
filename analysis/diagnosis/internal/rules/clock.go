package rules

import "time"

// Patience is how long something may take before it counts as a fault, such as a pod that is not ready after its start.
const Patience = time.Minute

// Clock is the time of one run of a rule. A rule that compares it with a moment names that, so that it runs again then.
type Clock struct {
	Now  time.Time
	Next time.Time // the deadline; zero if time changes nothing
}

// RerunAt ignores the moments that have passed.
func (c *Clock) RerunAt(moments ...time.Time) {
	for _, at := range moments {
		if at.Equal(c.Now) { // a strict comparison turns just after it
			at = at.Add(1)
		}
		if at.After(c.Now) {
			c.Next = Earlier(c.Next, at)
		}
	}
}

// Within reports whether less than d has passed since a moment.
func (c *Clock) Within(d time.Duration, since time.Time) bool {
	c.RerunAt(since.Add(d))
	return c.Now.Sub(since) < d
}

// IsOver reports whether a result of this clock no longer holds at another time. Stale data sets the time back.
func (c *Clock) IsOver(now time.Time) bool {
	hasExpired := !c.Next.IsZero() && !now.Before(c.Next)
	return hasExpired || now.Before(c.Now)
}
