package members

import (
	"cmp"
	"fmt"
	"strings"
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
	if part < leastDetail {
		part = 0
	}
	y += p.drawFindings(a.Sub(draw.Rect{Y: y, W: a.W(), H: rest - part}), now)
	if part > 0 {
		p.drawPart(a.Sub(draw.Rect{Y: y, W: a.W(), H: a.H() - y}), m, now)
	}
}

// drawHead says whether etcd can commit, and how many members can fail. It returns how many lines it used, which depends only on the
// height.
func (p *members) drawHead(a draw.Area, now time.Time) int {
	if a.H() < 8 {
		return 0 // the rows are more important
	}
	low := a.H() < 14
	a.Spans(0, 0, a.W(), p.summary(now, low))
	if low {
		return 1
	}
	if w := p.etcd.Quorum.Words(); len(w) > 0 && !p.etcd.Kine {
		style := theme.Dim
		if len(w) > 1 || p.etcd.Quorum.Voters == 1 {
			style = theme.Default // something is wrong
		}
		a.Text(2, 1, style, safe.String(strings.Join(w, "; ")))
	}
	return 2
}

// summary returns the most important line: whether there is a quorum, and who leads. Unless it is alone, the line below it says how many
// members can fail.
func (p *members) summary(now time.Time, alone bool) []draw.Span {
	q, g := &p.etcd.Quorum, p.Env.Theme.Glyphs()
	line := detail.Headline(p.Env.Theme)
	switch {
	case p.etcd.Kine:
		line.Say(theme.Warn, "%c %s", g.Warn, q.Why)
		return line.Spans
	case !q.Has && !p.etcd.Polled:
		line.Say(theme.Pending, "%c connecting to %d members", g.Pending, len(p.etcd.Members))
	case !q.Has && !q.Lost:
		line.Say(theme.Pending, "%c quorum unknown", g.Pending)
		line.Say(theme.Default, "%s", q.Why)
	case q.NoAnswer():
		line.Say(theme.Bad, "%c reachable 0/%d", g.Bad, q.Voters)
		line.Say(theme.Bad, "%s", q.Why)
	case !q.Has:
		line.Say(theme.Bad, "%c no quorum %d/%d", g.Bad, q.Reachable, q.Voters)
		line.Say(theme.Bad, "%s", q.Why)
	case q.CanLose < (q.Voters-1)/2:
		line.Say(theme.Warn, "%c quorum %d/%d", g.Warn, q.Reachable, q.Voters)
	default:
		line.Say(theme.Good, "%c quorum %d/%d", g.Good, q.Reachable, q.Voters)
	}
	switch {
	case !q.Has || q.Voters == 1:
	case q.CanLose == 0:
		line.Say(theme.Warn, "no more can fail")
	case alone:
		line.Say(theme.Default, "%d can fail", q.CanLose)
	}
	switch {
	case q.Leader != 0:
		line.Say(theme.Strong, "leader %s", cmp.Or(q.LeaderName, fmt.Sprintf("%x", q.Leader)))
		seen := ""
		if q.Changes == 0 {
			seen = "at least " // it was already the leader when fathom started
		}
		line.Say(theme.Default, "for %s%s", seen, figure.Age(now.Sub(q.LeaderSince)))
	case q.Has:
		line.Say(theme.Bad, "no leader")
	}
	line.Say(theme.Default, "term %d", q.Term)
	line.Say(theme.Dim, "changes %d", q.Changes)
	return line.Spans
}

// drawFindings draws the worst findings in one line each and, if there is space, what to do about them. It returns how many lines it
// used.
func (p *members) drawFindings(a draw.Area, now time.Time) int {
	h, all := a.H(), p.etcd.Findings
	if h <= 0 {
		return 0
	}
	if len(all) == 0 {
		if p.etcd.Polled && p.etcd.Quorum.Has {
			text := safe.Lit("no problems found")
			if n := len(p.advice.Advice); n > 0 {
				text = safe.Sprintf("no problems found; version advisories: %d (w)", n)
			}
			a.Glyph(0, 0, theme.Good, p.Env.Theme.Glyphs().Good)
			a.Text(2, 0, theme.Dim, text)
		}
		return 1
	}
	shown, spare := all, h-len(all)
	if spare < 0 {
		shown, spare = all[:h-1], 0
		a.Text(2, h-1, theme.Dim, safe.Sprintf("and %d more: press w for all findings", len(all)-len(shown)))
	}
	y := 0
	for i := range shown {
		f := &shown[i]
		style := views.FindingLevel(f.Severity)
		a.Glyph(0, y, style, p.Env.Theme.StateGlyph(style))
		age := safe.String(figure.Age(max(0, now.Sub(f.Since))))
		a.Sub(draw.Rect{W: max(0, a.W()-age.Width()-1), H: h}).Text(2, y, style, safe.String(f.Why))
		a.TextAligned(a.W()-age.Width(), y, age.Width(), draw.Right, theme.Dim, age)
		if y++; f.Next == "" || spare == 0 || i+1 < len(shown) && shown[i+1].Next == f.Next { // show the same advice only once
			continue
		}
		a.Text(4, y, theme.Key, safe.Lit("fix:"))
		end := list.Sentence(a.Sub(draw.Rect{X: 9, W: a.W() - 11, H: h}), y, min(spare, 3), theme.Default, f.Next)
		spare, y = spare-(end-y), end
	}
	if len(shown) < len(all) {
		y = h
	}
	return y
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
	f.Text(l.At.Format("15:04:05"), style, fmt.Sprintf("term %d: %s, %s ago", l.Term, leadershipText(l), figure.Age(max(0, now.Sub(l.At)))))
	switch {
	case l.First:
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
