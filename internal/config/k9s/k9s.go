// Package k9s reads the configuration files of k9s, so that people who know it keep their aliases, hotkeys, plugins,
// columns and skins.
package k9s

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"fathom/internal/config/settings"
	"fathom/internal/figure"
)

// Files are the contents of k9s' files.
type Files struct {
	Views   settings.Map[settings.View]
	Skins   settings.Map[settings.Theme] // by the names of their files
	Read    []Read
	Ignored []string // what has no meaning here, each with its place and the reason

	everywhere Settings
	contexts   map[string]*Settings // by CLUSTER/CONTEXT, as their folders are called
	inFolders  Settings             // the plugins of [Places.Plugins]
}

// Read is a file and what was found in it.
type Read struct{ File, What string }

// HotKey is a key for a command.
type HotKey struct {
	Name        string `yaml:"-"`
	ShortCut    string `yaml:"shortCut"`
	Override    bool   `yaml:"override"` // has no effect: the user's key always wins
	Description string `yaml:"description"`
	Command     string `yaml:"command"`
	KeepHistory bool   `yaml:"keepHistory"` // fathom always does
}

// Plugin is a program that is started for the selected object.
type Plugin struct {
	Name            string   `yaml:"-"`
	ShortCut        string   `yaml:"shortCut"`
	Override        bool     `yaml:"override"` // has no effect: the user's key always wins
	Scopes          []string `yaml:"scopes"`
	Description     string   `yaml:"description"`
	Command         string   `yaml:"command"`
	Args            []string `yaml:"args"`
	Pipes           []string `yaml:"pipes"`
	Confirm         *bool    `yaml:"confirm"` // see Asks
	Dangerous       bool     `yaml:"dangerous"`
	Background      bool     `yaml:"background"`
	OverwriteOutput bool     `yaml:"overwriteOutput"`
	Inputs          []Input  `yaml:"inputs"`
}

// Asks reports whether k9s asks before it runs the plugin. Unless the plugin says otherwise, it does if there are inputs.
func (p Plugin) Asks() bool {
	if p.Confirm != nil {
		return *p.Confirm
	}
	return len(p.Inputs) > 0
}

// Input is something that a plugin asks for.
type Input struct {
	Name     string   `yaml:"name"`
	Label    string   `yaml:"label"`
	Type     string   `yaml:"type"` // string, number, bool or dropdown
	Required bool     `yaml:"required"`
	Default  string   `yaml:"default"`
	Options  []string `yaml:"options"`
}

func (f *Files) aliases(to *Settings) reader {
	return func(file string, n *yaml.Node) (string, error) {
		entries, err := below(n, "aliases")
		if err != nil {
			return "", err
		}
		all := map[string]string{}
		for _, word := range slices.Sorted(maps.Keys(entries)) {
			entry, command := entries[word], ""
			if err := entry.Decode(&command); err != nil {
				return "", err
			}
			all[strings.ToLower(word)] = Command(command)
			f.check(file, word, command)
		}
		to.Aliases = all
		return figure.Plural(len(all), "alias definition"), nil
	}
}

// foreign are commands of k9s that fathom does not have, and what to use instead.
var foreign = map[string]string{
	"popeye": "fathom has no :popeye; use :faults for failures and :gc for unused objects", "benchmarks": "benchmarks are not supported",
	"screendump": "use Ctrl-S to save a view to a file", "dir": "use :apply with a file or directory",
}

// check remembers a command that fathom does not have.
func (f *Files) check(file, name, command string) {
	word, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(command)), " ")
	if why := foreign[word]; why != "" {
		f.Ignored = append(f.Ignored, fmt.Sprintf("%s: %s: %s", filepath.Base(file), name, why))
	}
}

// Command returns a command of k9s as fathom understands it. It only differs in how it names a resource with its group:
// apps/v1/deployments is deployments.apps.
func Command(line string) string {
	first, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	if parts := strings.Split(first, "/"); len(parts) == 2 {
		first = parts[1]
	} else if len(parts) == 3 {
		first = parts[2] + "." + parts[0]
	}
	return strings.TrimSpace(first + " " + rest)
}

func (f *Files) hotKeys(to *Settings) reader {
	return func(file string, n *yaml.Node) (string, error) {
		entries, err := below(n, "hotKeys")
		if err != nil {
			return "", err
		}
		var all []HotKey
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			entry, h := entries[name], HotKey{Name: name}
			if err := f.decode(file, &entry, &h); err != nil {
				return "", err
			}
			if h.Command == "" {
				f.ignore(file, entry.Line, "hotkey %s has no command", name)
				continue
			}
			all = append(all, h)
			f.check(file, name, h.Command)
		}
		to.HotKeys = all
		return figure.Plural(len(all), "hotkey"), nil
	}
}

// plugins reads a file with several plugins, with or without the heading "plugins", or with a single one that has the
// name of the file.
func (f *Files) plugins(to *Settings) reader {
	return func(file string, n *yaml.Node) (string, error) {
		var entries map[string]yaml.Node
		err := n.Decode(&entries)
		if _, headed := entries["plugins"]; headed {
			entries, err = below(n, "plugins")
		} else if entries["command"].Kind == yaml.ScalarNode || entries["shortCut"].Kind == yaml.ScalarNode {
			entries = map[string]yaml.Node{strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)): *n}
		}
		if err != nil {
			return "", err
		}
		var all []Plugin
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			entry, p := entries[name], Plugin{Name: name}
			if err := f.decode(file, &entry, &p); err != nil {
				return "", err
			}
			if p.Command == "" {
				f.ignore(file, entry.Line, "plugin %s has no command", name)
				continue
			}
			if len(p.Scopes) == 0 {
				f.ignore(file, entry.Line, "plugin %s has no scopes, so it is not available in any view", name)
			}
			all = append(all, p)
		}
		to.Plugins = append(to.Plugins, all...)
		return figure.Plural(len(all), "plugin"), nil
	}
}

// shifted are the characters of the digits with Shift on a US keyboard. k9s takes them for Shift-0 to Shift-9.
const shifted = ")!@#$%^&*("

// Key returns the name of a key as Bubble Tea writes it: "Shift-S" is S, "Ctrl-Y" is ctrl+y, "Shift-1" is !.
func Key(shortCut string) string {
	i := strings.LastIndex(strings.TrimSuffix(shortCut, "-"), "-")
	mods, name := strings.ToLower(strings.ReplaceAll(shortCut[:max(i, 0)], "-", "+")), shortCut[i+1:]
	letter := len([]rune(name)) == 1
	switch {
	case letter && mods == "shift" && strings.Contains("0123456789", name):
		return string(shifted[name[0]-'0'])
	case letter && mods == "shift":
		return strings.ToUpper(name)
	case letter && mods == "":
		return name
	case mods == "":
		return strings.ToLower(name)
	}
	return mods + "+" + strings.ToLower(name)
}
