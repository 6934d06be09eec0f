package members

import (
	"cmp"
	"fmt"
	"time"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/list"
	"fathom/watchers/etcd"
)

const (
	leastDetail = 6   // minimum height of the selected member's details, with the line above them
	oneHeadline = 68  // width from which on the quorum and the leader share a line
	twoColumns  = 140 // width from which on the timeline is next to the details
)

// Draw implements Pane: the quorum, the members, the problems, and details of the selected member. Parts that come and go are below the
// members, so that these do not move.
func (p *members) Draw(a draw.Area, focused bool) {
	if p.etcd.Gen == 0 || p.etcd.Kine && len(p.etcd.Members) == 0 {
		p.DrawTable(a, draw.Rect{W: a.W(), H: a.H()}, focused)
		return
	}
	now := p.Env.Now()
	m := list.Selected[*etcd.MemberRow](p.Pane)
	y := p.drawHead(a, now)
	if p.zoomed && (m != nil || p.timeline) {
		p.drawPart(a.Sub(draw.Rect{Y: y, W: a.W(), H: a.H() - y}), m, now)
		return
	}
	rows := min(max(p.Shown.Len(), 1)+1, a.H()-y) // including the header
	p.DrawTable(a, draw.Rect{Y: y, W: a.W(), H: rows}, focused)
	y += rows
	rest := a.H() - y
	part := rest - max(1, rest/3) // minimum height of the details
	compact := part < leastDetail || p.Opened.Linked && a.H() < 20
	if compact {
		part = 0
	}
	y += p.drawFindings(a.Sub(draw.Rect{Y: y, W: a.W(), H: rest - part}), m, now)
	if below := a.Sub(draw.Rect{Y: y, W: a.W(), H: a.H() - y}); !compact || p.timeline {
		p.drawPart(below, m, now)
	} else if m != nil {
		p.drawTrends(below, m, now)
	}
}

// drawHead draws the quorum line and the strip of leaders. It returns how many lines it used, which depends only on the size.
func (p *members) drawHead(a draw.Area, now time.Time) int {
	if a.H() < 6 {
		return 0 // the rows are more important
	}

	lines := [][]draw.Span{p.Summary()}
	isTight := a.H() < 8 || p.zoomed && a.H() < 20
	if a.W() < oneHeadline && !isTight {
		quorum, leader := detail.Headline(p.Env.Theme), detail.Headline(p.Env.Theme)
		p.sayQuorum(&quorum)
		p.sayLeader(&leader, now)
		lines = [][]draw.Span{quorum.Spans, leader.Spans}
	}

	if p.etcd.FromPods {
		lines = append(lines, []draw.Span{detail.Span(theme.Dim, "source: metrics and pod logs, through port-forwards")})
	}

	for y, line := range lines {
		a.Spans(2*min(y, 1), y, a.W(), line)
	}
	if isTight {
		return len(lines)
	}

	p.drawStrip(a, len(lines), now)
	return len(lines) + 1
}

// Summary implements pane.Summarizer: whether there is a quorum, and who leads.
func (p *members) Summary() []draw.Span {
	line := detail.Headline(p.Env.Theme)
	p.sayQuorum(&line)
	p.sayLeader(&line, p.Env.Now())

	return line.Spans
}

func (p *members) sayQuorum(line *detail.Clauses) {
	q, g := &p.etcd.Quorum, p.Env.Theme.Glyphs()
	switch {
	case p.etcd.Kine:
		line.Say(theme.Warn, "%c %s", g.Warn, q.Why)
		return
	case !q.Has && !p.etcd.Polled:
		line.Say(theme.Pending, "%c connecting to %d members", g.Pending, len(p.etcd.Members))
	case !q.Has && !q.Lost:
		line.Say(theme.Pending, "%c quorum unknown", g.Pending)
		line.Say(theme.Default, "%s", q.Why)
	case q.NoAnswer():
		line.Say(theme.Bad, "%c reachable 0/%d", g.Bad, q.Voters)
		line.Say(theme.Bad, "%s", q.Why)
	case !q.Has:
		line.Say(theme.Bad, "%c no quorum %d/%d", g.Bad, q.Up(), q.Voters)
		line.Say(theme.Bad, "%s", q.Why)
	case q.Unknown > 0 && q.Up()+q.Unknown == q.Voters:
		line.Say(theme.Good, "%c quorum", g.Good)
		line.Say(theme.Default, "%d of %d members unknown", q.Unknown, q.Voters)
		return
	case q.CanLose < (q.Voters-1)/2:
		line.Say(theme.Warn, "%c quorum %d/%d", g.Warn, q.Up(), q.Voters)
	default:
		line.Say(theme.Good, "%c quorum %d/%d", g.Good, q.Up(), q.Voters)
	}
	switch {
	case !q.Has || q.Voters == 1:
	case q.ToleranceUnknown(): // the others may be out of reach only from here
		line.Say(theme.Warn, "failure tolerance unknown")
	case q.CanLose == 0:
		line.Say(theme.Warn, "no more can fail")
	default:
		line.Say(theme.Default, "%d can fail", q.CanLose)
	}
}

func (p *members) sayLeader(line *detail.Clauses, now time.Time) {
	q := &p.etcd.Quorum
	switch {
	case p.etcd.Kine:
		return
	case q.Leader != 0:
		line.Say(theme.Strong, "leader %s", cmp.Or(q.LeaderName, fmt.Sprintf("%x", q.Leader)))
	case q.Has && p.etcd.FromPods:
		line.Say(theme.Dim, "leader unknown")
	case q.Has:
		line.Say(theme.Bad, "no leader")
	}

	line.Say(theme.Default, "term %s", termText(q.Term))
	if q.Leader != 0 && q.Changes > 0 { // otherwise it was elected before fathom started
		line.Say(theme.Dim, "for %s", figure.Age(now.Sub(q.LeaderSince)))
	}
}

// drawPart draws the selected member with its graphs, the timeline, or both if there is space.
func (p *members) drawPart(a draw.Area, m *etcd.MemberRow, now time.Time) {
	if p.timeline || m == nil {
		p.drawTimeline(a, now, p.scroll)
		return
	}
	graphs := p.drawGraphs(a, m, now)
	a = a.Sub(draw.Rect{W: a.W(), H: a.H() - graphs})
	if a.W() >= twoColumns {
		w := min(a.W()*11/20, 112)
		p.drawDetail(a.Sub(draw.Rect{W: w - 2, H: a.H()}), m, graphs > 0, now)
		right := a.Sub(draw.Rect{X: w, W: a.W() - w, H: a.H()})
		advice := 0
		if len(p.advice.Advice) > 0 && a.H() >= 16 {
			advice = p.drawAdvice(right.Sub(draw.Rect{W: right.W(), H: max(a.H()/2, a.H()-leastDetail-1)})) + 1
		}
		p.drawTimeline(right.Sub(draw.Rect{Y: advice, W: right.W(), H: a.H() - advice}), now, 0)
		return
	}
	h := p.drawDetail(a, m, graphs > 0, now)
	if rest := a.H() - h - 1; rest >= 4 {
		p.drawTimeline(a.Sub(draw.Rect{Y: h + 1, W: a.W(), H: rest}), now, 0)
	}
}

// drawAdvice draws the advice for the members' versions, in whole sentences as far as there is space. It returns how many lines it used.
func (p *members) drawAdvice(a draw.Area) int {
	list.Rule(a, p.Env.Theme, 0, safe.Lit("versions"), safe.Lit("w shows details"))
	y := 1
	for i, x := range p.advice.Advice {
		rest := len(p.advice.Advice) - i
		if y+1 == a.H() && rest > 1 {
			a.Text(2, y, theme.Dim, safe.Sprintf("and %d more", rest))
			return a.H()
		}
		style := views.FindingLevel(x.Severity)
		a.Glyph(0, y, style, p.Env.Theme.StateGlyph(style))
		y = list.Sentence(a.Sub(draw.Rect{X: 2, W: a.W() - 2, H: a.H()}), y, max(1, a.H()-y-rest+1), style, x.Why)
	}
	return y
}

// drawTimeline draws every term and leader since fathom started, newest first, each with what happened before the election. It only
// creates the lines down to the last visible one.
func (p *members) drawTimeline(a draw.Area, now time.Time, from int) {
	if a.H() <= 0 {
		return
	}
	n := len(p.etcd.Timeline)
	right := safe.Text{}
	if n > 1 {
		right = safe.Sprintf("changes seen: %d", n-1)
	}
	list.Rule(a, p.Env.Theme, 0, safe.Lit("leader history"), right)
	body := a.Sub(draw.Rect{Y: 1, W: a.W(), H: a.H() - 1})
	f := &detail.Facts{Width: a.W(), Label: 10}
	for i := n - 1; i >= 0 && len(f.Lines) < from+body.H()+1; i-- {
		l := &p.etcd.Timeline[i]
		p.leadershipFacts(f, l, l.Without > 0 || i > 0 && p.etcd.Timeline[i-1].Leader == 0, now)
	}
	if n == 0 {
		text := "no leader observed yet"
		if p.etcd.Kine {
			text = "not applicable: kine does not use Raft"
		}
		f.Text("", theme.Dim, text)
	}
	if from > 0 {
		p.scroll = f.Clamp(from, body.H())
		from = p.scroll
	}
	f.Draw(body, p.Env.Theme, from)
}

// leadershipFacts adds the lines of a change of leadership. follows means that it ends a period without a leader, which has the same
// causes.
func (p *members) leadershipFacts(f *detail.Facts, l *etcd.Leadership, follows bool, now time.Time) {
	style := theme.Strong
	if l.Leader == 0 {
		style = theme.Bad
	}
	f.Text(l.At.Format("15:04:05"), style,
		fmt.Sprintf("term %s: %s, %s ago", termText(l.Term), leadershipText(l), figure.Age(max(0, now.Sub(l.At)))))
	switch {
	case l.First, l.Logged:
	case len(l.Before) > 0:
		f.Text("   before", theme.Warn, l.Before[0])
		f.Text("", theme.Default, l.Before[1:]...)
	case l.Moved || follows:
	default:
		f.Text("", theme.Dim, "no cause observed"+p.blind())
	}
}

// blind says what could not be observed.
func (p *members) blind() string {
	for _, m := range p.etcd.Members {
		if m.Metrics == nil && m.Role != etcd.Unstarted {
			return " (no metrics from " + m.GetName() + ", so a slow disk or failed heartbeats cannot be detected)"
		}
	}
	return ": no sign of a slow disk, failed heartbeats or a member outage"
}

func leadershipText(l *etcd.Leadership) string {
	name := cmp.Or(l.LeaderName, fmt.Sprintf("%x", l.Leader))
	from := cmp.Or(l.FromName, fmt.Sprintf("%x", l.From))
	text := ""
	switch {
	case l.Leader == 0 && l.From != 0:
		return from + " lost leadership; no new leader"
	case l.Leader == 0:
		return "no leader"
	case l.First:
		return name + " was already leader when fathom started"
	case l.Moved && l.From != 0:
		text = fmt.Sprintf("fathom transferred leadership from %s to %s", from, name)
	case l.From == l.Leader:
		text = name + " was re-elected"
	case l.From != 0:
		text = fmt.Sprintf("%s became leader in place of %s", name, from)
	default:
		text = name + " became leader"
	}
	if l.Without > 0 {
		text += fmt.Sprintf(" (%s without a leader)", figure.RTT(l.Without))
	}
	return text
}
