package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	xterm "github.com/charmbracelet/x/term"
	"github.com/spf13/pflag"

	"fathom/views"
	"fathom/watchers/auditlog"
)

// auditLogTimeout replaces the default of --timeout, which is meant for servers.
const auditLogTimeout = 10 * time.Minute

func (f *flags) addAuditLog(set *pflag.FlagSet) {
	const usage = "the API server's audit log (files or directories; may be repeated), for :apiserver, :timeline and :deleted"
	set.Var(auditLogValue{&f.auditLog, set}, "audit-log", usage)
}

// auditLogFlag has the values of --audit-log, which add up.
type auditLogFlag struct {
	paths []string
	// before has the value that precedes a positional argument, by that argument's index.
	before map[int]string
}

func (a *auditLogFlag) isSet() bool { return len(a.paths) > 0 }

// auditLogValue is the flag in one command.
type auditLogValue struct {
	*auditLogFlag
	parsing *pflag.FlagSet
}

// String implements pflag.Value.
func (v auditLogValue) String() string { return strings.Join(v.paths, ",") }

// Type implements pflag.Value.
func (auditLogValue) Type() string { return "string" }

// Set implements pflag.Value. An empty path drops those before it, so that a command can override a shell alias.
func (v auditLogValue) Set(path string) error {
	if path == "" || v.before == nil {
		*v.auditLogFlag = auditLogFlag{before: map[int]string{}}
	}
	if path != "" {
		v.paths = append(v.paths, path)
		v.before[v.parsing.NArg()] = path
	}

	return nil
}

// takeExpanded adds the paths that the shell has made of --audit-log audit-*.log, of which the flag only gets the
// first. It returns the other arguments.
func (a *auditLogFlag) takeExpanded(args []string) (rest []string) {
	var first string // of the current run of paths

	for i, arg := range args {
		first = cmp.Or(a.before[i], first)
		isPath := first != "" && continuesPaths(first, arg)

		if isPath && !plainWord.MatchString(arg) {
			a.paths = append(a.paths, arg)
			continue
		}
		if isPath {
			fmt.Fprintf(os.Stderr, "fathom: %s is not read as an audit log; if it is one, write ./%[1]s\n", arg)
		}

		first, rest = "", append(rest, arg)
	}

	return rest
}

// plainWord is more likely a view or a namespace than the file of that name.
var plainWord = regexp.MustCompile(`^[a-z]+$`)

// continuesPaths reports whether an argument is another log, and not a filter such as /var or a namespace such as team-a.
func continuesPaths(first, arg string) bool {
	info, err := os.Stat(arg)
	if err != nil { // a mistyped name must not become a filter
		return filepath.Ext(arg) != "" && filepath.Ext(arg) == filepath.Ext(first)
	}
	if !info.IsDir() {
		return true
	}

	depth := strings.Count(arg, "/")
	fitsOnePattern := depth == strings.Count(first, "/") && filepath.IsAbs(arg) == filepath.IsAbs(first)
	firstInfo, err := os.Stat(first)
	followsDirectory := err == nil && firstInfo.IsDir()

	return strings.HasPrefix(arg, "./") || fitsOnePattern && (depth > 0 || followsDirectory)
}

func (f *flags) readsAuditLog(args []string) bool {
	return f.auditLog.isSet() || strings.HasPrefix(args[0], "apiserver") && slices.Contains(args, "clients")
}

// checkAuditLog finds a wrong path at startup. It reads no file's contents.
func (f *flags) checkAuditLog(contexts []string) error {
	switch {
	case !f.auditLog.isSet():
		return nil
	case contexts != nil:
		return usageError{errors.New("--audit-log is one cluster's log, so it cannot be used with several contexts")}
	case slices.Contains(f.auditLog.paths, "-"):
		return usageError{errors.New("--audit-log does not read stdin; save the log to a file first")}
	}

	if _, err := auditlog.Named(f.auditLog.paths...); err != nil {
		return fmt.Errorf("--audit-log: %w", err)
	}
	return nil
}

// withProgress makes print keep a line on a terminal's stderr up to date.
func withProgress(ctx context.Context) context.Context {
	if !xterm.IsTerminal(os.Stderr.Fd()) {
		return ctx
	}

	var shown string
	return views.WithProgress(ctx, func(text string) {
		if text != shown {
			fmt.Fprint(os.Stderr, "\r"+strings.Repeat(" ", len(shown))+"\r"+text)
			shown = text
		}
	})
}
