package coverage

import "errors"

// Extent is how much a dump or a recording has of a list that it does not have completely. The values appear in JSON.
type Extent string

// The extents.
const (
	NoObjects      Extent = "not collected"
	SomeNamespaces Extent = "namespaces" // which are complete
	SomeObjects    Extent = "partly"
)

// Collected says what a dump or a recording has of a list. It is zero if objects are missing for another reason, such as encryption.
type Collected struct {
	Extent  Extent
	Covered *Namespaces // in which the list is complete; may be nil
	Summary string      // the extent in words: "collected only in shop"
	Cause   string      // why the rest is missing, if that is known; untrusted text
}

// Uncollected stands for a list of which nothing was collected. The cause may be empty.
func Uncollected(cause string) Collected {
	return Collected{Extent: NoObjects, Summary: "not collected", Cause: cause}
}

// String returns the summary and the cause.
func (c Collected) String() string {
	if c.Cause == "" {
		return c.Summary
	}

	return c.Summary + ": " + c.Cause
}

// Err returns an error that matches [ErrNotCollected], and from which [CollectedOf] returns c.
func (c Collected) Err() error { return c.Mark(errors.New(c.String())) }

// Mark is [Collected.Err] with the text and the identity of another error.
func (c Collected) Mark(err error) error { return notCollected{err, c} }

// AsNotCollected makes an error match [ErrNotCollected], and keeps its text.
func AsNotCollected(err error) error { return Collected{}.Mark(err) }

type notCollected struct {
	error
	collected Collected
}

func (e notCollected) Unwrap() []error { return []error{e.error, ErrNotCollected} }

// CollectedOf returns what the source has of a list in spite of its error.
func CollectedOf(err error) Collected {
	if err == ErrNotCollected { // an error that only wraps it may have any other meaning
		return Uncollected("")
	}

	marked, _ := errors.AsType[notCollected](err)
	return marked.collected
}
