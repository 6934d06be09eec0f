package changes

import (
	"encoding/json"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Owners returns who owns the fields of an object: for each line of its YAML the entries of the managers of the field that
// begins there, the one that wrote last first. A field that contains others with owners of their own has none itself.
func Owners(text []byte, entries []Entry) (lines [][]Entry, err error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, fmt.Errorf("reading YAML: %w", err)
	}
	var all []part
	for _, e := range entries {
		all = append(all, part{e, e.fields})
	}
	slices.SortStableFunc(all, func(a, b part) int { return b.entry.At.Compare(a.entry.At) })
	put := func(line int, of []part) {
		for len(lines) < line {
			lines = append(lines, nil)
		}
		for _, p := range of {
			lines[line-1] = append(lines[line-1], p.entry)
		}
	}
	var walk func(n *yaml.Node, of []part)
	walk = func(n *yaml.Node, of []part) {
		switch n.Kind {
		case yaml.MappingNode:
			for i := 0; i+1 < len(n.Content); i += 2 {
				key, value := n.Content[i], n.Content[i+1]
				if in := within(of, func(step string) bool { return step == "f:"+key.Value }); !slices.ContainsFunc(in, part.more) {
					put(key.Line, in)
				} else {
					walk(value, in)
				}
			}
		case yaml.SequenceNode:
			for _, e := range n.Content {
				if in := within(of, func(step string) bool { return leadsTo(step, e) }); !slices.ContainsFunc(in, part.more) {
					put(e.Line, in)
				} else {
					walk(e, in)
				}
			}
		}
	}
	for _, n := range doc.Content {
		walk(n, all)
	}
	return lines, nil
}

// part is what a manager owns below some field.
type part struct {
	entry  Entry
	fields map[string]any
}

func (p part) more() bool { return len(steps(p.fields)) > 0 }

// within returns what the managers own below the next field, or the next element of a list.
func within(of []part, is func(step string) bool) (in []part) {
	for _, p := range of {
		for _, step := range steps(p.fields) {
			if is(step) {
				fields, _ := p.fields[step].(map[string]any)
				in = append(in, part{p.entry, fields})
			}
		}
	}
	return in
}

// leadsTo reports whether a step of fieldsV1, such as k:{"name":"web"} or v:"a", is the one to an element of a list.
func leadsTo(step string, element *yaml.Node) bool {
	if len(step) < 2 {
		return false
	}
	var want any
	if json.Unmarshal([]byte(step[2:]), &want) != nil {
		return false
	}
	keys, ok := want.(map[string]any)
	if !ok || step[0] != 'k' {
		return step[0] == 'v' && element.Kind == yaml.ScalarNode && fmt.Sprint(want) == element.Value
	}
	for i := 0; i+1 < len(element.Content) && element.Kind == yaml.MappingNode; i += 2 {
		if v, ok := keys[element.Content[i].Value]; ok && fmt.Sprint(v) == element.Content[i+1].Value {
			delete(keys, element.Content[i].Value)
		}
	}
	return len(keys) == 0
}
