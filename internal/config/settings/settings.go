// Package settings reads fathom's configuration file. A setting is declared once, as a field with its help. How it is
// parsed, what is said about a mistake in it, and the published schema follow from that.
package settings

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// File is the content of a configuration file.
type File struct {
	Flags    Map[Text]    `yaml:"flags" help:"Defaults of flags. The command line takes precedence."`
	Aliases  Map[Text]    `yaml:"aliases" help:"Names for commands, which may have arguments: \"pp: pods -A app=payments\"."`
	Filters  Map[Text]    `yaml:"filters" help:"Names for filters of lists: with \"broken: \\\"!ok age<1h\\\"\", /@broken uses it."`
	Keys     Map[Text]    `yaml:"keys" help:"Additional keys, by what they do: \"pods.logs: L\". fathom keys lists the names."`
	HotKeys  Map[Text]    `yaml:"hotkeys" help:"Keys for commands: \"f5: pods -A /CrashLoop\"."`
	K9s      Text         `yaml:"k9s" help:"The folder with aliases, hotkeys and plugins of k9s. Without it, that is k9s' own folder; \"none\" reads nothing."`
	Views    Map[View]    `yaml:"views" help:"What lists show, by the name of the view: \"pods\", or \"pods@kube-*\" for some namespaces only."`
	Themes   Map[Theme]   `yaml:"themes" help:"Themes of your own, by the name that flags.theme and :theme use."`
	Contexts Map[Context] `yaml:"contexts" help:"Settings for contexts of the kubeconfig, by a pattern for the name of the context or its cluster, such as \"*prod*\"."`
}

// Theme contains colours: #rrggbb, a name as in CSS, or "default" for the terminal's own.
type Theme struct {
	Background Text `yaml:"background" help:"What everything is on. Without it, that is your terminal's background."`
	Text       Text `yaml:"text" help:"Names and other text."`
	Faint      Text `yaml:"faint" help:"What matters less: finished pods, units."`
	Border     Text `yaml:"border" help:"Frames."`
	Accent     Text `yaml:"accent" help:"Titles, keys, and the frame with the focus."`
	Good       Text `yaml:"good" help:"What works."`
	Info       Text `yaml:"info" help:"What is in progress."`
	Warn       Text `yaml:"warn" help:"Warnings."`
	Bad        Text `yaml:"bad" help:"What is broken."`
	Pending    Text `yaml:"pending" help:"What waits."`
	Cursor     Text `yaml:"cursor" help:"What the selected row is on."`
}

// Context contains the settings for the contexts that a pattern matches.
type Context struct {
	Color      Text   `yaml:"color" help:"Colour of all borders, and of the context's name: red, orange, yellow, green, cyan, blue, purple, pink, or #rrggbb."`
	Locked     bool   `yaml:"locked" help:"Refuse all changes until :unlock."`
	Rules      []Rule `yaml:"rules" help:"What fathom does not do here, or only with care."`
	Namespaces []Text `yaml:"namespaces" help:"The namespaces of the keys 1 to 9. The keys that are left over are for those that you use."`
}

// Rule restricts what fathom changes in a context.
type Rule struct {
	For      []Text `yaml:"for" help:"What it applies to: delete, scale, shell, or only pods.delete. If it is missing, the rule is for every change."`
	In       []Text `yaml:"in" help:"Only in these namespaces. They may contain *."`
	Deny     bool   `yaml:"deny" help:"It is not done."`
	TypeName bool   `yaml:"type-name" help:"The name of what is changed has to be typed."`
	AtMost   int    `yaml:"at-most" help:"Not on more objects at once."`
	Because  Text   `yaml:"because" help:"The reason, which is shown to whoever tries."`
	Line     int    `yaml:"-"`
}

// check implements checked.
func (r *Rule) check() string {
	kinds := 0
	for _, set := range []bool{r.Deny, r.TypeName, r.AtMost > 0} {
		if set {
			kinds++
		}
	}
	switch {
	case kinds != 1:
		return "a rule has one of \"deny: true\", \"type-name: true\" and \"at-most: 5\""
	case r.Because.Value == "":
		return "write the reason for this rule after \"because:\", for whoever it stops"
	}
	r.For, r.In = words(r.For), words(r.In)
	for _, f := range r.For {
		if !actionName.MatchString(f.Value) {
			return fmt.Sprintf("for: %q is no name of a change; write one such as delete or pods.delete", f.Value)
		}
	}
	for _, in := range r.In {
		if !namespacePattern.MatchString(in.Value) {
			return fmt.Sprintf("in: no namespace can be called %q; write letters, digits and -, and * for any text", in.Value)
		}
	}
	return ""
}

var (
	actionName       = regexp.MustCompile(`^(plugin\..+|[a-z0-9*-][a-z0-9*.-]*)$`)
	namespacePattern = regexp.MustCompile(`^[a-z0-9*]([a-z0-9*-]{0,61}[a-z0-9*])?$`)
)

// words splits texts at commas and blanks, as in -n a,b, and makes their letters small. A text without a word stays, to be refused.
func words(all []Text) (out []Text) {
	for _, t := range all {
		value := strings.ToLower(t.Value)
		plugin := strings.HasPrefix(value, "plugin.") // whose name may have blanks
		parts := strings.FieldsFunc(value, func(r rune) bool { return r == ',' || unicode.IsSpace(r) && !plugin })
		if len(parts) == 0 {
			out = append(out, t)
		}
		for _, p := range parts {
			out = append(out, Text{strings.TrimSpace(p), t.Line})
		}
	}
	return out
}

// Text is a text and the line in which it was written.
type Text struct {
	Value string
	Line  int
}

// Map is a mapping whose names the user chooses, in the order of the file.
type Map[T any] []Entry[T]

// Entry is a name with its value.
type Entry[T any] struct {
	Name  string
	Line  int
	Value T
}

// Get returns the value of a name, or the zero value.
func (m Map[T]) Get(name string) (value T) {
	for _, e := range m {
		if e.Name == name {
			return e.Value
		}
	}
	return value
}

func (m *Map[T]) add(name string, line int) any {
	*m = append(*m, Entry[T]{Name: name, Line: line})
	return &(*m)[len(*m)-1].Value
}

func (m *Map[T]) one() any { return new(T) }

// mapping is a pointer to a Map.
type mapping interface {
	add(name string, line int) any // returns a pointer to the new value
	one() any                      // returns a pointer to a value, for its type
}

// special is a pointer to a value that is written in a way of its own.
type special interface {
	read(n *yaml.Node) (why string) // says what is wrong
	schema() map[string]any
}

// checked is a pointer to a value that can be wrong although all of its parts are right. check says what is wrong.
type checked interface{ check() string }
