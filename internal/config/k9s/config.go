package k9s

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"fathom/internal/config/settings"
)

// Settings are what k9s can have for all contexts, and for one.
type Settings struct {
	Aliases  map[string]string // commands, by the word for them
	HotKeys  []HotKey
	Plugins  []Plugin
	Skin     string // empty if none is chosen
	readOnly *bool
}

// ReadOnly reports whether k9s changes nothing.
func (s Settings) ReadOnly() bool { return s.readOnly != nil && *s.readOnly }

// config reads a config.yaml.
func (s *Settings) config(_ string, n *yaml.Node) (string, error) {
	var all struct {
		K9s struct {
			ReadOnly *bool  `yaml:"readOnly"`
			Skin     string `yaml:"skin"` // of a context
			UI       struct {
				Skin string `yaml:"skin"`
			} `yaml:"ui"`
		} `yaml:"k9s"`
	}
	err := n.Decode(&all)
	s.Skin, s.readOnly = cmp.Or(all.K9s.Skin, all.K9s.UI.Skin), all.K9s.ReadOnly
	if err != nil && !s.ReadOnly() { // a file with a mistake may lock, but not unlock
		s.readOnly = nil
	}
	what := "skin " + cmp.Or(s.Skin, "not set")
	if s.ReadOnly() {
		what += "; read-only: locked until you type :unlock"
	}
	return what, err
}

// otherThanFalse matches a line that sets readOnly to anything else.
var otherThanFalse = regexp.MustCompile(`(?im)^[^#\n]*read-?only["']?\s*[:=][ \t]*["']?[^f\s"']`)

// mayBeReadOnly is for a config.yaml that was skipped. The mistake may be anywhere, so only its lines can tell.
func mayBeReadOnly(file string) bool {
	data, err := settings.ReadFile(file, maxFile)
	return err != nil || otherThanFalse.Match(data)
}

var notInPaths = regexp.MustCompile(`[:/]+`)

// For returns the settings that apply in a context.
func (f *Files) For(cluster, context string) Settings {
	return f.with(f.contexts[path.Join(notInPaths.ReplaceAllString(cluster, "-"), notInPaths.ReplaceAllString(context, "-"))])
}

// All returns the settings without a context, and those of each context that has files.
func (f *Files) All() []Settings {
	all := []Settings{f.with(nil)}
	for _, context := range slices.Sorted(maps.Keys(f.contexts)) {
		all = append(all, f.with(f.contexts[context]))
	}
	return all
}

// with lays the settings of a context over those for all. As in k9s, the folders of plugins come last.
func (f *Files) with(context *Settings) Settings {
	context = cmp.Or(context, &Settings{})
	s := Settings{
		Aliases:  map[string]string{},
		HotKeys:  lastOf(func(h HotKey) string { return h.Name }, f.everywhere.HotKeys, context.HotKeys),
		Plugins:  lastOf(func(p Plugin) string { return p.Name }, f.everywhere.Plugins, context.Plugins, f.inFolders.Plugins),
		Skin:     cmp.Or(context.Skin, f.everywhere.Skin),
		readOnly: cmp.Or(context.readOnly, f.everywhere.readOnly),
	}
	maps.Copy(s.Aliases, f.everywhere.Aliases)
	maps.Copy(s.Aliases, context.Aliases)
	return s
}

// lastOf returns the last item of each name, sorted by name.
func lastOf[T any](name func(T) string, lists ...[]T) []T {
	last := map[string]T{}
	for _, item := range slices.Concat(lists...) {
		last[name(item)] = item
	}
	return slices.SortedFunc(maps.Values(last), func(a, b T) int { return strings.Compare(name(a), name(b)) })
}
