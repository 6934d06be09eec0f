package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fathom/cmd/fathom/app"
	"fathom/internal/config/k9s"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui"
	"fathom/views"
)

// waysOut are the only commands that an alias cannot replace. The list must not grow, or a release would refuse a file
// that the one before took.
var waysOut = []string{"q", "q!", "qa", "quit", "exit", "unlock"}

func (c *config) alias(e entry) error {
	word, command := strings.ToLower(e.Name), strings.TrimLeft(e.Value.Value, ": ")
	switch {
	case slices.Contains(waysOut, word):
		return c.errorf(e.Line, ":%s is a reserved command; choose another name", e.Name)
	case e.Name == "" || strings.ContainsAny(e.Name, " /@="):
		return c.errorf(e.Line, "invalid alias %q: must not be empty or contain spaces, /, @ or =", e.Name)
	case strings.TrimSpace(command) == "":
		return c.errorf(e.Line, "alias %s requires a command, such as pods -A", e.Name)
	}
	c.aliases[word] = command
	return nil
}

// over returns k9s' settings with the aliases and hotkeys of the file, which take precedence.
func (c *config) over(s k9s.Settings) k9s.Settings {
	maps.DeleteFunc(s.Aliases, func(word, _ string) bool { return slices.Contains(waysOut, word) })
	maps.Copy(s.Aliases, c.aliases)
	s.HotKeys = slices.Concat(c.hotKeys, s.HotKeys)
	return s
}

// replaced says which of these views and keys the user's aliases, hotkeys, plugins and keys replace.
func replaced(s k9s.Settings, all []views.View, keys *keymap.Map) (notices []string) {
	called := func(name string) int {
		return slices.IndexFunc(all, func(v views.View) bool { return !v.Rest && (v.Name == name || slices.Contains(v.Aliases, name)) })
	}
	root := newRoot()
	for _, word := range slices.Sorted(maps.Keys(s.Aliases)) {
		target, _, _ := strings.Cut(strings.ToLower(s.Aliases[word]), " ")
		target, _, _ = strings.Cut(target, ".")
		i := called(word)
		view := i >= 0 && i != called(target) && !all[i].Object && !slices.Contains(all[i].Taken, word)
		command := slices.ContainsFunc(app.Commands(), func(c views.Command) bool { return c.Name == word || slices.Contains(c.Aliases, word) })
		if view || command || ui.IsCommand(word) || views.IsCommand(word) {
			notices = append(notices, fmt.Sprintf(`:%s is your alias for :%s; for the built-in command, use :\%s`, word, s.Aliases[word], word))
		}
		if subcommand, _, _ := root.Find([]string{word}); subcommand.HasParent() {
			notices = append(notices, fmt.Sprintf("fathom %s is a command; for your alias, use fathom -c %[1]s", word))
		}
	}
	notices = append(notices, keys.Notices()...)
	take := func(key, whose string, in func(keymap.Scope) bool) {
		bound := slices.DeleteFunc(keys.Bound(key), func(b keymap.Binding) bool { return !in(b.Scope) })
		if i := slices.IndexFunc(bound, func(b keymap.Binding) bool { return keys.Keeps(b, key) }); i >= 0 {
			notices = append(notices, fmt.Sprintf("%s runs %s, not your %s, which ; lists", key, bound[i].Intent, whose))
		} else if len(bound) > 0 {
			notices = append(notices, keymap.Notice(key, whose, bound))
		}
	}
	for _, h := range s.HotKeys {
		take(k9s.Key(h.ShortCut), "hotkey for :"+h.Command, func(keymap.Scope) bool { return true })
	}
	for _, p := range s.Plugins {
		take(k9s.Key(p.ShortCut), "plugin "+p.Name, func(scope keymap.Scope) bool {
			name := cmp.Or(scope.Resource(), string(scope))
			i := called(name)
			return i < 0 && scope.Resource() == "" || slices.ContainsFunc(p.Scopes, func(s string) bool { return s == "all" || s == name || i >= 0 && called(s) == i })
		})
	}
	return notices
}

// notices says what of fathom's own the user has replaced, with any of these settings of k9s.
func (c *config) notices(of ...k9s.Settings) (notices []string) {
	for _, s := range of {
		for _, n := range replaced(c.over(s), app.Views(), c.keyMap) {
			if !slices.Contains(notices, n) {
				notices = append(notices, n)
			}
		}
	}
	return notices
}

// greeting says at the start what could not be read, and what the user has replaced. It may be empty.
func (c *config) greeting(s k9s.Settings) safe.Text {
	var parts []string
	if c.faults != nil {
		parts = strings.Split(c.faults.Error(), "\n")
	}
	switch notices := c.notices(s); len(notices) {
	case 0:
	case 1:
		parts = append(parts, notices[0])
	default:
		parts = append(parts, fmt.Sprintf("%d of your aliases and keys override built-in ones; run fathom config to list them", len(notices)))
	}
	return safe.String(strings.Join(parts, "; "))
}
