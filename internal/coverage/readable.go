package coverage

import (
	"errors"
	"strings"
)

// Readable are the namespaces that were read one by one because a wider list is forbidden. As a text, they keep a [Gap] comparable.
type Readable string

// ReadableOf keeps the order of the names.
func ReadableOf(namespaces []string) Readable { return Readable(strings.Join(namespaces, ",")) }

// Names returns the namespaces.
func (r Readable) Names() []string {
	if r == "" {
		return nil
	}

	return strings.Split(string(r), ",")
}

type forbiddenElsewhere struct {
	error
	readable Readable
}

func (e forbiddenElsewhere) Unwrap() error { return e.error }

// ReadOnlyIn adds the namespaces that were read to the error of a forbidden list.
func ReadOnlyIn(readable Readable, err error) error { return forbiddenElsewhere{err, readable} }

// ReadableBy returns what [ReadOnlyIn] has added to an error.
func ReadableBy(err error) Readable {
	partial, _ := errors.AsType[forbiddenElsewhere](err)
	return partial.readable
}
