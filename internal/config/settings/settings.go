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
	Flags    Map[Text]    `yaml:"flags" help:"Default flag values. The command line takes precedence."`
	Aliases  Map[Text]    `yaml:"aliases" help:"Command aliases, optionally with arguments: \"pp: pods -A app=payments\"."`
	Filters  Map[Text]    `yaml:"filters" help:"Named filters: define \"broken: \\\"!ok age<1h\\\"\", then type /@broken."`
	Keys     Map[Text]    `yaml:"keys" help:"Additional key bindings, by name: \"pods.logs: L\". Run fathom keys to list the names."`
	HotKeys  Map[Text]    `yaml:"hotkeys" help:"Hotkeys that run commands: \"f5: pods -A /CrashLoop\"."`
	K9s      Text         `yaml:"k9s" help:"Directory with k9s aliases, hotkeys and plugins. Defaults to the k9s configuration directory; \"none\" disables it."`
	Views    Map[View]    `yaml:"views" help:"Table layouts, by view name: \"pods\", or \"pods@kube-*\" for matching namespaces only."`
	Themes   Map[Theme]   `yaml:"themes" help:"Custom themes, selected by name with flags.theme or :theme."`
	Contexts Map[Context] `yaml:"contexts" help:"Per-context settings, keyed by a context or cluster name pattern, such as \"*prod*\"."`
	Groups   Map[[]Text]  `yaml:"groups" help:"Named groups of contexts, by name or pattern: define \"prod: [prod-*, legacy]\", then type :pods @prod."`
	Layouts  Map[[]Text]  `yaml:"layouts" help:"Named layouts of linked panes, as a list of rows: \"triage: [pods | placement, logs]\"."`
}

// Theme contains colours: #rrggbb, a name as in CSS, or "default" for the terminal's own.
type Theme struct {
	Background Text `yaml:"background" help:"Background colour. Defaults to the terminal's background."`
	Text       Text `yaml:"text" help:"Names and other text."`
	Faint      Text `yaml:"faint" help:"Secondary text: completed pods, units."`
	Border     Text `yaml:"border" help:"Frames."`
	Accent     Text `yaml:"accent" help:"Titles, keys, and the focused frame."`
	Good       Text `yaml:"good" help:"Healthy status."`
	Info       Text `yaml:"info" help:"In-progress status."`
	Warn       Text `yaml:"warn" help:"Warnings."`
	Bad        Text `yaml:"bad" help:"Failed status."`
	Pending    Text `yaml:"pending" help:"Pending status."`
	Cursor     Text `yaml:"cursor" help:"Background of the selected row."`
}

// Context contains the settings for the contexts that a pattern matches.
type Context struct {
	Color      Text   `yaml:"color" help:"Colour of the borders and context name: red, orange, yellow, green, cyan, blue, purple, pink, or #rrggbb."`
	Locked     bool   `yaml:"locked" help:"Block all changes until you run :unlock."`
	Rules      []Rule `yaml:"rules" help:"Protection rules that deny or restrict actions in this context."`
	Namespaces []Text `yaml:"namespaces" help:"Namespaces for keys 1 to 9. Remaining keys are assigned to namespaces as you use them."`
	Record     Text   `yaml:"record" help:"Directory in which to record the history, as with --record. {context} is replaced by the context's name."`

	Prometheus Prometheus `yaml:"prometheus" help:"The source of usage history and alerts."`
	Etcd       Etcd       `yaml:"etcd" help:"Access to etcd through the API server."`
}

// Rule restricts what fathom changes in a context.
type Rule struct {
	For      []Text `yaml:"for" help:"Actions the rule applies to, such as delete, scale, shell or pods.delete. Defaults to all changes."`
	In       []Text `yaml:"in" help:"Namespaces the rule applies to. * is a wildcard."`
	Deny     bool   `yaml:"deny" help:"Deny the action."`
	TypeName bool   `yaml:"type-name" help:"Require typing the object's name to confirm."`
	AtMost   int    `yaml:"at-most" help:"Maximum number of objects per action."`
	Because  Text   `yaml:"because" help:"Reason shown when the rule applies."`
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
		return "a rule requires one of \"deny: true\", \"type-name: true\" or \"at-most: 5\""
	case r.Because.Value == "":
		return "a rule requires a reason in \"because:\""
	}
	r.For, r.In = words(r.For), words(r.In)
	for _, f := range r.For {
		if !actionName.MatchString(f.Value) {
			return fmt.Sprintf("for: %q is not an action name; use a name such as delete or pods.delete", f.Value)
		}
	}
	for _, in := range r.In {
		if !namespacePattern.MatchString(in.Value) {
			return fmt.Sprintf("in: invalid namespace %q; use letters, digits, - and the wildcard *", in.Value)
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
