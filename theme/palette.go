package theme

import (
	"image/color"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/colorprofile"
)

// A palette contains the colours of a theme; nil means the terminal's default. Healthy is green, which no frame is.
// For people who cannot tell it from red, red is only used together with bold or reverse, and every state has its own
// glyph and word.
type palette struct {
	text, strong, faint, line              color.Color // if faint and line are nil, text is dimmed
	accent, good, warn, bad, info, pending color.Color
	quote, bar, alarm, onInfo, onAlarm     color.Color // if onInfo and onAlarm are nil, badges are reversed
}

// colours returns the palette for a theme and a terminal. A terminal with up to sixteen colours uses its own palette,
// whatever the theme.
func (o Options) colours() palette {
	switch {
	case o.NoColor:
		return palette{}
	case o.own != nil && o.Profile > colorprofile.ANSI:
		return o.owned(o.behind(), o.own.Background != nil)
	case o.Name == "deep" && o.Profile > colorprofile.ANSI:
		return o.deep()
	}
	// Yellow and cyan are too pale for text on white.
	c := o.pick
	return palette{accent: c("6", "4"), good: c("2", "2"), warn: c("3", "5"), bad: c("9", "1"), info: c("6", "4"), pending: c("5", "5"),
		quote: c("3", "2"), bar: c("6", "4"), alarm: c("9", "1")}
}

// pick returns the colour for the terminal's background, as closely as the terminal can show it.
func (o Options) pick(dark, light string) color.Color {
	return o.Profile.Convert(lipgloss.LightDark(!o.Light)(lipgloss.Color(light), lipgloss.Color(dark)))
}

// deep is the palette of the theme "deep": blues from the surface down to the dark, with amber as the accent.
func (o Options) deep() palette {
	c := o.pick
	return palette{
		text: c("#c8d3dc", "#1c2b3a"), strong: c("#f0f5fa", "#050f19"), faint: c("#7a8b99", "#627280"), line: c("#3e5061", "#a8b6c2"),
		accent: c("#7dc4e4", "#005c8a"), good: c("#7fd67f", "#1a7a1f"), warn: c("#f0ad4e", "#9c5800"), bad: c("#ff7562", "#b42318"),
		info: c("#78d2cd", "#006e6e"), pending: c("#bea5eb", "#6e46aa"), quote: c("#e2c38c", "#784b0a"), bar: c("#58a6d6", "#005c8a"),
		alarm: c("#b03020", "#b42318"), onInfo: c("#0c1824", "#ffffff"), onAlarm: c("#ffffff", "#ffffff"),
	}
}

// cursorStyles returns the styles of the roles on the cursor row, which share one background. The terminal's own
// colours may be anything, so every theme uses those of deep there, which are readable on that background. With sixteen
// colours, dark ones on white are readable, but not green. Without colours, the row is reversed except for its bars, because an
// inverted bar would show the opposite.
func (o Options) cursorStyles() [NumRoles]lipgloss.Style {
	p, background := o.deep(), o.pick("#24384a", "#d5e3ef")
	switch {
	case o.NoColor:
		looks := palette{}.styles()
		for role := range looks {
			looks[role] = looks[role].Reverse(Style(role) != BarFill && Style(role) != BarEmpty)
		}
		return looks
	case o.Profile <= colorprofile.ANSI:
		c := func(n string) color.Color { return o.Profile.Convert(lipgloss.Color(n)) }
		p = palette{text: c("0"), strong: c("0"), faint: c("8"), line: c("8"), accent: c("4"), good: c("0"), warn: c("5"), bad: c("1"), info: c("4"), pending: c("5"),
			quote: c("2"), bar: c("4"), alarm: c("1")}
		background = c("7")
	case o.own != nil:
		p, background = o.owned(o.cursor(), true), o.nearest(o.cursor())
	default:
		p.faint, p.line = o.pick("#a3b3c0", "#4c5b68"), o.pick("#6f8496", "#8496a5")
	}
	looks := p.styles()
	for role := range looks {
		if Style(role) != Safe && Style(role) != Danger { // badges have their own background
			looks[role] = looks[role].Background(background)
		}
	}
	return looks
}

// styles returns the styles of the roles. What must stand out does so without colours too: NO_COLOR turns off colours,
// not emphasis. Bold distinguishes warnings from pending states if both have the same colour.
func (p palette) styles() [NumRoles]lipgloss.Style {
	plain := lipgloss.NewStyle().Foreground
	bold := lipgloss.NewStyle().Bold(true).Foreground
	dim := func(c color.Color) lipgloss.Style { return plain(c).Faint(c == nil) }
	badge := func(c, on color.Color) lipgloss.Style {
		if on == nil {
			return bold(c).Reverse(true)
		}
		return bold(on).Background(c)
	}
	none := p.accent == nil
	return [NumRoles]lipgloss.Style{
		Default: plain(p.text), Dim: dim(p.faint), Strong: bold(p.strong), Title: bold(p.accent), Header: bold(p.accent),
		Border: dim(p.line), BorderFocus: plain(p.accent).Bold(none), Key: plain(p.accent), Value: plain(p.text),
		Good: plain(p.good), Warn: plain(p.warn).Bold(p.warn == p.pending), Bad: bold(p.bad), Info: plain(p.info), Pending: plain(p.pending), Gone: dim(p.faint),
		Match: plain(p.warn).Underline(true).Bold(!none), Marked: bold(p.warn), Safe: badge(p.info, p.onInfo), Danger: badge(p.alarm, p.onAlarm),
		BarFill: plain(p.bar), BarEmpty: dim(p.line),
		SyntaxKey: plain(p.accent).Bold(none), SyntaxString: plain(p.quote), SyntaxNumber: plain(p.pending), SyntaxPunct: dim(p.faint), SyntaxComment: dim(p.faint),
		Place: bold(p.strong),
	}
}
