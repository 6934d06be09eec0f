package views

import "strings"

// builtIn before a command means fathom's own, even if an alias has its name, as in a shell.
const builtIn = `\`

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
