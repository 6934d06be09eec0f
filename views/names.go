package views

import (
	"slices"
	"strings"

	"fathom/watchers/etcd/codec"
)

// ownSuffix after the name of a view or a command always means fathom's own: "users.fathom". No custom resource can have such a name, because
// its group must contain a dot.
const ownSuffix = ".fathom"

// own returns the name of fathom's view or command that a word stands for, if there is one. It returns "" if the word is a resource's, or
// if that is not known yet. A view's name and a command mean the same on every cluster. Only a view's other names yield to resources.
func (c *Catalog) own(word string) string {
	if name, ok := strings.CutSuffix(word, ownSuffix); ok {
		return name
	}
	v, rs := c.find(word), c.resources.Load()
	if v == nil || c.env.Hub == nil || c.env.OnlyEtcd() {
		return word
	}

	discoveryFails := c.failure.Load() != nil || c.env.Hub.APIHealth().Down
	switch {
	case slices.Contains(v.Taken, word):
		return ""
	case word == v.Name, v.keepsAliases(), rs == nil && discoveryFails:
		return word
	case rs == nil:
		return ""
	}
	if r, served := rs.Lookup(word); served && c.find(r.FullName()) != v { // and the view is not the list of that resource
		return ""
	}
	return word
}

// keepsAliases reports whether all of a view's names open it without discovery. As in kubectl, the short names of built-in resources
// precede those of CRDs, and leaving a context must not wait for its API server.
func (v *View) keepsAliases() bool {
	_, isBuiltIn := codec.GroupOf(v.Name)
	isResourceList := isBuiltIn && !v.Etcd

	return isResourceList || v.Name == "contexts"
}

// Own returns a line as a command of fathom's own, or "" if it begins with an alias or the name of a resource.
func (c *Catalog) Own(line string) string {
	word, _, _ := strings.Cut(strings.TrimPrefix(line, builtIn), " ")
	name := c.own(word)
	if name == "" || c.isAlias(line) {
		return ""
	}
	return name + strings.TrimPrefix(line, builtIn)[len(word):]
}

// viewCalled returns the view that a word opens, or nil if the word may name a resource instead.
func (c *Catalog) viewCalled(word string) *View {
	word = strings.ToLower(word)
	if v := c.find(strings.TrimSuffix(word, ownSuffix)); v != nil && c.own(word) != "" { // own looks at all resources, so it comes last
		return v
	}
	return nil
}

// does returns the command that a word stands for, or nil.
func (c *Catalog) does(word string) *Command {
	name := c.own(word)
	if i := slices.IndexFunc(c.env.Commands, func(c Command) bool { return c.Name == name || slices.Contains(c.Aliases, name) }); i >= 0 {
		return &c.env.Commands[i]
	}
	return nil
}

// spelled returns what has to be typed in this cluster for the view or the command with a name.
func (c *Catalog) spelled(name string) string {
	if c.own(name) != "" {
		return name
	}
	if v := c.find(name); v != nil && v.Etcd {
		return "etcd " + name
	}
	return name + ownSuffix
}

// builtIn before a command means fathom's own, even if an alias has its name, as in a shell.
const builtIn = `\`

// OwnCommand returns the command that opens a view whatever aliases and resources there are.
func OwnCommand(view string) string { return builtIn + view + ownSuffix }

// isAlias reports whether a line begins with one of the user's aliases.
func (c *Catalog) isAlias(line string) bool {
	word, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	return c.env.Aliases[strings.ToLower(word)] != ""
}

// literal returns a command so that no alias changes it.
func (c *Catalog) literal(line string) string {
	if c.isAlias(line) {
		return builtIn + line
	}
	return line
}

// once returns a part of what a line was expanded to, so that the alias of the line is not expanded again.
func (c *Catalog) once(line, part string) string {
	word, _, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, builtIn)), " ")
	if first, _, _ := strings.Cut(part, " "); strings.EqualFold(first, word) && (strings.HasPrefix(line, builtIn) || strings.Contains(c.env.Aliases[strings.ToLower(word)], beside)) {
		return c.literal(part)
	}
	return part
}
