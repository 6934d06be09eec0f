package ui

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"charm.land/bubbles/v2/key"
	"charm.land/bubbles/v2/textinput"
	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// prompt is the line at the bottom of the screen for typing a command or a filter.
type prompt struct {
	from     binding // of the pane that asks
	input    field
	filter   pane.Filterer // if nil, this is a command or a question
	ask      *pane.AskMsg  // a question from a pane
	before   string        // the previous filter, which Esc restores
	opened   bool          // "/" has opened the view, so Esc leaves it again
	err      string        // shown above the line
	complete []string      // completions of the command or the answer
	reading  bool          // more completions are on their way
	owed     bool          // Tab was pressed before there were any
	at       int           // how many lines back in the history; 0 if not in it
	x        int           // the cursor's column on the screen

	describeAt time.Time
	described  map[string]*pane.Named // by name and alias; nil before describeAt
}

// field is an editable line of text.
type field struct {
	textinput.Model
	selected bool // the initial text has not been touched: the first character typed replaces it, and any other key edits it
}

func newInput(value string) field {
	in := textinput.New()
	in.Prompt = ""
	in.SetValue(value)
	in.CursorEnd()
	in.Focus()
	return field{Model: in}
}

// replace is called before the text changes.
func (f *field) replace(typed bool) {
	if f.selected && typed {
		f.SetValue("")
	}
	f.selected = false
}

func (f *field) key(k tea.KeyPressMsg) {
	f.replace(k.Text != "")
	edit(&f.Model, k)
}

func (f *field) paste(s string) {
	f.replace(s != "")
	f.Model, _ = f.Update(tea.PasteMsg{Content: s})
}

// take replaces the text by the first of its completions or, if it is one of them, by the next.
func (f *field) take(complete []string) bool {
	if len(complete) == 0 {
		return false
	}
	at := slices.Index(complete, f.Value())
	f.SetValue(complete[(at+1)%len(complete)])
	f.CursorEnd()
	return true
}

// style returns how to draw the text.
func (f *field) style(s theme.Style) theme.Style {
	if f.selected {
		s |= theme.Reverse
	}
	return s
}

// edit applies a key to a field. It does not run the field's own commands, which would blink a cursor that we do not
// draw, and start a program to read the clipboard.
//
// It deletes the word at the cursor itself, because bubbles 2.2.1 panics if that is the last character
// (charmbracelet/bubbles#1056). 2.2.2 does not.
func edit(in *textinput.Model, k tea.KeyPressMsg) {
	if !key.Matches(k, in.KeyMap.DeleteWordForward) {
		*in, _ = in.Update(k)
		return
	}
	value, at := []rune(in.Value()), in.Position()
	end := at
	for end < len(value) && unicode.IsSpace(value[end]) {
		end++
	}
	for end < len(value) && !unicode.IsSpace(value[end]) {
		end++
	}
	in.SetValue(string(slices.Delete(value, at, end)))
	in.SetCursor(at)
}

// askCommand opens the prompt for a command, with its beginning already typed.
func (m *Model) askCommand(line string) tea.Cmd {
	m.prompt = &prompt{input: newInput(line), describeAt: m.o.Now().Add(describeAfter)}
	return m.prompt.changed(m)
}

func newFilter(f pane.Filterer) *prompt {
	p := &prompt{input: newInput(f.Filter()), filter: f, before: f.Filter()}
	p.input.selected = p.before != ""
	return p
}

func newQuestion(q pane.AskMsg) *prompt {
	p := &prompt{input: newInput(withStandIns(q.Value)), ask: &q}
	p.input.selected = q.Whole && q.Value != ""
	return p
}

// isCommand reports whether the user is typing a command.
func (p *prompt) isCommand() bool { return p.filter == nil && p.ask == nil }

func (p *prompt) key(m *Model, k tea.KeyPressMsg) tea.Cmd {
	b, _ := m.o.Keys.Lookup([]keymap.Scope{keymap.Prompt}, k.String())
	switch b.Intent {
	case keymap.PromptCancel:
		m.prompt = nil
		if p.filter != nil {
			_ = p.filter.SetFilter(p.before) // it was valid before
		}
		if p.opened {
			return m.back()
		}
		return nil
	case keymap.PromptAccept:
		return p.accept(m)
	case keymap.PromptComplete:
		if p.isCommand() && !p.reading && len(p.complete) == 0 { // the server may not have answered in time
			return tea.Batch(p.changed(m), p.take(m))
		}
		return p.take(m)
	case keymap.PromptPrev:
		return p.recall(m, -1)
	case keymap.PromptNext:
		return p.recall(m, +1)
	}
	if k.String() == "right" && p.input.Position() == len([]rune(p.input.Value())) {
		p.take(m) // what follows it is offered below
	}
	if p.isCommand() && p.err != "" && k.String() == ":" { // typing ":" again starts a new command instead of correcting the refused one
		p.input.SetValue("")
		return p.changed(m)
	}
	p.input.key(k)
	return p.changed(m)
}

func (p *prompt) accept(m *Model) tea.Cmd {
	value := p.input.Value()
	if p.ask != nil {
		m.prompt = nil
		return m.expect(p.answered(p.ask.Answer(withoutStandIns(value))))
	}
	if p.filter != nil {
		if err := p.filter.SetFilter(value); err != nil {
			p.err = err.Error()
			return nil
		}
		m.source().Memory.Filtered(value, m.source().Private(m.pane().Ref().View, m.pane().Ref().Object))
		m.prompt = nil
		return nil
	}
	m.prompt = nil
	m.source().Memory.Typed(value, m.source().Private(value, pane.Object{}))
	// If only one name begins with the first word, take that name, as the completion on the line has promised.
	if word, _, _ := strings.Cut(value, " "); word != "" {
		if _, err := m.focused().chosen.Resolve(word, m.namespace()); err != nil {
			if all, _ := m.focused().chosen.Complete(word); len(all) == 1 && strings.HasPrefix(all[0], word) {
				value = all[0] + value[len(word):]
			} else if slices.Index(withPaletteCommand(value, all), paletteCommand) == 0 {
				value = paletteCommand
			}
		}
	}
	return m.command(value, func(err error) { m.refuse(p, err.Error()) })
}

// refuse says what is wrong with the input and lets the user correct it, unless the screen has changed meanwhile.
func (m *Model) refuse(p *prompt, why string) {
	if m.prompt != nil || m.overlay != nil {
		m.Say(pane.ToastMsg{Text: safe.String(why), Bad: true})
		return
	}
	p.err, m.prompt = why, p
}

// refusedMsg reports that a pane could not use the answer to its question.
type refusedMsg struct {
	to  *prompt
	why safe.Text
}

// answered runs the command for the answer. If it fails, the field opens again.
func (p *prompt) answered(cmd tea.Cmd) tea.Cmd {
	if cmd == nil {
		return nil
	}
	return func() tea.Msg {
		msg := cmd()
		if t, ok := msg.(pane.ToastMsg); ok && t.Bad {
			return refusedMsg{p, t.Text}
		}
		return msg
	}
}

// take accepts the completion that is shown or, if that has been done already, the next one. After a label it offers the
// values.
func (p *prompt) take(m *Model) tea.Cmd {
	p.owed = p.reading && len(p.complete) == 0
	if p.filter != nil || !p.input.take(p.complete) {
		return nil
	}
	p.input.selected = false
	if strings.HasSuffix(p.input.Value(), "=") || p.ask != nil && len(p.complete) == 1 {
		return p.changed(m)
	}
	return nil
}

// recall shows an earlier or later line of the history.
func (p *prompt) recall(m *Model, step int) tea.Cmd {
	lines := m.source().Memory.Commands()
	if p.filter != nil {
		lines = m.source().Memory.Filters()
	}
	if p.ask != nil || len(lines) == 0 {
		return nil
	}
	p.at = min(max(p.at+step, -len(lines)), 0)
	p.input.SetValue("")
	if p.at < 0 {
		p.input.SetValue(lines[len(lines)+p.at])
	}
	p.input.CursorEnd()
	return p.changed(m)
}

func (p *prompt) paste(m *Model, s string) tea.Cmd {
	isExact := p.ask != nil && p.ask.Exact
	if isExact && withStandIns(s) != s {
		p.err = "Paste rejected: this field does not accept line breaks, tabs or binary data."
		return nil
	}

	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	p.input.paste(s)
	return p.changed(m)
}

// completedMsg contains more completions for the current text.
type completedMsg struct {
	to    *prompt
	line  string
	lines []string
}

// changed applies a filter as it is typed, or finds completions for a command.
func (p *prompt) changed(m *Model) tea.Cmd {
	p.err, p.owed, p.reading = "", false, false
	switch {
	case p.ask != nil:
		if p.complete, p.reading = nil, p.ask.Complete != nil; !p.reading {
			return nil
		}
		typed, complete := p.input.Value(), p.ask.Complete
		return func() tea.Msg { return completedMsg{p, typed, append([]string{}, complete(typed)...)} }
	case p.filter != nil:
		set := p.filter.SetFilter
		if d, ok := p.filter.(pane.Drafter); ok {
			set = d.DraftFilter
		}
		if err := set(p.input.Value()); err != nil {
			p.err = err.Error()
		}
		return nil
	}
	line := p.input.Value()
	own := m.completeOwn(line)
	if len(own) > 0 && strings.Contains(line, " ") { // the opener would take the argument for a namespace
		p.complete = own
		return nil
	}
	lines, more := m.focused().chosen.Complete(line)
	if p.complete, p.reading = append(withPaletteCommand(line, lines), own...), more != nil; !p.reading {
		return nil
	}
	return func() tea.Msg { return completedMsg{p, line, append(withPaletteCommand(line, more()), own...)} }
}

// seen returns the visible text of a field before and after its cursor. If there is not enough room, the beginning is
// cut, so that the cursor stays visible. The cost does not depend on the length of the text.
func seen(in *textinput.Model, room int) (before, behind safe.Text) {
	return seenAs(in, room, safe.Unmasked)
}

// seenAs is like [seen], with a function that says how a part of the text is shown.
func seenAs(in *textinput.Model, room int, show func(string) safe.Text) (before, behind safe.Text) {
	value := []rune(in.Value())
	pos := min(in.Position(), len(value))
	most := 4 * max(room, 1) // a character of one cell has at most three combining marks
	from := max(0, pos-most)
	before = show(string(value[from:pos]))
	for from < pos && before.Width() >= room {
		from++
		before = show(string(value[from:pos]))
	}
	return before, show(string(value[pos:min(len(value), pos+most)]))
}

func (p *prompt) show(typed string) safe.Text {
	if p.ask != nil {
		typed = withoutStandIns(typed)
	}
	return safe.Unmasked(typed)
}

// draw draws the prompt in one row and records the cursor's column.
func (p *prompt) draw(m *Model, a draw.Area) {
	sign, style := safe.Lit(":"), theme.Strong
	if p.filter != nil {
		sign = safe.Lit("/")
	}
	if p.ask != nil {
		sign = safe.Concat(p.ask.Label, safe.Lit(" "))
	}
	if p.err != "" {
		style = theme.Bad
	}
	x := a.Text(0, 0, theme.Key, sign)
	before, behind := seenAs(&p.input.Model, a.W()-x, p.show)
	x = a.Text(x, 0, p.input.style(style), before)
	p.x = x
	x = a.Text(x, 0, style, behind)
	empty := before.IsEmpty() && behind.IsEmpty()
	switch {
	case p.ask != nil:
		if empty {
			a.Text(x+1, 0, theme.Dim, p.ask.Hint)
			return
		}
		if p.ask.Complete != nil && len(p.complete) == 0 { // the hint of a file name stays: it may list formats
			a.Text(x+2, 0, theme.Dim, p.ask.Hint)
		}
		drawCompletions(a, x, 0, p.input.Value(), p.complete)
	case p.filter == nil:
		drawCompletions(a, x, 0, p.input.Value(), p.complete)
	case p.filter != nil && empty:
		hint := safe.Lit("text, regexp, !not, status=crash, cpu>80%, -l label=value, -f fuzzy")
		if hinter, ok := p.filter.(pane.FilterHinter); ok {
			hint = hinter.FilterHint()
		}
		a.Text(x+1, 0, theme.Dim, hint)
	}
}

// drawCompletions shows what Tab would complete, followed by the alternatives. Of each, it shows only the word that is
// being typed.
func drawCompletions(a draw.Area, x, y int, typed string, complete []string) {
	word := strings.LastIndexAny(typed, " /") + 1
	at := slices.Index(complete, typed)
	for i := range complete {
		c := complete[(at+1+i)%len(complete)]
		rest, begins := strings.CutPrefix(c, typed)
		switch {
		case c == typed:
		case i == 0 && begins:
			x = a.Text(x, y, theme.Dim, safe.String(rest))
		default:
			x = a.Text(x+2, y, theme.Dim, safe.String(c[min(word, len(c)):]))
		}
	}
}
