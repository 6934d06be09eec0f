package keymap

import (
	"fmt"
	"slices"
	"strings"
)

// Own is a key that somebody has chosen, beside the default ones. Where fathom uses it for something else, it wins.
type Own struct {
	Name Intent // of what it does, as in the key table
	Key  string
	At   string // where it was written, to begin an error with
}

// With returns the map with the user's keys added to the bindings whose names they give. stacks are as for [New].
// One key for two actions is a notice and no error, because any release may bring the two into one view.
func (m *Map) With(own []Own, stacks [][]Scope) (*Map, error) {
	with := &Map{bindings: m.Bindings(), byKey: m.byKey, own: map[Scope]map[string]int{}}
	for _, o := range own {
		if err := with.add(o, stacks); err != nil {
			return nil, fmt.Errorf("%s: %w", o.At, err)
		}
	}

	with.noteSharedKeys(own, stacks)
	return with, nil
}

// Notices says which default keys the user's have replaced, and which of the user's have two meanings in a view.
func (m *Map) Notices() []string { return m.notices }

// Notice says that a key is the user's, such as "hotkey for :pods", and no longer that of some bindings.
func Notice(key, whose string, lost []Binding) string {
	others := ""
	if slices.ContainsFunc(lost, func(b Binding) bool { return b.Intent != lost[0].Intent }) {
		others = " and others"
	}
	return fmt.Sprintf("%s (your %s) overrides the default binding for %s (%s)%s", key, whose, lost[0].Intent, lost[0].Help, others)
}

// wayOut reports whether one could not get out without a default key of the binding. The list must not grow, or a
// release would refuse a file that the one before took.
func wayOut(b Binding, key string) bool {
	return b.Scope == Global && slices.Contains([]string{":", "esc", "q", "ctrl+c"}, key) || b.Scope == Terminal && key == "ctrl+]"
}

// Keeps reports whether a binding keeps a key that a hotkey or a plugin wants: it is a way out, or the user has bound it.
func (m *Map) Keeps(b Binding, key string) bool { return wayOut(b, key) || m.isOwn(b.Scope, key) }

// Bound returns the bindings that have a key in any view.
func (m *Map) Bound(key string) []Binding {
	return slices.DeleteFunc(m.Bindings(), func(b Binding) bool { return fixed(b.Scope) || !slices.Contains(b.Keys, key) })
}

// fixed are the scopes whose keys stay as they are: how a question is answered is the same for everybody.
func fixed(s Scope) bool { return s == Dialog || s == Prompt }

// Names returns the names for [Own], sorted.
func (m *Map) Names() (out []string) {
	for _, b := range m.bindings {
		if !fixed(b.Scope) {
			out = append(out, string(b.Intent))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Free returns an error if a key cannot be a hotkey: it is the name of none, a way out, or one of the user's own.
func (m *Map) Free(key string) error {
	if checkKey(key) != nil {
		return fmt.Errorf("%q is not a valid key; examples: x, X, ctrl+x, f5", key)
	}
	for _, b := range m.Bound(key) {
		if m.Keeps(b, key) {
			return fmt.Errorf("%s is already bound to %s (%s)", key, b.Intent, b.Help)
		}
	}
	return nil
}

// add adds a key to the bindings of that name, and takes it from the default ones that would work in the same place.
func (m *Map) add(o Own, stacks [][]Scope) error {
	if checkKey(o.Key) != nil {
		return m.Free(o.Key)
	}
	if !slices.Contains(m.Names(), string(o.Name)) {
		return fmt.Errorf("unknown key binding %q%s; run \"fathom keys --config=\" to list valid names", o.Name, near(m.bindings, o.Name))
	}
	var lost []Binding
	for i := range m.bindings {
		b := &m.bindings[i]
		if b.Intent != o.Name || fixed(b.Scope) {
			continue
		}
		for j := range m.bindings {
			other := &m.bindings[j]
			together := func(stack []Scope) bool {
				return slices.Contains(stack, b.Scope) && slices.Contains(stack, other.Scope)
			}
			if other.Intent == o.Name || !slices.Contains(other.Keys, o.Key) || !slices.ContainsFunc(stacks, together) {
				continue
			}
			if wayOut(*other, o.Key) {
				return fmt.Errorf("%s cannot be bound to %s (%s): already bound to %s (%s)", o.Key, o.Name, b.Help, other.Intent, other.Help)
			}
			if m.isOwn(other.Scope, o.Key) {
				continue
			}
			if lost = append(lost, *other); b.Scope == other.Scope || b.Scope == Global { // it works nowhere now
				other.Keys = slices.DeleteFunc(slices.Clone(other.Keys), func(k string) bool { return k == o.Key })
			}
		}
		if !slices.Contains(b.Keys, o.Key) {
			b.Keys = append(slices.Clip(b.Keys), o.Key)
		}
		m.claim(i, o.Key)
	}
	if len(lost) > 0 {
		m.notices = append(m.notices, Notice(o.Key, "key for "+string(o.Name), lost))
	}
	return nil
}

func (m *Map) isOwn(scope Scope, key string) bool {
	_, own := m.own[scope][key]
	return own
}

// claim gives a user's key to a binding, unless an earlier one of the same scope has it.
func (m *Map) claim(binding int, key string) {
	scope := m.bindings[binding].Scope
	if m.own[scope] == nil {
		m.own[scope] = map[string]int{}
	}
	if !m.isOwn(scope, key) {
		m.own[scope][key] = binding
	}
}

// noteSharedKeys says which action runs where a user's key has two.
func (m *Map) noteSharedKeys(own []Own, stacks [][]Scope) {
	for _, o := range own {
		for _, stack := range stacks {
			isOffered := func(b Binding) bool { return b.Intent == o.Name && !fixed(b.Scope) && slices.Contains(stack, b.Scope) }

			if winner, _ := m.Lookup(stack, o.Key); winner.Intent != o.Name && slices.ContainsFunc(m.bindings, isOffered) {
				m.notices = append(m.notices, fmt.Sprintf("%s is your key for both %s and %s; where both apply, it runs %[2]s", o.Key, winner.Intent, o.Name))
				break
			}
		}
	}
}

// near offers the name that somebody may have meant: it ends alike, and its scope begins alike.
func near(bindings []Binding, name Intent) string {
	scope, what, _ := strings.Cut(string(name), ".")
	for _, b := range bindings {
		if s, w, _ := strings.Cut(string(b.Intent), "."); !fixed(b.Scope) && w == what && (strings.HasPrefix(s, scope) || strings.HasPrefix(scope, s)) {
			return fmt.Sprintf(" (did you mean %s?)", b.Intent)
		}
	}
	return ""
}
