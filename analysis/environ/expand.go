package environ

import (
	"regexp"
	"slices"
	"strings"
)

// reference matches $(NAME), and $$, which stands for one dollar sign.
var reference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// maxNotes limits the notes that a variable takes over from those which it expands.
const maxNotes = 3

// resolveLiteral masks a value before it is expanded: afterwards, a mask or <unknown> in it may keep a pattern from matching.
func (r *resolver) resolveLiteral(name, literal string) Variable {
	v := r.expand(literal)
	masked := maskAs(name, literal)

	switch {
	case masked == literal:
	case slices.Equal(reference.FindAllString(masked, -1), reference.FindAllString(literal, -1)):
		v.Masked = r.expand(masked).Masked
	default: // what looks like a reference may be a part of the password, and the mask has the length before the expansion
		v.Masked, v.Origin, v.Notes = v.wholeMask(), "", nil
	}

	return v
}

// expand replaces each $(NAME) in a literal value with an earlier variable or a service link. Any other stays as it is.
func (r *resolver) expand(literal string) Variable {
	v := Variable{Source: r.podSource}
	var value, masked strings.Builder
	var expanded []string
	end := 0

	for _, at := range reference.FindAllStringIndex(literal, -1) {
		if max(value.Len(), masked.Len()) > maxBytes {
			break // Resolve fails
		}

		before, text := literal[end:at[0]], literal[at[0]:at[1]]
		end = at[1]

		part := Variable{Value: "$", Masked: "$"}
		if text != "$$" {
			part = r.lookUp(text)
		}
		if part.Source != nil && !slices.Contains(expanded, text) {
			expanded = append(expanded, text)
			v.Notes = append(v.Notes, part.Notes[:min(len(part.Notes), maxNotes-len(v.Notes))]...)
		}

		value.WriteString(before + part.Value)
		masked.WriteString(before + part.Masked)
		v.Unknown = v.Unknown || part.Unknown
		v.Changed = v.Changed || part.Changed
	}

	v.Value, v.Masked = value.String()+literal[end:], masked.String()+literal[end:]
	if len(expanded) > 0 {
		v.Origin = "expands " + strings.Join(expanded, ", ")
	}
	return v
}

// lookUp returns what a $(NAME) stands for. It has no source if no variable has the name.
func (r *resolver) lookUp(text string) Variable {
	name := text[len("$(") : len(text)-len(")")]
	if v, ok := r.declared[name]; ok {
		return v
	}

	link, isLink := r.links[name]
	for _, s := range slices.Backward(r.unlisted) {
		switch {
		case !s.mayDefine(name):
		case isLink:
			link.Notes = append(link.Notes, overrideNote(s.Source, name))
		default:
			v := unknown(s.Source, s.String()+" may set "+name)
			v.Masked = unknownValue
			return v
		}
	}

	if isLink {
		return link
	}
	return Variable{Value: text, Masked: text}
}

func overrideNote(s *Source, name string) string { return "unless " + s.String() + " sets " + name }
