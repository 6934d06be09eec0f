package k9s

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// splitScript returns the simple commands of a shell script, nested ones included, with the script's own variables
// filled in. A script that bash could not parse is split into lines.
func splitScript(script string) []string {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return strings.Split(strings.ReplaceAll(script, "\\\n", " "), "\n")
	}

	s := &scriptReader{variables: map[string]string{}}
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.CallExpr:
			s.addCall(node)
		case *syntax.DeclClause:
			if assignments := s.assign(node.Args); node.Variant.Value == "export" { // any program may read these
				s.commands = append(s.commands, assignments...)
			}
		}
		return true
	})

	return s.commands
}

type scriptReader struct {
	variables map[string]string
	commands  []string
}

func (s *scriptReader) addCall(call *syntax.CallExpr) {
	assignments := s.assign(call.Assigns)

	var words []string
	for _, word := range call.Args {
		words = append(words, s.spell(word.Parts))
	}

	if len(words) > 0 {
		s.commands = append(s.commands, strings.Join(append(words, assignments...), " "))
	}
}

func (s *scriptReader) assign(all []*syntax.Assign) (assignments []string) {
	for _, a := range all {
		if a.Name == nil {
			continue
		}

		var values []string
		if a.Append || a.Naked {
			values = append(values, s.variables[a.Name.Value])
		}
		if a.Value != nil {
			values = append(values, s.spell(a.Value.Parts))
		}
		if a.Array != nil {
			for _, element := range a.Array.Elems {
				if element.Value != nil {
					values = append(values, s.spell(element.Value.Parts))
				}
			}
		}

		value := strings.Join(values, " ")
		assignments = append(assignments, a.Name.Value+"="+value)
		if !strings.EqualFold(a.Name.Value, "KUBECONFIG") { // fathom replaces that before the shell sees it
			s.variables[a.Name.Value] = value
		}
	}

	return assignments
}

// spell returns a word without its quotes and nested commands, except for `$(echo $KUBECONFIG)` and the like.
func (s *scriptReader) spell(parts []syntax.WordPart) string {
	var text strings.Builder

	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			text.WriteString(part.Value)
		case *syntax.SglQuoted:
			text.WriteString(part.Value)
		case *syntax.DblQuoted:
			text.WriteString(s.spell(part.Parts))
		case *syntax.CmdSubst:
			text.WriteString(s.spellEchoed(part))
		case *syntax.ParamExp:
			if value, own := s.variables[part.Param.Value]; own {
				text.WriteString(value)
			} else {
				text.WriteString("${" + part.Param.Value + "}")
			}
		}
	}

	return text.String()
}

func (s *scriptReader) spellEchoed(nested *syntax.CmdSubst) string {
	var words []string

	syntax.Walk(nested, func(node syntax.Node) bool {
		call, isCall := node.(*syntax.CallExpr)
		if isCall && len(call.Args) > 0 && slices.Contains([]string{"echo", "printf"}, call.Args[0].Lit()) {
			for _, word := range call.Args[1:] {
				words = append(words, s.spell(word.Parts))
			}
		}
		return !isCall
	})

	return strings.Join(words, " ")
}
