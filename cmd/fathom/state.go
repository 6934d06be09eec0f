package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fathom/internal/private"
	"fathom/internal/safe"
)

// warnOfNewer tells the user of a command about a state file that a newer fathom has written, unless err is nil.
func warnOfNewer(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "fathom: %s\n", safe.String(err.Error()))
	}
}

// leftAlone says in one line which state files a newer fathom has written, or returns "" if there are none.
func leftAlone(dir string, errs ...error) string {
	var names []string
	for _, err := range errs {
		if newer, ok := errors.AsType[*private.NewerError](err); ok {
			name, _, _ := strings.Cut(strings.TrimPrefix(newer.Path, dir+string(filepath.Separator)), string(filepath.Separator))
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("Left alone, because a newer fathom wrote there: %s in %s. Upgrade fathom, or set XDG_STATE_HOME to another folder.", strings.Join(names, ", "), dir)
}
