package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/keymap"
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

// head names the targets where there is no plan to do that. Names are never cut, because two long ones may differ only at the end.
func (d *dialog) head(width int) []line {
	names := wrap(d.targetNames(), width, theme.Strong)
	if len(d.c.Targets) == 1 {
		names = whole(d.c.Targets[0].String(), width, theme.Strong)
	}

	return slices.Concat(names, d.destination(width), []line{{}})
}

// text returns the rows that can be scrolled, and the rows below them that are always visible.
func (d *dialog) text(m *Model, width, height int) (body, foot []line) {
	if d.stage != ready || d.prepared.IsRefused() {
		body = d.head(width)
	}
	switch d.stage {
	case asking:
		if note := cmp.Or(d.c.Note, d.offered); note != "" {
			for l := range strings.SplitSeq(note, "\n") {
				body = append(body, wrap(l, width, theme.Warn)...)
			}
			body = append(body, line{})
		}
		foot = append(wrap(d.c.Action.Input.Prompt+":", width, theme.Default), line{field: true})
	case preparing:
		body = append(body, d.checking()...)
	case ready:
		if d.prepared.IsRefused() {
			body = slices.Concat(body, wrap(d.prepared.Denied, width, theme.Bad), d.keeps(width))
			body = d.list.appendTo(body, width)
		}
		foot = d.prompt(m, width)
		if !d.prepared.IsRefused() {
			body = d.question(m, width, height-len(foot)-1)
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

// checking shows how far the previews are.
func (d *dialog) checking() []line {
	lines := []line{{text: safe.Lit("checking permissions and current state…"), style: theme.Info}}
	if all := len(d.c.Targets); all > 1 {
		label := safe.Sprintf("%s of %s objects read", figure.Count(d.examined), figure.Count(all))
		lines = append(lines, line{gauge: &chart.Gauge{Value: float64(d.examined), Total: float64(all), Label: label}})
	}

	return lines
}

// prompt says how to answer.
func (d *dialog) prompt(m *Model, width int) []line {
	if d.list.changed() {
		return wrap("The selection has changed. Press Enter to update the plan.", width, theme.Strong)
	}

	phrase, verb := d.phrase(), "continue"
	if phrase == "" && d.typing() {
		return append(d.busyLines(width), line{field: true})
	}
	if phrase == "" {
		return nil
	}
	if d.prepared.Denied != "" {
		verb = "do it anyway"
	}

	rows := toType(phrase, verb, width)
	if d.heed.waits(m.o.Now()) { // reserve the rows for it
		clear(rows)
	}
	return append(d.busyLines(width), rows...)
}

// aside returns what takes the place of the hint for a moment.
func (d *dialog) aside(now time.Time) safe.Text {
	switch {
	case !d.typing():
	case d.heed.strays && d.heed.early:
		return safe.Lit("Input typed too early was ignored. Type it again.")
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
	w := min(a.W()-2, d.wantedWidth(a.W()))
	body, foot := d.text(m, w-4, a.H()-2)

	// The row above the prompt says if there is more text. A harmless change does without it, unless it is needed.
	isTight := d.stage == ready && d.isHarmless() && len(d.prepared.Detail) == 0 && len(body) == harmlessRows
	hasGap := d.stage == ready && len(foot) > 0 && !isTight
	scrolls := len(body)+len(foot)+2 > a.H()
	if hasGap || scrolls {
		foot = append([]line{{}}, foot...)
	}

	h := min(len(body)+len(foot)+2, a.H())
	x, y := (a.W()-w)/2, (a.H()-h)/2
	if h == a.H() || w == a.W()-2 { // its border would be right next to the pane's
		a.Clear()
	}
	box := a.Sub(draw.Rect{X: x, Y: y, W: w, H: h})
	box.Clear()

	room := max(0, h-2-len(foot))
	d.lines, d.page = len(body), room
	if d.follow {
		d.top = newest(body) + 3 - room // the running step, and everything below it
	}
	d.clamp()
	if d.lines > d.page {
		foot[0] = line{text: safe.Sprintf("%d-%d of %d lines, arrows scroll", d.top+1, min(d.lines, d.top+d.page), d.lines), style: theme.Warn}
	}

	in := d.drawFrame(m, box)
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
}

func (d *dialog) wantedWidth(screen int) int {
	switch hasList := len(d.prepared.Detail) > 0 || len(d.prepared.Items) > 0; {
	case d.stage == ended && d.paper() != "":
		return 132 // lines for copying should not be broken
	case d.stage == ready && (hasList || d.isExpanded):
		return 120
	case d.stage == ready && len(d.prepared.Report.Workloads) > 1:
		return min(max(screen-4, 76), 110)
	default:
		return min(max(screen-4, 76), 84)
	}
}

// drawFrame has the action and the cluster in the upper border, and the keys in the lower. It returns the inside.
func (d *dialog) drawFrame(m *Model, box draw.Area) draw.Area {
	const leastName = 16 // cells

	style := theme.Strong
	if d.c.Action.Risk == actions.Critical || d.prepared.ByName || d.prepared.Override != "" {
		style = theme.Danger
	}
	title := safe.Sprintf(" %s ", d.c.Action.Title)
	if n := len(d.c.Targets); n > 1 {
		title = safe.Sprintf(" %s (%d) ", d.c.Action.Title, n)
	}

	var cluster []draw.Span
	if name := d.c.Where.Name; !name.IsEmpty() {
		name = draw.Apart(name, m.source().Identity().Others, max(box.W()-8-title.Width(), leastName))
		cluster = []draw.Span{{Text: safe.Sprintf(" %s ", name), Style: theme.Place | theme.Bold}}
	}
	in := box.Box([]draw.Span{{Text: title, Style: style}}, cluster, true, m.o.Theme)

	hint := draw.Span{Text: safe.Sprintf(" %s ", d.hint(m, box.W()-6)), Style: theme.Dim}
	if aside := d.aside(m.o.Now()); !aside.IsEmpty() {
		hint = draw.Span{Text: safe.Sprintf(" %s ", aside), Style: theme.Info}
	}
	box.Spans(2, box.H()-1, box.W()-4, []draw.Span{hint})

	return in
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

// hint says which keys work in the dialog. If there is little room, the least obvious ones stay.
func (d *dialog) hint(m *Model, width int) safe.Text {
	switch {
	case d.isHolding() && d.forecast.isRequired:
		return safe.Lit("Waiting for the forecast…   Esc: cancel")
	case d.isHolding():
		return safe.Lit("Waiting for the forecast…   Enter: skip   Esc: cancel")
	case d.showsDetails():
		return safe.Sprintf("%s   Esc: back", d.wayOn())
	}

	hints := []safe.Text{d.usualHint(m.o.Now())}
	if !d.heed.waits(m.o.Now()) && d.hasDetails() {
		shows := "details"
		if d.optional() {
			shows = "details, options"
		}
		hints = append(hints, safe.Sprintf("   %s: %s", m.dialogKey(keymap.DialogForecast), shows))
	}
	if d.canRetry() {
		hints = append(hints, safe.Sprintf("   %s: retry", m.dialogKey(keymap.DialogRetry)))
	}
	if d.stage == ready && d.isChecking() && d.report().Worst() >= impact.Info { // otherwise the verdict says so
		hints = append(hints, safe.Lit("   checking…"))
	}

	if safe.Concat(hints...).Width() > width && d.typing() && !d.canSelect() {
		hints[0] = safe.Lit("Esc: cancel")
	}
	return safe.Concat(hints...)
}

func (d *dialog) usualHint(now time.Time) safe.Text {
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
		return safe.Sprintf("%s   Tab: complete   Esc: cancel", d.wayOn())
	case d.typing() && !d.heed.waits(now):
		return safe.Sprintf("%s   Esc: cancel", d.wayOn())
	}
	return safe.Lit("Esc cancels")
}
