package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/private"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/collect"
	"fathom/watchers/versions"
)

// recordFlags say where the history is written.
type recordFlags struct {
	dir      string
	headless bool
	maxSize  string
	limits   versions.Limits

	given     bool   // also as --record=, which overrides the configuration
	context   string // the one that --record and -n are for
	selection string
}

func (r *recordFlags) addTo(flags *pflag.FlagSet) {
	flags.StringVar(&r.dir, "record", "", "record the history of all namespaces, or of those given with -n, in this directory")
	flags.BoolVar(&r.headless, "headless", false, "only record, without a screen and in read-only mode")
	flags.StringVar(&r.maxSize, "record-max-size", "", "size at which a recording drops its oldest part (default: as before, or 1GB)")
	flags.DurationVar(&r.limits.Age, "record-max-age", 0, "age at which a recording drops its oldest part (default: as before, or 7d)")
}

const (
	smallestRecording = 16e6
	shortestRecording = 10 * time.Minute
)

func (f *flags) checkRecord(given *pflag.FlagSet) error {
	r := &f.record
	r.given = given.Changed("record")
	r.limits.Size = parseSize(r.maxSize)
	if !f.allNS {
		r.selection = *f.kube.Namespace
	}

	switch {
	case given.Changed("record-max-size") && r.limits.Size < smallestRecording:
		return fmt.Errorf("--record-max-size %s: use MB or GB, and at least 16MB, such as 500MB or 2Gi", r.maxSize)
	case given.Changed("record-max-age") && r.limits.Age < shortestRecording:
		return errors.New("--record-max-age: use at least 10m")
	case r.dir == "" && !r.headless:
		return nil
	case f.wantsDemo || f.source.fromFile() || f.source.at != "" || f.source.revision != 0:
		return errors.New("--record and --headless need a live cluster: remove --demo, --source and --at")
	case len(f.contexts) > 0:
		return errors.New("--record and --headless are for one context: use --context, or record in the configuration's contexts")
	case r.headless && len(f.commands) > 0:
		return fmt.Errorf("--headless opens no view, but got %q", f.commands[0])
	case r.selection != "":
		return views.CheckNamespaces(r.selection)
	default:
		return nil
	}
}

var sizeSyntax = regexp.MustCompile(`(?i)^([\d.]+) ?([MGT]?)(i?)B?$`)

// parseSize accepts 500MB, 500M, 2GiB and 2Gi in any case. It returns 0 for anything else.
func parseSize(text string) int64 {
	parts := sizeSyntax.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return 0
	}

	size, _ := resource.ParseQuantity(parts[1] + strings.ToUpper(parts[2]) + strings.ToLower(parts[3]))
	return size.Value()
}

// recordingOf returns where a context is recorded, or "", and which of its namespaces.
func (f *flags) recordingOf(id cluster.Identity) (dir, selection string, err error) {
	if id.Context == f.record.context {
		if selection = f.record.selection; f.record.given {
			return f.record.dir, selection, nil
		}
	}

	dir = strings.ReplaceAll(f.config.here(id).Record.Value, "{context}", url.PathEscape(id.Context))
	dir, err = private.Home(dir)

	return dir, selection, err
}

// startRecording records a context if that was asked for. The command tells the user if the recording stops.
func (f *flags) startRecording(env *views.Env) tea.Cmd {
	dir, selection, err := f.recordingOf(env.Cluster.Identity())

	switch {
	case err != nil:
		return views.Toast("not recording: "+err.Error(), true)
	case dir == "" || env.IsDemo():
		return nil
	case env.Source.Collector() == nil:
		return views.Toast("not recording to "+dir+": that needs the API server as the source", true)
	}

	collector := env.Source.Collector()
	ended := collector.Record(dir, f.record.limits)
	env.CollectHistory(selection)

	return func() tea.Msg {
		<-ended.Done()

		if text, failed := collector.DescribeRecording(); text != "" {
			return pane.ToastMsg{Text: safe.String(text), Bad: failed}
		}
		return nil
	}
}

// recordHeadless records until a signal arrives, or the recording fails. It waits for a cluster that is unreachable.
func recordHeadless(ctx context.Context, f *flags) error {
	f.readOnly, f.noEtcd = true, true

	c, err := f.open()
	if err != nil {
		return err
	}
	defer c.Close()

	f.record.context = c.Identity().Context
	dir, selection, err := f.recordingOf(c.Identity())

	switch {
	case err != nil:
		return err
	case dir == "":
		return usageError{errors.New("--headless requires --record DIR")}
	case c.Kube() == nil:
		return watchers.ErrNoKube
	}
	_ = logInForCommand(ctx, c) // a plugin that fails is tried again, like a cluster that is unreachable

	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()

	crashed, crash := context.WithCancelCause(context.Background())
	defer crash(nil)

	group := run.NewGroup(ctx, func(p run.Panic) {
		crash(fmt.Errorf("internal error in %s: panic of type %T", p.Name, p.Value))
		stop()
	})
	defer group.Stop()

	hub, err := watchers.NewHub(group, c.Kube().Config(), watchers.Options{Client: c.Kube().ClientFor, Beat: 2 * time.Second})
	if err != nil {
		return err
	}

	collector := collect.New(group, collect.Options{API: hub.RawAPI(), Fallback: watchers.Named(c.Identity().Namespace)})
	ended := collector.Record(dir, f.record.limits)
	collector.Collect(selection)

	logRecorder(ended, collector, dir)

	if err := cmp.Or(context.Cause(crashed), context.Cause(ended)); err != context.Canceled {
		return err
	}
	return nil
}

// logRecorder reports the first state at once, and later ones when they have lasted, since watches return one by one.
func logRecorder(ctx context.Context, collector *collect.Collector, dir string) {
	const lasting = 3 * time.Second

	var printed, last string
	var changed time.Time

	for run.Sleep(ctx, 200*time.Millisecond, nil) {
		status := collector.Status()
		text := "recording to " + dir + ": " + describeRecorder(status)
		if problem, failed := collector.DescribeRecording(); failed {
			text = problem
		}

		if text != last {
			last, changed = text, time.Now()
		}
		if text != printed && !status.Starting && ctx.Err() == nil && (printed == "" || time.Since(changed) > lasting) {
			printed = text
			fmt.Fprintln(os.Stderr, safe.String("fathom: "+text))
		}
	}
}

// describeRecorder names the kinds that cannot be read, since there is no timeline to show them.
func describeRecorder(status *collect.Status) string {
	unreadable := sets.New[string]()
	why := ""

	for _, stream := range status.Streams {
		if stream.Err != nil && status.Err == nil {
			unreadable.Insert(stream.Resource.FullName())
			why = cmp.Or(why, collect.Explain(stream.Err))
		}
	}

	text := views.DescribeCollection(status)
	if why != "" {
		text += fmt.Sprintf(" (%s: %s)", why, figure.Some(sets.List(unreadable), 8))
	}

	return text
}
