// Command fathom is a terminal dashboard for Kubernetes and the etcd cluster beneath it.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"fathom/internal/notmux"
	"fathom/internal/safe"
	"fathom/ui/term"
)

// usageError is an error in the command line.
type usageError struct{ error }

// noClusterError means that neither an API server nor etcd is configured.
type noClusterError struct{ error }

const noClusterAdvice = `Try it without a cluster:  fathom --demo
See what was checked:      fathom doctor
`

func main() {
	os.Exit(execute(os.Args[1:]))
}

func execute(args []string) int {
	notmux.Over()
	f := newFlags()
	defer f.closeDemo()
	cmd := rootOf(f)
	cmd.SetArgs(args)
	cmd.SetOut(stdout)
	err := cmp.Or(cmd.Execute(), f.endRequestLog())
	if failed := stdout.failed(); err == nil && failed != nil {
		err = fmt.Errorf("writing the output: %w", failed)
	}
	if err == nil {
		return 0
	}
	var ended *term.Ended
	var exit exitCode
	var usage usageError
	switch {
	case errors.As(err, &exit):
		return int(exit)
	case errors.As(err, &ended):
		fmt.Fprintln(os.Stderr, "fathom: "+safe.String(ended.Why).String())
		return ended.Code
	case errors.As(err, &usage):
		fmt.Fprintf(os.Stderr, "fathom: %s; see fathom --help\n", safe.String(err.Error()).String())
		return exitUsage
	}
	fmt.Fprintln(os.Stderr, "fathom: "+safe.String(err.Error()).String())
	if _, ok := errors.AsType[noClusterError](err); ok {
		fmt.Fprint(os.Stderr, noClusterAdvice)
	}
	return exitFailed
}

// stdout is the output of all commands. They do not have to check for errors when they print, because the command fails
// at the end if anything could not be written.
var stdout = &output{f: os.Stdout}

// output is a file that remembers its first write error.
type output struct {
	f   *os.File
	mu  sync.Mutex
	err error
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n, err := o.f.Write(p)
	if o.err == nil {
		o.err = err
	}
	return n, err
}

// failed returns the first error, or nil.
func (o *output) failed() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if path := (*fs.PathError)(nil); errors.As(o.err, &path) {
		return path.Err
	}
	return o.err
}
