package k9s

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"fathom/internal/config/settings"
)

const maxFile = 1 << 20 // bytes

// reader takes the content of a file, and says in a few words what it has found.
type reader func(file string, n *yaml.Node) (string, error)

// Load reads k9s' files. What is not there is left out, and so is every file with a mistake; the error has one line for each.
func Load(p Places) (Files, error) {
	f := Files{contexts: map[string]*Settings{}}
	var faults []error
	read := func(name string, take reader) (skipped bool) {
		err := f.read(name, take)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			return false
		}

		faults = append(faults, fmt.Errorf("%s was skipped: %s", name, reason(name, err)))
		return true
	}
	settingsIn := func(folder string, s *Settings) {
		read(filepath.Join(folder, "aliases.yaml"), f.aliases(s))
		read(filepath.Join(folder, "hotkeys.yaml"), f.hotKeys(s))
		read(filepath.Join(folder, "plugins.yaml"), f.plugins(s))

		if name := filepath.Join(folder, "config.yaml"); read(name, s.config) && mayBeReadOnly(name) {
			s.readOnly = new(true)
		}
	}
	if p.Config != "" {
		settingsIn(p.Config, &f.everywhere)
		read(filepath.Join(p.Config, "views.yaml"), f.views)
		for _, name := range yamlFiles(filepath.Join(p.Config, "skins")) {
			read(name, f.skins)
		}
	}
	for _, folder := range p.Plugins {
		for _, name := range yamlFiles(folder) {
			read(name, f.plugins(&f.inFolders))
		}
	}
	if p.Data != "" {
		clusters := filepath.Join(p.Data, "clusters")
		contexts, _ := fs.Glob(os.DirFS(clusters), "*/*")
		for _, context := range contexts {
			if folder := filepath.Join(clusters, context); isFolder(folder) {
				f.contexts[context] = &Settings{}
				settingsIn(folder, f.contexts[context])
			}
		}
	}
	return f, errors.Join(faults...)
}

// read reads the first document of a file, as k9s does.
func (f *Files) read(name string, take reader) error {
	data, err := settings.ReadFile(name, maxFile)
	if err != nil {
		return err
	}
	var doc, second yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(data))
	if err := dec.Decode(&doc); err == io.EOF {
		return nil
	} else if err != nil {
		return err
	}
	what, err := take(name, doc.Content[0])
	if err != nil {
		return err
	}
	f.Read = append(f.Read, Read{name, what})
	if dec.Decode(&second) == nil && second.Content[0].Tag != "!!null" {
		f.ignore(name, second.Line, "k9s ignores everything after ---")
	}
	return nil
}

// ignore remembers something that has no effect.
func (f *Files) ignore(file string, line int, format string, args ...any) {
	f.Ignored = append(f.Ignored, settings.At(filepath.Base(file), line, format, args...).Error())
}

var wrongType = regexp.MustCompile("(?s)^(line \\d+): cannot unmarshal !!(\\w+)(?: `(.*)`)? into (.*)")

// reason returns the first mistake in a file, in one line and without the names of Go's types.
func reason(file string, err error) string {
	why := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), file+": ")
	if types, ok := errors.AsType[*yaml.TypeError](err); ok {
		why = types.Errors[0]
	}
	m := wrongType.FindStringSubmatch(why)
	if m == nil {
		return settings.Plainly(strings.Join(strings.Fields(why), " "))
	}
	want, got := `a mapping such as "name: value"`, fmt.Sprintf("%q", m[3])
	switch {
	case strings.HasPrefix(m[4], "[]"):
		want = "a list such as [a, b]"
	case m[4] == "bool":
		want = "true or false"
	case m[4] == "string":
		want = "a single value"
	}
	if several, ok := map[string]string{"seq": "a list", "map": `"name: value"`}[m[2]]; ok {
		got = several
	}
	return fmt.Sprintf("%s: expected %s, not %s", m[1], want, got)
}

// below returns the entries below the heading of a file. A file with other headings only is a mistake.
func below(n *yaml.Node, heading string) (entries map[string]yaml.Node, err error) {
	var headings map[string]yaml.Node
	if err := n.Decode(&headings); err != nil || len(headings) == 0 {
		return nil, err
	}
	list, ok := headings[heading]
	if !ok {
		return nil, fmt.Errorf("line %d: expected the top-level key \"%s:\"", n.Line, heading)
	}
	return entries, list.Decode(&entries)
}

// decode reads a plugin or a hotkey, and remembers the names in it that k9s does not know, such as a misspelled "confirm".
func (f *Files) decode(file string, n *yaml.Node, to any) error {
	if err := n.Decode(to); err != nil {
		return err
	}
	known := []string{"<<"}
	for field := range reflect.TypeOf(to).Elem().Fields() {
		known = append(known, field.Tag.Get("yaml"))
	}
	for pair := range slices.Chunk(n.Content, 2) {
		if !slices.Contains(known, pair[0].Value) {
			f.ignore(file, pair[0].Line, "unknown field %q", pair[0].Value)
		}
	}
	return nil
}
