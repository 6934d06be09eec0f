package moment

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Now is the word for the present.
const Now = "now"

// Target is where to go in a cluster's history. The first field that is set counts.
type Target struct {
	Text     string        // as typed: a revision, or a time for [Parse]
	Step     time.Duration // from the moment that is shown; negative for earlier
	Revision int64
	Time     time.Time
	// Change is -1 or 1 for the state just after the previous or the next change in the selection Namespace.
	Change    int
	Namespace string
}

// Resolve replaces Text with a revision or a time. Durations count back from now.
func (t Target) Resolve(now time.Time) (Target, error) {
	if t.Text == "" {
		return t, nil
	}

	if revision, err := strconv.ParseInt(strings.TrimSpace(t.Text), 10, 64); err == nil && revision > 0 {
		return Target{Revision: revision}, nil
	}

	at, err := Parse(t.Text, now)
	if errors.Is(err, ErrSyntax) {
		err = fmt.Errorf("%w, or a revision", err)
	}

	return Target{Time: at}, err
}

// IsTime reports whether text has the form of a time, even if a daylight saving change makes [Parse] refuse it.
func IsTime(text string) bool {
	_, err := Parse(text, time.Now())
	return !errors.Is(err, ErrSyntax)
}
