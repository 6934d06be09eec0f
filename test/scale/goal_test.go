package scale

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"text/tabwriter"
	"time"
)

var scaleMissed = flag.String("scale.missed", "", "file to which each missed target is appended, for the summary of `make bench`")

type quantity interface {
	int64 | float64 | time.Duration
}

// goal is what a figure should not exceed. Only a figure above the limit fails a run.
type goal[T quantity] struct {
	target, limit T
	hasNoLimit    bool
}

// gate is a target that fathom meets, and that is therefore its own limit.
func gate[T quantity](target T) goal[T] { return goal[T]{target: target, limit: target} }

// reported is a target that depends too much on the machine to fail a run.
func reported[T quantity](target T) goal[T] { return goal[T]{target: target, hasNoLimit: true} }

type verdict string

const (
	met      verdict = "pass"
	missed   verdict = "missed"
	exceeded verdict = "FAIL"
)

// line is a measured figure. Without a target it has no verdict.
type line struct {
	what, target, limit, fathom string
	floor, kubectl              string // the same figure of a bare client, and of kubectl or etcdctl
	verdict                     verdict
}

func (g goal[T]) check(what string, got T, format func(T) string) line {
	l := line{what: what, target: format(g.target), limit: format(g.limit), fathom: format(got)}
	if g.hasNoLimit {
		l.limit = "none"
	}

	switch {
	case got <= g.target:
		l.verdict = met
	case got <= g.limit, g.hasNoLimit:
		l.verdict = missed
	default:
		l.verdict = exceeded
	}
	return l
}

func (l line) String() string {
	return fmt.Sprintf("%s: %s (target %s, limit %s)", l.what, l.fathom, l.target, l.limit)
}

// judge prints figures, records those that miss their targets, and fails the test for those above their limits.
func judge(t testing.TB, lines ...line) {
	t.Helper()
	judgeBeside(t, "", "", lines)
}

// judgeBeside is judge with headings for the two columns that fathom is compared with.
func judgeBeside(t testing.TB, floor, kubectl string, lines []line) {
	t.Helper()

	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\tTARGET\tLIMIT\t%s\t%s\tFATHOM\t\n", floor, kubectl)
	for _, l := range lines {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", l.what, l.target, l.limit, l.floor, l.kubectl, l.fathom, l.verdict)
	}
	_ = w.Flush() // a strings.Builder does not fail
	t.Log("\n" + table.String())

	for _, l := range lines {
		if l.verdict == missed || l.verdict == exceeded {
			recordMiss(t, l)
		}
		if l.verdict == exceeded {
			t.Errorf("above the limit: %s", l)
		}
	}
}

func recordMiss(t testing.TB, l line) {
	t.Helper()
	if *scaleMissed == "" {
		return
	}

	file, err := os.OpenFile(*scaleMissed, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		t.Errorf("recording a missed target: %v", err)
		return
	}
	defer file.Close()

	if _, err := fmt.Fprintf(file, "%-6s  %s: %s\n", l.verdict, t.Name(), l); err != nil {
		t.Errorf("recording a missed target: %v", err)
	}
}
