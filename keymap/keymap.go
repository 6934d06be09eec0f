// Package keymap maps keys to intents within scopes. Views and actions declare their default keys, and all of them are
// merged into one table, in which no key is ambiguous. The help, the footer and the table in the documentation are
// generated from it. No other package handles key names.
package keymap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Intent is the meaning of a key: "table.down", "objects.delete". The intent of an action is its ID.
type Intent string

// Scope is where a binding applies: "global", "table", "dialog", or the name of a view.
type Scope string

// Resource returns the kind of object that the scope is for, or "" if it is another scope.
func (s Scope) Resource() string {
	if r, ok := strings.CutPrefix(string(s), string(On(""))); ok {
		return r
	}
	return ""
}

// On returns the scope for keys that apply to a kind of object, such as "pods", wherever one is selected.
func On(resource string) Scope { return Scope("on " + resource) }

// Key is a default key that a view or an action declares.
type Key struct {
	Keys     string // as Bubble Tea v2 names them, separated by spaces: "j", "ctrl+d", "N" for shift+n, "enter", "esc", "space"
	Help     string // a few words in the imperative: "delete the pod"
	Hint     bool   // show it in the footer if there is room
	Noun     bool   // Help names what an object has, such as "logs": where there are none, fathom says "No logs for nodes."
	NeedsRow bool   // it applies to the selected row
	// Instead allows the keys to replace the same keys of an outer scope. Without it, that is an error.
	Instead bool
	// WholeList means that the key changes which rows a list has.
	WholeList bool
	OnMarked  bool // it applies to all marked rows, if there are any
}

// Binding binds keys to an intent within a scope. Without keys, it is inactive until the user gives it one.
type Binding struct {
	Scope    Scope
	Keys     []string
	Intent   Intent
	Help     string
	Group    string // its heading in the help
	Hint     bool
	Noun     bool
	NeedsRow bool
	Instead  bool
	Writes   bool // the key changes the cluster
	Unmask   bool // the key reveals masked values
	Connects bool // the key opens a connection into a container

	WholeList bool
	OnMarked  bool
}

// Bind returns a binding for a key. The caller sets Scope and Group.
func (k Key) Bind(in Intent) Binding {
	return Binding{
		Keys: strings.Fields(k.Keys), Intent: in, Help: k.Help,
		Hint: k.Hint, Noun: k.Noun, NeedsRow: k.NeedsRow, Instead: k.Instead, WholeList: k.WholeList, OnMarked: k.OnMarked,
	}
}

// Refused reports whether the binding does not work in read-only mode.
func (b Binding) Refused() bool { return b.Writes || b.Unmask || b.Connects }

// Map looks up keys. It is immutable and safe for concurrent use.
type Map struct {
	bindings []Binding
	byKey    map[Scope]map[string]int // index in bindings
	own      map[Scope]map[string]int // the same for the user's keys, which come first
	notices  []string
}

// Group is a heading in the help with its bindings.
type Group struct {
	Title    string
	Bindings []Binding
}

// New returns a map. stacks are the sets of scopes that can be active together, innermost first. It returns an error
// for bindings without intent, help or group, for key names that Bubble Tea never sends, for keys with two
// meanings in one scope, and for keys with two meanings in a stack, unless the inner binding has Instead set. The error
// lists all problems, one per line.
func New(bindings []Binding, stacks ...[]Scope) (*Map, error) {
	m := &Map{bindings: slices.Clone(bindings), byKey: map[Scope]map[string]int{}}
	var faults []error
	for i, b := range m.bindings {
		if b.Scope == "" || b.Intent == "" || b.Help == "" || b.Group == "" {
			faults = append(faults, fmt.Errorf("binding %q of scope %q: scope, intent, help and group are required", b.Intent, b.Scope))
			continue
		}
		keys := m.byKey[b.Scope]
		if keys == nil {
			keys = map[string]int{}
			m.byKey[b.Scope] = keys
		}
		for _, k := range b.Keys {
			if err := checkKey(k); err != nil {
				faults = append(faults, fmt.Errorf("binding %q of scope %q: %w", b.Intent, b.Scope, err))
			}
			if j, ok := keys[k]; ok {
				faults = append(faults, fmt.Errorf("key %q is bound to both %q and %q in scope %q", k, m.bindings[j].Intent, b.Intent, b.Scope))
			}
			keys[k] = i
		}
	}
	for _, f := range m.clashes(stacks) {
		faults = append(faults, errors.New(f))
	}
	if len(faults) > 0 {
		return nil, errors.Join(faults...)
	}
	return m, nil
}

// clashes says which keys have two meanings in one of the stacks, each once.
func (m *Map) clashes(stacks [][]Scope) []string {
	in := map[Scope][]*Binding{}
	for i, b := range m.bindings {
		in[b.Scope] = append(in[b.Scope], &m.bindings[i])
	}
	var out []string
	owner := map[string]*Binding{}
	for _, stack := range stacks {
		clear(owner)
		for _, s := range stack {
			for _, b := range in[s] {
				for _, k := range b.Keys {
					switch o := owner[k]; {
					case o == nil:
						owner[k] = b
					case !o.Instead && o.Scope != s:
						out = append(out, fmt.Sprintf("key %q is bound to %q (scope %q) and %q (scope %q); these scopes are active together", k, o.Intent, o.Scope, b.Intent, s))
					}
				}
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Lookup returns the binding of a key while scopes are active, innermost first.
func (m *Map) Lookup(scopes []Scope, key string) (Binding, bool) {
	if i := m.index(scopes, key); i >= 0 {
		return m.bindings[i], true
	}
	return Binding{}, false
}

// KeyOf returns the first key of an intent in a scope, or "".
func (m *Map) KeyOf(scope Scope, in Intent) string {
	for _, b := range m.bindings {
		if b.Scope == scope && b.Intent == in && len(b.Keys) > 0 {
			return b.Keys[0]
		}
	}

	return ""
}

// index is like Lookup, but returns the index of the binding, or -1.
func (m *Map) index(scopes []Scope, key string) int {
	for _, keys := range [...]map[Scope]map[string]int{m.own, m.byKey} {
		for _, s := range scopes {
			if i, ok := keys[s][key]; ok {
				return i
			}
		}
	}
	return -1
}

// Elsewhere returns the bindings of a key that apply to a kind of object. Use them to tell the user where a key works
// that does nothing here.
func (m *Map) Elsewhere(key string) []Binding {
	if b, ok := m.Lookup([]Scope{Changes}, key); ok && b.Hint { // nearly everywhere
		return []Binding{b}
	}
	return slices.DeleteFunc(m.Bindings(), func(b Binding) bool {
		return b.Scope.Resource() == "" || !slices.Contains(b.Keys, key)
	})
}

// active calls f for the bindings that apply while scopes are active, starting with the innermost scope, each with the
// keys that are not replaced by an inner scope or by the user.
func (m *Map) active(scopes []Scope, f func(Binding)) {
	for i, s := range scopes {
		if slices.Contains(scopes[:i], s) {
			continue
		}
		for j, b := range m.bindings {
			if b.Scope != s {
				continue
			}
			taken := func(key string) bool { return m.index(scopes, key) != j }
			if slices.ContainsFunc(b.Keys, taken) {
				b.Keys = slices.DeleteFunc(slices.Clone(b.Keys), taken)
			}
			if len(b.Keys) > 0 {
				f(b)
			}
		}
	}
}

// Help returns the bindings that apply while scopes are active, in groups. The groups of the innermost scope come
// first, and bindings are in the order of their definition.
func (m *Map) Help(scopes []Scope) []Group {
	var all []Binding
	m.active(scopes, func(b Binding) { all = append(all, b) })
	return grouped(all)
}

func grouped(bindings []Binding) []Group {
	var out []Group
	for _, b := range bindings {
		i := slices.IndexFunc(out, func(g Group) bool { return g.Title == b.Group })
		if i < 0 {
			i, out = len(out), append(out, Group{Title: b.Group})
		}
		out[i].Bindings = append(out[i].Bindings, b)
	}
	return out
}

// Hints returns the bindings for the footer, starting with the suggested ones, and then with the innermost scope.
func (m *Map) Hints(scopes []Scope, suggested ...Intent) []Binding {
	out := make([]Binding, 0, 16)
	m.active(scopes, func(b Binding) {
		if slices.Contains(suggested, b.Intent) {
			out = slices.Insert(out, 0, b)
		} else if b.Hint {
			out = append(out, b)
		}
	})
	return out
}

// Bindings returns all bindings in the order of their definition.
func (m *Map) Bindings() []Binding { return slices.Clone(m.bindings) }

// Markdown returns the key table for the documentation, with a row for each binding. An [Own] key refers to it by name.
func (m *Map) Markdown() string {
	var sb strings.Builder
	sb.WriteString("| Where | Keys | What it does | Name |\n|---|---|---|---|\n")
	for _, g := range grouped(m.bindings) {
		where := g.Title
		for _, b := range g.Bindings {
			keys := make([]string, len(b.Keys))
			for i, k := range b.Keys {
				// A pipe ends a table cell even within a code span, unless it is escaped.
				keys[i] = "`" + strings.ReplaceAll(k, "|", `\|`) + "`"
			}
			help := b.Help
			if b.Writes {
				help += " (changes the cluster)"
			}
			name := ""
			if !fixed(b.Scope) {
				name = "`" + string(b.Intent) + "`"
			}
			fmt.Fprintf(&sb, "| %s | %s | %s | %s |\n", where, strings.Join(keys, " "), help, name)
			where = "" // once per group
		}
	}
	return sb.String()
}

var namedKeys = []string{"enter", "tab", "backspace", "esc", "space", "up", "down", "left", "right", "insert", "delete",
	"pgup", "pgdown", "home", "end", "f1", "f2", "f3", "f4", "f5", "f6", "f7", "f8", "f9", "f10", "f11", "f12"}

// checkKey returns an error for names that Bubble Tea's Key.String never returns, because such a binding would never
// match.
func checkKey(key string) error {
	name := key
	var mods []string
	for _, mod := range []string{"ctrl+", "alt+", "shift+"} { // in the order in which Bubble Tea writes them
		if rest, ok := strings.CutPrefix(name, mod); ok && rest != "" {
			mods, name = append(mods, mod), rest
		}
	}
	if slices.Contains(namedKeys, name) {
		return nil
	}
	if utf8.RuneCountInString(name) != 1 || name == " " {
		return fmt.Errorf("key %q is not a valid key name", key)
	}
	if slices.Contains(mods, "shift+") || len(mods) > 0 && name != strings.ToLower(name) {
		return fmt.Errorf("key %q: write X for shift+x, and use lower case after ctrl+ or alt+", key)
	}
	return nil
}
