// Package theme defines the semantic styles, using Lip Gloss. No other package contains colours.
package theme

import (
	"cmp"
	"image/color"
	"strings"
	"sync/atomic"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
)

// Style is a semantic role, optionally combined with attribute flags: Bad|Reverse. Widgets and views use it, and a
// [Theme] determines its look when the frame is rendered.
type Style uint16

// The roles. A state is never shown by colour alone: views combine Good, Warn, Bad, ... with a glyph and a word.
const (
	Default Style = iota
	Dim           // secondary text: ages, hints, units
	Strong        // what the user should notice first
	Title         // pane titles
	Border
	BorderFocus
	Header // column titles
	Key    // keys and field names
	Value
	Good    // running, live, healthy
	Warn    // degraded, stale, close to a limit
	Bad     // failed, unreachable, denied
	Info    // in progress, neutral news
	Pending // waiting
	Gone    // terminating, deleted
	Match   // filter and search matches
	Marked  // rows marked with Space
	Safe    // the [READ-ONLY] badge
	Danger  // risk in confirmations
	BarFill
	BarEmpty
	SyntaxKey
	SyntaxString
	SyntaxNumber
	SyntaxPunct
	SyntaxComment
	Place    // the name of the context, in its colour if it has one
	NumRoles // number of roles; not a style
)

// Attribute flags, which are combined with a role.
const (
	Cursor  Style = 1 << 11 // the cursor row: one background for all roles, which keep their colours
	Reverse Style = 1 << 12
	Bold    Style = 1 << 13
	Under   Style = 1 << 14
)

const (
	logFlag    Style = 1 << 15 // a log line's own colours: bits 0-4 foreground, 5-9 background
	flagShift        = 11
	numFlags         = 16 // number of combinations of Cursor, Reverse, Bold and Under
	logBGShift       = 5
	logMask    Style = 0x1f
	ownFlag    Style = 1 << 10 // together with logFlag: bits 0-9 are a number; see [Own]
)

// MaxOwn is how many styles [Own] can number.
const MaxOwn = 1 << 10

// Own returns the style for text whose look is known only to the canvas that it is drawn to, under this number, such as
// the output of a program in an emulated terminal. i must be less than MaxOwn.
func Own(i int) Style { return logFlag | ownFlag | Style(i) }

// Own returns the number of a style from [Own]. ok is false for all other styles.
func (s Style) Own() (i int, ok bool) {
	return int(s & (ownFlag - 1)), s&(logFlag|ownFlag) == logFlag|ownFlag
}

// Fit returns a look with only those colours that the terminal supports, on the background of the theme.
func (t *Theme) Fit(look uv.Style) uv.Style {
	if o := t.look.Load().opt; look.Bg == nil && o.background() != nil {
		look.Bg = o.background()
		if look.Fg == nil {
			look.Fg = o.colours().text
		}
	}
	for _, c := range []*color.Color{&look.Fg, &look.Bg, &look.UnderlineColor} {
		switch {
		case *c == nil:
		case t.look.Load().opt.NoColor:
			*c = nil
		default:
			*c = t.look.Load().opt.Profile.Convert(*c)
		}
	}
	return look
}

// Role returns the style without its flags, Default for a log line's own colours, or Strong for a tint.
func (s Style) Role() Style {
	if s&logFlag != 0 {
		return Default
	}
	if _, ok := s.tintIndex(); ok {
		return Strong
	}
	return s & 0xff
}

// Log returns the style for text that has its own colours, out of sixteen: 0 is the terminal's default, 1 to 8 are
// black to white, and 9 to 16 the bright ones (as in safe.SGR). Other values count as 0. Under NoColor, only the flags
// remain.
func Log(fg, bg uint8, bold, under bool) Style {
	if fg > 16 {
		fg = 0
	}
	if bg > 16 {
		bg = 0
	}
	s := Style(0)
	if fg != 0 || bg != 0 {
		s = logFlag | Style(fg) | Style(bg)<<logBGShift
	}
	if bold {
		s |= Bold
	}
	if under {
		s |= Under
	}
	return s
}

// Apart returns a colour that tells the i-th of several things apart from the others, such as the pods in a log. There are
// ten, so that colours repeat; none of them is red.
func Apart(i int) Style {
	return Log([...]uint8{7, 6, 3, 4, 5, 15, 14, 11, 12, 13}[i%10], 0, false, false)
}

// Options choose a theme. The zero Options mean the default theme with colours and Unicode glyphs on a dark background.
type Options struct {
	Name    string               // "" or "default" for the terminal's own sixteen colours; "deep" for true colour, "deep-light" for a light background
	Profile colorprofile.Profile // the colours that the terminal supports; zero for all
	NoColor bool                 // attributes only (https://no-color.org)
	ASCII   bool                 // render nothing outside ASCII
	Light   bool                 // the terminal has a light background
	Place   color.Color          // the colour of the context, for borders; nil if it has none
	own     *Colors              // of a theme of the user's; nil for the others
}

// Names returns the names of the themes.
func Names() []string { return []string{"default", "deep", "deep-light"} }

// Theme determines the look of styles. It is safe for concurrent use.
type Theme struct {
	glyphs   Glyphs
	terminal Options // without a name and a place
	place    atomic.Pointer[color.Color]
	own      atomic.Pointer[map[string]Colors] // see Define
	uses     atomic.Uint64
	look     atomic.Pointer[look]
	tints    [maxTints]atomic.Pointer[color.RGBA] // see Tint; each is set once
}

// look is everything that [Theme.Use] changes. It is immutable, except for its cache.
type look struct {
	name string
	opt  Options
	sgr  [int(NumRoles) * numFlags]string

	tints [maxTints]atomic.Pointer[tintSequences] // rendered on first use
}

// New returns a theme. An unknown name gives the default theme, so that a typo in a configuration does not prevent
// fathom from starting. Check the name against [Names] where it is read.
func New(o Options) *Theme {
	t := &Theme{glyphs: glyphs(o.ASCII), terminal: o}
	t.Use(o.Name)
	return t
}

// Name returns the name of the current theme.
func (t *Theme) Name() string { return t.look.Load().name }

// Use changes to another theme of [Names].
func (t *Theme) Use(name string) {
	o := t.terminal
	o.Name = name
	if p := t.place.Load(); p != nil {
		o.Place = *p
	}
	if name == "deep-light" { // few terminals report a light background; see Detect
		o.Name, o.Light = "deep", true
	}
	if own := t.own.Load(); own != nil {
		if c, ok := (*own)[name]; ok {
			o.own, o.Light = &c, luminance(cmp.Or(c.Background, color.Color(color.Black))) > 0.18 || c.Background == nil && o.Light
		}
	}
	switch {
	case o.NoColor:
		o.Profile = colorprofile.ASCII
	case o.Profile == colorprofile.Unknown:
		o.Profile = colorprofile.TrueColor
	}
	o.NoColor = o.Profile <= colorprofile.ASCII
	l := &look{name: cmp.Or(name, Names()[0]), opt: o}
	looks, under := o.colours().styles(), o.cursorStyles()
	o.mark(&looks)
	if back := o.background(); back != nil {
		for role := range looks {
			if _, none := looks[role].GetBackground().(lipgloss.NoColor); none {
				looks[role] = looks[role].Background(back)
			}
		}
	}
	for role := range looks {
		plain, cursor := parameters(looks[role]), parameters(under[role])
		for flags := range Style(numFlags) {
			on, flags := plain, flags<<flagShift
			if flags&Cursor != 0 {
				on = cursor
			}
			l.sgr[role*numFlags+int(flags>>flagShift)] = sequence(on, flags)
		}
	}
	t.look.Store(l)
	t.uses.Add(1)
}

// Look returns a number that changes whenever styles may look different from before.
func (t *Theme) Look() uint64 { return t.uses.Load() }

// Mark gives all borders the colour of the context, as [ParseColor] returns it, or their usual colour if it is nil.
func (t *Theme) Mark(c color.Color) {
	t.place.Store(&c)
	t.Use(t.Name())
}

// ASCII reports whether nothing outside ASCII may be rendered.
func (t *Theme) ASCII() bool { return t.look.Load().opt.ASCII }

// Colors reports whether styles differ in colour.
func (t *Theme) Colors() bool { return !t.look.Load().opt.NoColor }

// Glyphs returns the theme's borders, bars and signs.
func (t *Theme) Glyphs() *Glyphs { return &t.glyphs }

// SGR returns the control sequence that switches to s from any other style. Sequences of roles are cached, so that it
// does not allocate.
func (t *Theme) SGR(s Style) string {
	if s&logFlag != 0 && s&Cursor != 0 { // any of the sixteen colours may be unreadable on the background of the cursor row
		s &= Cursor | Reverse | Bold | Under
	}
	if s&logFlag != 0 {
		look := lipgloss.NewStyle()
		fg, bg := t.readable(s&logMask, s>>logBGShift&logMask)
		if fg != 0 {
			look = look.Foreground(t.look.Load().opt.Profile.Convert(ansi.BasicColor(fg - 1)))
		}
		if back := t.look.Load().opt.background(); bg == 0 && back != nil {
			look = look.Background(back)
		}
		if bg != 0 {
			look = look.Background(t.look.Load().opt.Profile.Convert(ansi.BasicColor(bg - 1)))
		}
		return sequence(parameters(look), s)
	}
	if i, ok := s.tintIndex(); ok {
		return t.tintSGR(i, s)
	}
	role := s & 0xff
	if role >= NumRoles {
		role = Default
	}
	return t.look.Load().sgr[int(role)*numFlags+int(s>>flagShift)&(numFlags-1)]
}

// readable prevents the colours of a log line from hiding its text: black on a dark default background, white on a
// light one, a colour on itself, and a background without a foreground.
func (t *Theme) readable(fg, bg Style) (Style, Style) {
	const black, white, brightWhite = 1, 8, 16
	switch {
	case fg == bg:
		return 0, 0
	case bg == 0 && !t.look.Load().opt.Light && fg == black, bg == 0 && t.look.Load().opt.Light && (fg == white || fg == brightWhite):
		return 0, 0
	case fg == 0:
		switch bg {
		case 1, 2, 5, 6, 9: // black, red, blue, magenta, bright black
			return brightWhite, bg
		}
		return black, bg
	}
	return fg, bg
}

// parameters returns the parameters of the control sequence that Lip Gloss produces for a look, each after a semicolon.
func parameters(look lipgloss.Style) string {
	on, _, styled := strings.Cut(look.Render("x"), "mx")
	if !styled {
		return ""
	}
	return ";" + strings.TrimPrefix(on, "\x1b[")
}

// sequence returns the control sequence for a look with flags. It begins with 0, so it does not depend on what was set
// before.
func sequence(look string, flags Style) string {
	s := "\x1b[0" + look
	if flags&Bold != 0 {
		s += ";1"
	}
	if flags&Under != 0 {
		s += ";4"
	}
	if flags&Reverse != 0 {
		s += ";7"
	}
	if s == "\x1b[0" {
		return Reset
	}
	return s + "m"
}

// Reset turns off all attributes.
const Reset = "\x1b[m"
