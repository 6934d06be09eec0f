package theme

import (
	"image/color"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"
)

// Tints are numbered in the bits of the role, above all roles.
const firstTint Style = 64

// maxTints is how many colours a theme can hold.
const maxTints = 128

// tintContrast is the least contrast between a tint and its background, as for the states in a user's theme.
const tintContrast = 3.5

// tintSequences are the control sequences of a tint, for each combination of flags.
type tintSequences [numFlags]string

// Tint returns a style for text in a colour from [ParseColor], made lighter or darker where it would be unreadable. A
// colour keeps its style for the life of the theme, and the style's role is Strong. Tint returns Strong itself for nil,
// without colours, and when 128 other colours are in use.
func (t *Theme) Tint(c color.Color) Style {
	if c == nil || !t.Colors() {
		return Strong
	}

	rgb := toRGB(c)
	for i := range t.tints {
		slot := &t.tints[i]
		if slot.Load() == nil {
			slot.CompareAndSwap(nil, new(rgb))
		}
		if *slot.Load() == rgb {
			return firstTint + Style(i)
		}
	}
	return Strong
}

func toRGB(c color.Color) color.RGBA {
	r, g, b, _ := c.RGBA()
	return color.RGBA{R: uint8(r >> 8), G: uint8(g >> 8), B: uint8(b >> 8), A: 0xff}
}

// tintIndex returns the number of a style from [Theme.Tint]. ok is false for all other styles.
func (s Style) tintIndex() (i int, ok bool) {
	i = int(s&0xff) - int(firstTint)
	return i, s&logFlag == 0 && i >= 0 && i < maxTints
}

// tintSGR is [Theme.SGR] for the i-th tint with the flags of s.
func (t *Theme) tintSGR(i int, s Style) string {
	l := t.look.Load()
	flags := int(s>>flagShift) & (numFlags - 1)

	sequences := l.tints[i].Load()
	if sequences == nil {
		c := t.tints[i].Load()
		if c == nil { // the style is from another theme
			return l.sgr[int(Strong)*numFlags+flags]
		}

		sequences = l.renderTint(*c)
		l.tints[i].Store(sequences)
	}
	return sequences[flags]
}

func (l *look) renderTint(c color.RGBA) *tintSequences {
	var sequences tintSequences
	for i := range sequences {
		flags := Style(i) << flagShift
		if tinted, ok := l.opt.tintStyle(c, flags&Cursor != 0); ok {
			sequences[i] = sequence(parameters(tinted), flags)
		} else {
			sequences[i] = l.sgr[int(Strong)*numFlags+i]
		}
	}
	return &sequences
}

// tintStyle returns the look of a tint. ok is false if the terminal has no readable colour like it.
func (o Options) tintStyle(c color.RGBA, onCursor bool) (tinted lipgloss.Style, ok bool) {
	background := o.background()
	if onCursor {
		background = o.cursorStyles()[Strong].GetBackground()
	}
	if background != nil {
		tinted = tinted.Background(background)
	}

	if o.Profile <= colorprofile.ANSI {
		basic, ok := o.basicTint(c, onCursor)
		return tinted.Foreground(basic), ok
	}

	switch {
	case background != nil:
	case o.Light:
		background = white
	default:
		background = black
	}
	return tinted.Foreground(o.readableTint(c, background)), true
}

// readableTint returns the terminal's colour for c on a background. Rounding to 256 colours may lose contrast, so it
// asks for more until enough remains.
func (o Options) readableTint(c, background color.Color) color.Color {
	const maxContrast = 21

	var shown color.Color
	for least := tintContrast; least <= maxContrast; least += 0.5 {
		shown = o.nearest(readable(c, background, least))
		if contrast(shown, background) >= tintContrast {
			break
		}
	}
	return shown
}

// basicTint returns the one of sixteen colours that has the hue of c. ok is false if it is unreadable; which ones are
// follows [Options.colours] and [Options.cursorStyles].
func (o Options) basicTint(c color.RGBA, onCursor bool) (basic ansi.BasicColor, ok bool) {
	const bright = ansi.BrightBlack - ansi.Black

	hue, ok := basicHue(c)
	switch {
	case !ok:
		return hue, false
	case onCursor:
		return hue, hue == ansi.Red || hue == ansi.Blue || hue == ansi.Magenta
	case o.Light:
		return hue, hue != ansi.Yellow && hue != ansi.Cyan
	}
	return hue + bright, true
}

// basicHue returns the closest of the six basic hues. ok is false for greys. The library's conversion would make orange
// red, and most dark colours blue.
func basicHue(c color.RGBA) (hue ansi.BasicColor, ok bool) {
	const minChroma = 32

	lowest := int(min(c.R, c.G, c.B))
	chroma := int(max(c.R, c.G, c.B)) - lowest
	threshold := lowest + chroma*2/5

	for bit, channel := range [...]uint8{c.R, c.G, c.B} { // the bits of a basic colour's number
		if int(channel) > threshold {
			hue |= 1 << bit
		}
	}
	return hue, chroma >= minChroma
}
