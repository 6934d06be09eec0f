package logs

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers/feed"
)

// linkedTail is shorter than tailLines, since it is read whenever the cursor rests.
const linkedTail = 100

// Link implements pane.Linked. The filter and the display settings stay.
func (p *logsPane) Link(selected pane.Selection) tea.Cmd {
	ref, ok := kube.LogsOfSelection(selected)
	if !ok {
		ref = pane.Ref{View: "logs"}
	}

	ref.Linked, p.selected, p.retried = true, selected.Object, nil
	p.aim(ref)
	p.reopen()

	return nil
}

// Follow implements pane.Follower. A linked pane reopens as soon as the API server is back, which denies everything for a moment.
func (p *logsPane) Follow() tea.Cmd {
	const attempts, pause = 3, 5 * time.Second

	now, tries := p.env.Now(), len(p.retried)
	switch {
	case !p.Opened.Linked || p.state.Phase != feed.Denied:
	case tries == attempts:
		p.forbiddenIn = append(p.forbiddenIn, p.selected.Namespace)
		p.retried = nil
	case tries == 0 || now.Sub(p.retried[tries-1]) >= pause:
		p.retried = append(p.retried, now)
		p.reopen()
	}

	return nil
}

// HasNothingFor implements pane.Decliner. A refusal holds for its namespace, once it has outlasted the retries.
func (p *logsPane) HasNothingFor(selected pane.Selection) bool {
	_, hasLogs := kube.LogsOfSelection(selected)
	isForbidden := slices.Contains(p.forbiddenIn, selected.Object.Namespace)
	lacksLogs := p.env.Lacks(views.Logs) != nil && p.env.Hub.API() == nil && p.env.LogsOnHost(selected.Object) == ""

	return !hasLogs || isForbidden || lacksLogs
}

// whyIdle says why a linked pane reads nothing, or returns "".
func (p *logsPane) whyIdle() string {
	switch hasPods := p.single() || p.Opened.Where != nil; {
	case !p.Opened.Linked:
		return ""
	case !hasPods:
		return "Select a pod, a workload or a Service to see its logs."
	}

	if err := p.env.Lacks(views.Objects | views.Logs); err != nil && p.env.LogsOnHost(p.Opened.Object) == "" {
		return "No logs: " + err.Error()
	}
	return ""
}

// Summary implements pane.Summarizer, with the first line of the newest record.
func (p *logsPane) Summary() []draw.Span {
	const nameWidth = 20
	p.hasFocus = false

	oldest := p.ring.End() - uint64(min(p.ring.Len(), linkedTail))
	for i := p.ring.End(); i > oldest; i-- {
		if line := p.ring.At(i - 1); !line.Marker && line.Text != "" && (!line.Continues() || i == oldest+1) {
			name := draw.Span{Text: safe.Sprintf("%s ", draw.Apart(p.shortScope(), nil, nameWidth)), Style: theme.Strong}
			return Readable([]draw.Span{name}, line, time.Time{})
		}
	}

	text, style := p.none()
	return []draw.Span{{Text: safe.String(text), Style: style}}
}

func (p *logsPane) shortScope() safe.Text {
	if p.selected.Name != "" {
		return safe.String(p.selected.Name)
	}

	return p.Title().Scope
}
