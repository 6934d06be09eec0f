package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"fathom/internal/moment"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/logs"
)

const logsView = "logs"

// logFlags are the flags of print that only logs have.
type logFlags struct {
	container, selector string
	tail                int64
	previous, follow    bool

	hasTail bool
	given   string // one of them, as it is typed
}

func (l *logFlags) add(flags *pflag.FlagSet) {
	flags.StringVarP(&l.container, "container", "c", "", "logs: only the containers with this name")
	flags.Int64Var(&l.tail, "tail", -1, "logs: the last lines of each container, before filtering; a dump defaults to 500")
	flags.BoolVarP(&l.previous, "previous", "p", false, "logs: the previous run of each container")
	flags.BoolVarP(&l.follow, "follow", "f", false, "logs: keep printing, across restarts and new pods")
}

func (l *logFlags) check(flags *pflag.FlagSet, format views.Format) error {
	streams := format == logs.JSONLinesFormat || format == logs.RawFormat
	if streams {
		l.given = "-o " + string(format)
	}
	for _, name := range []string{"container", "tail", "previous", "follow"} {
		if flags.Changed(name) {
			l.given = "--" + name
		}
	}
	l.hasTail = flags.Changed("tail")

	isDocument := format == views.YAMLFormat || format == views.CSVFormat || format == views.MarkdownFormat

	switch {
	case l.tail < -1, l.tail == 0 && !l.follow:
		return fmt.Errorf("--tail %d: use a positive number, -1 for all lines, or 0 with --follow", l.tail)
	case l.follow && l.previous:
		return errors.New("--follow and --previous cannot be used together: a previous run has ended")
	case l.follow && isDocument:
		return fmt.Errorf("--follow cannot write %s: use -o jsonl, -o raw or the default", format)
	case (l.follow || streams) && flags.Changed("columns"):
		return errors.New("--columns cannot be used with --follow, -o jsonl or -o raw: select fields with jq")
	default:
		return nil
	}
}

// apply turns a label selector into the pods of a log, which leaves the view's filter to --filter.
func (l logFlags) apply(ref *pane.Ref) error {
	if ref.View != logsView {
		if l.given != "" {
			return fmt.Errorf("%s applies to logs, not to %s", l.given, ref.View)
		}
		return nil
	}

	if l.selector != "" {
		if ref.Filter != "" || ref.Object.Name != "" {
			return errors.New("--selector cannot be used with a pod, a workload or another selector")
		}
		ref.Filter = "-l " + l.selector
	}

	logs.Scope(ref)
	return nil
}

func setLogsSince(ref *pane.Ref, text string, now time.Time) (err error) {
	if ref.Since, err = moment.Parse(text, now); err != nil {
		return fmt.Errorf("--since: %w", err)
	}
	if ref.Since.After(now) {
		return fmt.Errorf("--since %s is in the future", text)
	}

	return nil
}

func (what printing) logOptions(ref pane.Ref, warn func(string)) logs.PrintOptions {
	options := logs.PrintOptions{
		Format: what.format, Columns: what.columns, Warn: warn,
		Container: what.log.container, Since: ref.Since, Previous: what.log.previous, Follow: what.log.follow,
	}
	if what.log.hasTail {
		options.Tail = &what.log.tail
	}

	return options
}
