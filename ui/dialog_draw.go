package ui

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
)

// line is one row of a dialog's text.
type line struct {
	text  safe.Text
	style theme.Style
	glyph rune // in front of the text; 0 for none
	field bool // the text field follows the text
	gauge *chart.Gauge
	now   bool        // the step that is running
	spans []draw.Span // replaces text
}

// head says what the action applies to, and what it destroys. Names are never cut, because two long ones may differ only at the end.
func (d *dialog) head(width int) []line {
	var ls []line
	for _, t := range d.c.Identity {
		ls = append(ls, wrap(t.String(), width, theme.Dim)...)
	}
	var names []line
	const most = 6
	for i, t := range d.c.Targets {
		if i == most && len(d.c.Targets) > most+1 {
			names = append(names, line{text: safe.Sprintf("and %d more", len(d.c.Targets)-most), style: theme.Strong})
			break
		}
		names = append(names, whole(t.String(), width, theme.Strong)...)
	}

	// One name is the heading. Several could push the losses off the screen.
	switch losses := d.losses(width); {
	case len(d.c.Targets) == 1:
		return slices.Concat(ls, names, []line{{}}, losses)
	case len(losses) > 0:
		return slices.Concat(ls, losses, []line{{}}, names, []line{{}})
	default:
		return slices.Concat(ls, names, []line{{}})
	}
}

// losses returns what is destroyed, and a refusal that the user may override, which is about a loss too.
func (d *dialog) losses(width int) []line {
	if d.stage != ready || d.prepared.IsRefused() {
		return nil
	}

	var ls []line
	for _, lost := range slices.Concat(d.prepared.NoUndo, d.prepared.Lost) {
		ls = append(ls, wrap(lost, width, theme.Default)...)
	}
	if d.prepared.Denied != "" {
		ls = append(ls, wrap(d.prepared.Denied, width, theme.Bad)...)
	}

	return ls
}

// text returns the rows that can be scrolled, and the rows below them that are always visible.
func (d *dialog) text(m *Model, width int) (body, foot []line) {
	body = d.head(width)
	switch d.stage {
	case asking:
		if d.c.Note != "" {
			for l := range strings.SplitSeq(d.c.Note, "\n") {
				body = append(body, wrap(l, width, theme.Warn)...)
			}
			body = append(body, line{})
		}
		foot = append(wrap(d.c.Action.Input.Prompt+":", width, theme.Default), line{field: true})
	case preparing:
		body = append(body, line{text: safe.Lit("checking permissions and current state…"), style: theme.Info})
	case ready:
		if d.showsForecastDetails() {
			body = append(body, d.forecastDetails(width)...)
		} else if !d.prepared.IsRefused() {
			if d.c.Action.Table {
				body = append(body, tabular(d.prepared.Preview, width)...)
			} else {
				for _, p := range d.prepared.Preview {
					body = append(body, wrap(p, width, theme.Default)...)
				}
			}
			body = d.list.appendTo(body, width)
			if len(d.prepared.Detail) > 0 {
				body = append(body, line{})
			}
			body = append(body, d.detail.layOut(d.prepared.Detail, width)...)
		}
		if d.prepared.IsRefused() {
			body = append(body, wrap(d.prepared.Denied, width, theme.Bad)...)
		}
		if d.prepared.Denied != "" {
			body = append(body, d.keeps(width)...)
		}
		if d.prepared.IsRefused() {
			body = d.list.appendTo(body, width)
		}
		if d.list.changed() {
			foot = append(foot, line{}, line{text: safe.Lit("The selection has changed. Press Enter to update the plan."), style: theme.Strong})
		}
		if p := d.phrase(); p != "" {
			verb := "continue"
			if d.prepared.Denied != "" {
				verb = "do it anyway"
			}
			foot = append(foot, line{})
			if d.optional() {
				ways := d.words("")
				for i, w := range ways {
					if means := d.c.Action.Input.Means[w]; means != "" {
						ways[i] += " (" + means + ")"
					}
				}
				foot = append(foot, wrap(d.c.Action.Input.Prompt+": "+strings.Join(ways, ", "), width, theme.Dim)...)
			}
			foot = append(foot, toType(p, verb, width)...)
			if d.heed.waits(m.o.Now()) { // reserve the rows for it
				clear(foot[1:])
			}
			foot = slices.Insert(foot, 1, d.forecastLines(width)...)
		}
	case running:
		body = append(body, d.steps(m, width)...)
	case ended:
		if d.c.Checklist == nil || d.paper() == "" { // hundreds of steps would hide the report
			body = append(body, d.steps(m, width)...)
		}
		for _, o := range d.outs {
			first, rest, more := strings.Cut(o.Message, "\n")
			style := theme.Good
			if o.Status != actions.Done {
				style = theme.Bad
			}
			body = append(body, line{})
			body = append(body, wrap(first, width, style)...)
			if more {
				body = append(body, line{})
				body = append(body, verbatim(rest, width)...)
			}
		}
		body = append(body, d.keeps(width)...)
		foot = append(foot, d.restartLines(m, width)...)
		if a, ok := d.back(); ok {
			foot = append(foot, line{}, line{text: safe.Sprintf("%s? Press u.", a.Title), style: theme.Strong})
		}
	}
	if d.err != "" {
		foot = append(foot, wrap(d.err, width, theme.Bad)...)
	}
	return body, foot
}

// aside returns the text for the row above the hint.
func (d *dialog) aside(now time.Time) safe.Text {
	switch {
	case !d.typing():
	case d.heed.strays && d.heed.early:
		return safe.Lit("Input typed before this prompt appeared was ignored. Type it again.")
	case d.heed.strays:
		if p := d.phrase(); p == yes {
			return safe.Lit("Type only y, then press Enter.")
		} else if p != "" && !strings.Contains(p, " ") {
			return safe.Sprintf("Type the whole word: %s", p)
		}
		return safe.Lit("Type the full text.")
	case !d.heed.shown && now.Sub(d.heed.drawn) > slowTerminal:
		return safe.Lit("waiting for the terminal…")
	}
	return safe.Text{}
}

// slowTerminal is how long a terminal may take to show a dialog before the dialog says that it is waiting for the
// terminal.
const slowTerminal = time.Second

// keeps tells the user that the input is not lost.
func (d *dialog) keeps(width int) []line {
	kept := d.kept()
	if kept == "" {
		return nil
	}
	return append([]line{{}}, wrap(kept, width, theme.Info)...)
}

// steps shows the requests of a run and its progress.
func (d *dialog) steps(m *Model, width int) []line {
	g := m.o.Theme.Glyphs()
	if len(d.progress.Steps) == 0 {
		if d.stage == ended {
			return nil
		}
		return []line{{text: safe.Lit("rechecking the current state…"), style: theme.Info}}
	}
	if len(d.progress.Steps) == 1 && d.c.Action.Steps == nil {
		if d.stage == ended {
			return nil
		}
		doing := safe.Lit("request sent; waiting for the response…")
		if s := d.progress.Steps[0].Doing; s != "" {
			doing = safe.Sprintf("%s…", s)
		}
		return append([]line{{text: doing, style: theme.Info}}, elapsed(m.o.Now(), d.progress.Steps[0])...)
	}
	const indent = 2
	var ls []line
	for _, s := range d.progress.Steps {
		switch {
		case s.Phase == actions.Waiting:
			ls = append(ls, bullet(g.Pending, theme.Dim, wrap(s.Title, width-indent, theme.Dim))...)
		case s.Phase == actions.Running:
			at := bullet(g.Cursor, theme.Strong, wrap(s.Title, width-indent, theme.Strong))
			at[0].now = true
			ls = append(ls, at...)
			if s.Doing != "" {
				ls = append(ls, bullet(' ', theme.Default, wrap(s.Doing, width-indent, theme.Info))...)
			}
			ls = append(ls, bullet(' ', theme.Default, elapsed(m.o.Now(), s))...)
		case s.Status == actions.Done:
			ls = append(ls, bullet(g.Good, theme.Good, wrap(fmt.Sprintf("%s (%s)", firstLine(s.Message), took(s.Took)), width-indent, theme.Default))...)
		default:
			ls = append(ls, bullet(g.Bad, theme.Bad, wrap(fmt.Sprintf("%s: %s", s.Title, s.Status), width-indent, theme.Bad))...)
		}
	}
	return ls
}

func firstLine(s string) string {
	first, _, _ := strings.Cut(s, "\n")
	return first
}

// bullet indents lines and puts a glyph in front of the first one.
func bullet(glyph rune, style theme.Style, ls []line) []line {
	for i := range ls {
		ls[i].glyph = ' '
		if i == 0 {
			ls[i].glyph = glyph
		}
		if ls[i].style == theme.Default {
			ls[i].style = style
		}
	}
	return ls
}

// elapsed says how long a request has been running, and how long it will take if that is known.
func elapsed(now time.Time, s actions.StepProgress) []line {
	so := now.Sub(s.Began)
	switch {
	case s.Phase == actions.Running && s.Total > 0:
		return []line{{gauge: &chart.Gauge{Value: float64(s.Done), Total: float64(s.Total),
			Label: safe.Sprintf("%s of %s, for %s", percent(s), figure.Bytes(s.Total), took(so))}}}
	case s.Phase != actions.Running || so < time.Second:
		return nil
	case s.Expect == 0:
		return []line{{text: safe.Sprintf("for %s", took(so)), style: theme.Info}}
	case so > s.Expect:
		return []line{{text: safe.Sprintf("running for %s; expected about %s", took(so), took(s.Expect)), style: theme.Warn}}
	}
	return []line{{gauge: &chart.Gauge{Value: so.Seconds(), Total: s.Expect.Seconds(), Label: safe.Sprintf("%s of about %s (estimated from size)", took(so), took(s.Expect))}}}
}

// percent formats the progress of a step that reports it.
func percent(s actions.StepProgress) string { return fmt.Sprintf("%d %%", 100*s.Done/s.Total) }

func took(d time.Duration) string {
	if d < 10*time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return d.Round(time.Second).String()
}

// wrap is [draw.Wrap] for the rows of a dialog.
func wrap(s string, width int, st theme.Style) []line {
	var ls []line
	for _, t := range draw.Wrap(s, width) {
		ls = append(ls, line{text: t, style: st})
	}
	return ls
}

// tabular formats the sentences of a preview, and its lines with a tab as a table. The first column is never cut.
func tabular(sentences []string, width int) (ls []line) {
	const gap, rest = 2, 34
	first := 0
	for _, s := range sentences { // a longer name has a row of its own
		if name, _, ok := strings.Cut(s, "\t"); ok && safe.String(name).Width() <= max(width/2, width-rest) {
			first = max(first, safe.String(name).Width())
		}
	}
	table := false
	for _, s := range sentences {
		name, rest, ok := strings.Cut(s, "\t")
		if ok != table {
			ls = append(ls, line{})
		}
		if table = ok; !ok {
			ls = append(ls, wrap(s, width, theme.Default)...)
			continue
		}
		at := safe.String(name)
		if at.Width() > first {
			ls = append(ls, whole(name, width, theme.Strong)...)
			at = safe.Text{}
		}
		for _, t := range draw.Wrap(rest, width-first-gap) {
			pad := safe.String(strings.Repeat(" ", first-at.Width()+gap))
			ls = append(ls, line{spans: []draw.Span{{Text: at, Style: theme.Strong}, {Text: pad}, {Text: t}}})
			at = safe.Text{}
		}
	}
	return ls
}

// verbatim keeps line breaks and spaces, for text that the user copies. Longer lines continue in the next row.
func verbatim(s string, width int) []line {
	var ls []line
	for _, l := range strings.Split(s, "\n") {
		ls = append(ls, whole(l, width, theme.Value)...)
	}
	return ls
}

// whole formats one line of untrusted text, keeping its spaces. A longer line continues in the next row.
func whole(l string, width int, st theme.Style) (ls []line) {
	l = mask.Line(l) // before it is split into pieces
	for safe.String(l).Width() > width && width > 0 {
		n := draw.Cells(l, width)
		ls = append(ls, line{text: safe.String(l[:n]), style: st})
		l = l[n:]
	}
	return append(ls, line{text: safe.String(l), style: st})
}

// maxPhrase is the maximum number of rows for the phrase to type, so that there is room for the text field. A longer
// phrase appears in full in the text above, which can be scrolled.
const maxPhrase = 6

// toType tells the user what to type, followed by the text field. The phrase is never cut, because nobody could type it
// then.
func toType(phrase, verb string, width int) []line {
	style := theme.Danger
	if phrase == yes {
		style = theme.Strong
	}
	if l := whole(fmt.Sprintf("Type %s to %s:", phrase, verb), width, style); len(l) == 1 {
		if l[0].text.Width()+safe.String(phrase).Width()+8 <= width {
			l[0].field = true
			return l
		}
		return append(l, line{field: true})
	}
	rows := whole(phrase, width, theme.Strong)
	ls := append([]line{{text: safe.Sprintf("Type this to %s:", verb), style: theme.Danger}}, rows[:min(len(rows), maxPhrase)]...)
	return append(ls, line{field: true})
}

func (d *dialog) draw(m *Model, a draw.Area) {
	if d.heed.question == 0 {
		m.asked++
		d.heed.question, d.heed.drawn = m.asked, m.o.Now()
	}
	d.heed.waits(m.o.Now())
	d.sync()
	w := min(a.W()-2, 76)
	if d.stage == ended && d.paper() != "" {
		w = min(a.W()-2, 132) // lines for copying should not be broken
	}
	if d.stage == ready && (d.c.Action.Table || len(d.prepared.Detail) > 0 || len(d.prepared.Items) > 0) {
		w = min(a.W()-2, 120)
	}
	body, foot := d.text(m, w-4)
	h := min(len(body)+len(foot)+4, a.H())
	x, y := (a.W()-w)/2, (a.H()-h)/2
	if h == a.H() || w == a.W()-2 { // its border would be right next to the pane's
		a.Clear()
	}
	box := a.Sub(draw.Rect{X: x, Y: y, W: w, H: h})
	box.Clear()
	style := theme.Strong
	if d.c.Action.Risk == actions.Critical || d.prepared.ByName || d.prepared.Override != "" {
		style = theme.Danger
	}
	title := safe.Sprintf(" %s ", d.c.Action.Title)
	if n := len(d.c.Targets); n > 1 {
		title = safe.Sprintf(" %s (%d) ", d.c.Action.Title, n)
	}
	room := max(0, h-4-len(foot))
	d.lines, d.page = len(body), room
	if d.follow {
		d.top = newest(body) + 3 - room // the running step, and everything below it
	}
	d.clamp()
	right := d.more()
	const leastName = 8 // cells
	if free := w - 10 - title.Width() - draw.SpansWidth(right); m.o.Theme.Marked() && (right == nil || free >= leastName) {
		id := m.source().Identity()
		name := draw.Apart(id.Context, id.Others, free) // the title is always readable
		right = append(right, draw.Span{Text: safe.Sprintf(" %s ", name), Style: theme.Place})
	}
	in := box.Box([]draw.Span{{Text: title, Style: style}}, right, true, m.o.Theme)
	body = body[d.top:min(len(body), d.top+room)]
	d.cursorX, d.cursorY = 0, 0
	field, from := -1, 1
	for i, l := range append(body[:len(body):len(body)], foot...) {
		d.drawLine(m, in, i, l)
		if l.field {
			if field = i; !l.text.IsEmpty() {
				from = l.text.Width() + 2
			}
		}
	}
	if d.canSelect() {
		d.list.drawBoxes(in, d.scroller, m.o.Theme.Glyphs().Cursor)
	}
	if d.typing() && field >= 0 {
		line := in.Sub(draw.Rect{W: in.W() - 1, H: in.H()})
		before, behind := seen(&d.input.Model, line.W()-from)
		at := line.Text(from, field, d.input.style(theme.Value|theme.Under), before)
		end := line.Text(at, field, theme.Value|theme.Under, safe.Sprintf("%s ", behind))
		switch empty := before.IsEmpty() && behind.IsEmpty(); {
		case empty && d.stage == asking && len(d.complete) == 0:
			line.Text(end, field, theme.Dim, safe.String(d.c.Action.Input.Example))
		case behind.IsEmpty() && (d.stage == asking || !empty):
			drawCompletions(line, end-1, field, d.input.Value(), d.complete)
		}
		// The cursor goes where the next character appears: +1 for the dialog's border, +2 for the border and the
		// header row above the body.
		d.cursorX, d.cursorY = x+1+at, y+field+2
	}
	in.Text(1, in.H()-2, theme.Info, d.aside(m.o.Now()))
	in.Text(1, in.H()-1, theme.Dim, d.withForecastHint(m, d.hint(m.o.Now())))
}

// newest returns the row of the running step, or the end if there is none.
func newest(body []line) int {
	for i, l := range body {
		if l.now {
			return i
		}
	}
	return len(body)
}

func (d *dialog) drawLine(m *Model, in draw.Area, y int, l line) {
	x := 1
	if l.glyph != 0 {
		in.Glyph(x, y, l.style, l.glyph)
		x += 2
	}
	if l.gauge != nil {
		chart.Bar(in, m.o.Theme, x, y, min(in.W()-x-1, 60), *l.gauge)
		return
	}
	if l.spans != nil {
		in.Spans(x, y, max(in.W()-x-1, 0), l.spans)
		return
	}
	in.Text(x, y, l.style, l.text)
}

// more indicates in the border that there is more text to scroll to.
func (d *dialog) more() []draw.Span {
	if d.lines <= d.page {
		return nil
	}
	return []draw.Span{{Text: safe.Sprintf(" %d-%d of %d lines, arrows scroll ", d.top+1, min(d.lines, d.top+d.page), d.lines), Style: theme.Warn}}
}

// hint says which keys work in the dialog.
func (d *dialog) hint(now time.Time) safe.Text {
	switch {
	case d.stage == running && d.stopping:
		return safe.Lit("stopping after the current step   Esc hides this dialog")
	case d.stage == running && d.canStop():
		return safe.Lit("s: stop after this step   Esc: continue in the background")
	case d.stage == running:
		return safe.Lit("Esc: continue in the background")
	case d.canSelect() && !d.heed.waits(now):
		return safe.Lit("Up, Down: move   Space: select or deselect   Esc: cancel")
	case d.again():
		return safe.Lit("Enter: back to the editor   Esc: close")
	case d.stage == ended && d.paper() != "":
		return safe.Lit("c copies   Esc closes")
	case d.stage == ended, d.stage == ready && d.phrase() == "":
		return safe.Lit("Esc closes")
	case d.typing() && !d.heed.waits(now) && len(d.complete) > 0 && (d.stage == asking || d.input.Value() != ""):
		return safe.Lit("Enter: continue   Tab: complete   Esc: cancel")
	case d.typing() && !d.heed.waits(now):
		return safe.Lit("Enter: continue   Esc: cancel")
	}
	return safe.Lit("Esc cancels")
}
