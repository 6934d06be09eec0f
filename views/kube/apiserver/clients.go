package apiserver

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"fathom/analysis/apiload"
	"fathom/internal/figure"
	"fathom/internal/moment"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/auditlog"
	"fathom/watchers/feed"
)

// recentOnNode is how much of a node's log is read by default. It may have 10 GB, and the question is who loads it now.
const recentOnNode = 15 * time.Minute

type clientRow struct {
	*apiload.Client
	id    string
	place int
}

func (r *clientRow) ID() string           { return r.id }
func (r *clientRow) GetNamespace() string { return "" }
func (r *clientRow) GetName() string      { return r.User }

func (b *board) readClients(ctx context.Context, env *views.Env, ref pane.Ref) {
	progress := func(percent int) {
		if ctx.Err() == nil {
			b.rows.Mark(feed.State{Phase: feed.Connecting, Doing: fmt.Sprintf("reading the audit log: %d%%", percent)})
		}
	}
	progress(0)

	var found apiload.Clients
	covered, err := readPeriod(ctx, env, ref, progress, found.Add)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		b.rows.Set(feed.State{Phase: feed.Unsupported, Why: err.Error()})
		b.page.Store(&page{err: err})
		return
	}

	sorted, now := found.Sorted(), env.Now()
	rows := make([]feed.Row, len(sorted))
	for i, c := range sorted {
		rows[i] = &clientRow{c, strings.Join([]string{c.User, c.Agent, c.Verb, c.Resource}, "\x00"), i}
	}

	headline := describeTop(sorted)
	if covered.EndsBeforeSince() {
		headline = "The audit log ends before this period begins."
	}

	b.rows.Set(views.ReadState(now, nil), rows...)
	b.page.Store(&page{headline: headline, style: theme.Strong, facts: covered.Describe(), readAt: now, printable: true})
}

// readPeriod visits the events of the period that a view asks for.
func readPeriod(ctx context.Context, env *views.Env, ref pane.Ref, progress func(int), visit func(*auditlog.Event)) (*auditlog.Coverage, error) {
	log, err := env.AuditLog()
	if err != nil {
		return nil, err
	}

	options := auditlog.Options{Since: ref.Since, Progress: progress}
	if log.Node != "" && options.Since.IsZero() {
		options.Since = time.Now().Add(-recentOnNode)
	}

	covered, err := log.Read(ctx, options, visit)
	if err != nil || !covered.EndsBeforeSince() {
		return covered, err
	}

	// Only now is the log's date known, and nothing was visited. A log that reaches today may still be written.
	endsToday := covered.To.Local().Format(time.DateOnly) == env.Now().Local().Format(time.DateOnly)
	if log.Node != "" || endsToday {
		return covered, nil
	}

	since, isTimeOfDay, err := moment.TimeOfDayIn(ref.SinceText, covered.From, covered.To)
	if !isTimeOfDay {
		return covered, err
	}

	options.Since = since
	return log.Read(ctx, options, visit)
}

func describeTop(sorted []*apiload.Client) string {
	var requests int64
	var total time.Duration
	var top *apiload.Client

	for _, c := range sorted {
		if c.IsOwnScrape() {
			continue
		}

		requests, total = requests+c.Requests(), total+c.Time
		if top == nil && c.User != apiload.Others {
			top = c
		}
	}

	all := figure.Plural(int(requests), "logged request")
	if total == 0 || top == nil {
		return all + "."
	}

	return fmt.Sprintf("%s: %s %s takes %.0f%% of the time of %s.", top.User, top.Verb, top.Resource,
		100*top.Time.Seconds()/total.Seconds(), all)
}

func clientsSpec() list.Spec {
	type R = *clientRow

	count := func(title, key string, get func(R) int64) list.Column {
		return list.Quantity(title, key, func(r R) (int64, bool) { return get(r), true }, appendCount).WithWidth(len(title)).WithMax(11)
	}

	user := list.Word("USER", "user", func(r R) string { return r.User }).Styled(theme.Strong)
	user.Drawn = func(r feed.Row) string { return kube.ShortUser(r.(R).User) }

	return list.Spec{
		One: "client", None: "The audit log has no requests in this period.", Whole: describeClient,
		Order: func(a, b feed.Row) int { return cmp.Compare(a.(R).place, b.(R).place) },
		Columns: []list.Column{
			user.Names().WithMin(24).WithWidth(28).WithMax(56).WithPriority(0).Long(),
			list.Word("AGENT", "agent", func(r R) string { return r.Agent }).WithMin(14).WithMax(32).WithPriority(4),
			list.Word("VERB", "verb", func(r R) string { return r.Verb }).WithWidth(6).WithMax(16).WithPriority(0),
			list.Word("RESOURCE", "resource", func(r R) string { return r.Resource }).WithMin(14).WithMax(40).WithPriority(0),
			count("COUNT", "requests", R.Requests).WithPriority(0),
			list.Quantity("TIME", "timeMicroseconds", func(r R) (int64, bool) { return r.Time.Microseconds(), true },
				appendMicroseconds).WithPriority(0),
			count("403", "forbidden", func(r R) int64 { return r.Forbidden }).WithPriority(1),
			count("429", "rejected", func(r R) int64 { return r.Throttled }).WithPriority(1),
			count("5XX", "errors", func(r R) int64 { return r.Failed }).OnlyWide(),
			count("UNPAGED", "unpagedLists", func(r R) int64 { return r.Unpaged }).WithPriority(2),
			list.Word("DEPRECATED", "deprecated", R.deprecation).Styled(theme.Warn).WithPriority(5).JSON(func(r feed.Row) any { return r.(R).Deprecated }),
			list.Data("removedRelease", func(r R) any { return r.RemovedIn }),
			list.When("LAST", "lastAt", func(r R) time.Time { return r.Last }).OnlyWide(),
			list.Word("SOURCE IP", "sourceIP", func(r R) string { return r.Source }).OnlyWide(),
			list.Word("SLOWEST", "slowestURL", func(r R) string { return r.Example }).OnlyWide(),
		},
	}
}

// deprecation returns the release that removes the API, if there is one.
func (r *clientRow) deprecation() string {
	if !r.Deprecated {
		return ""
	}

	return cmp.Or(r.RemovedIn, "yes")
}

func describeClient(row feed.Row) list.Whole {
	r := row.(*clientRow)
	if r.User == apiload.Others {
		return list.Whole{Title: r.User, Text: "The smallest groups were added up to bound memory, so other rows may lack a few requests."}
	}

	text := kube.JoinWith(r.Agent, " from ", r.Source) + ", last at " + figure.Clock(r.Last)
	if r.Deprecated {
		text += "; " + kube.JoinWith("deprecated API", ", removed in ", r.RemovedIn)
	}

	example := list.WholeFact{Name: "example", Text: r.Example}
	if r.Slowest > 0 {
		example.Name = "slowest (" + figure.RTT(r.Slowest) + ")"
	}

	return list.Whole{Title: r.User, Text: text, More: []list.WholeFact{example}}
}
