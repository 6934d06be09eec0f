//go:build !linux

package scenario

import (
	"errors"
	"fmt"
)

func confine(string, func() error) error {
	return fmt.Errorf("%w: needs Linux with Landlock", errors.ErrUnsupported)
}
