package theme

import (
	"image/color"
	"strings"
	"testing"

	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"
)

func mustParseColor(t *testing.T, name string) color.Color {
	t.Helper()

	c, err := ParseColor(name)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// shownStyle returns what a terminal makes of a style.
func shownStyle(th *Theme, s Style) uv.Style {
	screen := uv.NewScreenBuffer(1, 1)
	uv.NewStyledString(th.SGR(s)+"x").Draw(screen, screen.Bounds())
	return screen.CellAt(0, 0).Style
}

func TestTintHasOneStylePerColour(t *testing.T) {
	th := New(Options{})

	seen := map[Style]bool{Strong: true}
	for i := range uint8(maxTints) {
		s := th.Tint(color.RGBA{R: i, A: 0xff})
		if seen[s] || s != th.Tint(color.NRGBA{R: i, A: 0xff}) || (s|Cursor).Role() != Strong {
			t.Fatalf("colour %d has style %#x and role %d", i, s, s.Role())
		}
		seen[s] = true
	}

	for name, s := range map[string]Style{
		"no room":  th.Tint(color.White),
		"nil":      New(Options{}).Tint(nil),
		"NO_COLOR": New(Options{NoColor: true}).Tint(color.White),
	} {
		if s != Strong {
			t.Errorf("%s: style %#x, want Strong", name, s)
		}
	}
}

func TestTintStaysReadableInEveryTheme(t *testing.T) {
	names := []string{"#000000", "#ffffff", "#24384a", "#ffff00"}
	for name := range places {
		names = append(names, name)
	}

	for _, profile := range []colorprofile.Profile{colorprofile.TrueColor, colorprofile.ANSI256} {
		th := New(Options{Profile: profile})
		styles := map[string]Style{}
		for _, name := range names {
			styles[name] = th.Tint(mustParseColor(t, name))
		}
		th.Define(map[string]Colors{"paper": {Background: mustParseColor(t, "#e8dcc0")}})

		for themeName, terminal := range map[string]color.Color{"default": black, "deep-light": white, "paper": nil} {
			th.Use(themeName)
			for name, tint := range styles {
				for _, flags := range []Style{0, Cursor} {
					shown := shownStyle(th, tint|flags)
					if shown.Bg != shownStyle(th, Default|flags).Bg {
						t.Errorf("%v, %s: %s has another background than its row", profile, themeName, name)
					}
					if shown.Bg == nil {
						shown.Bg = terminal
					}

					sgr := th.SGR(tint | flags)
					tooManyColours := profile == colorprofile.ANSI256 && strings.Contains(sgr, "8;2;")
					if tooManyColours || contrast(shown.Fg, shown.Bg) < tintContrast {
						t.Errorf("%v, %s: %s is %q", profile, themeName, name, sgr)
					}
				}
			}
		}
	}
}

func TestTintSequences(t *testing.T) {
	dark := Options{Profile: colorprofile.ANSI}
	light := Options{Profile: colorprofile.ANSI, Light: true}

	for _, tc := range []struct {
		options Options
		colour  string
		flags   Style
		want    string // empty for the look of Strong
	}{
		{colour: "red", want: "\x1b[0;38;2;229;72;77m"},
		{options: dark, colour: "red", flags: Bold, want: "\x1b[0;91;1m"},
		{options: dark, colour: "orange", want: "\x1b[0;93m"},
		{options: dark, colour: "green", want: "\x1b[0;92m"},
		{options: dark, colour: "blue", flags: Cursor, want: "\x1b[0;34;47m"},
		{options: dark, colour: "green", flags: Cursor},
		{options: dark, colour: "#000000"},
		{options: light, colour: "purple", want: "\x1b[0;35m"},
		{options: light, colour: "yellow"},
	} {
		th := New(tc.options)
		if tc.want == "" {
			tc.want = th.SGR(Strong | tc.flags)
		}

		if got := th.SGR(th.Tint(mustParseColor(t, tc.colour)) | tc.flags); got != tc.want {
			t.Errorf("%s with flags %#x: %q, want %q", tc.colour, tc.flags, got, tc.want)
		}
	}
}
