package actions

import (
	"fmt"
	"slices"
	"strings"

	"fathom/internal/settings"
)

// namespaces returns the namespaces in which something changes. A namespace is in itself. For what is in none, that is "".
func (c change) namespaces() []string {
	all := []string{c.on.Namespace}
	switch {
	case c.on.Kind == "Namespace" || c.on.Kind == "Project":
		all = []string{c.on.Name}
	case c.on.Kind == "Key":
		if path := strings.Split(c.on.Name, "/"); len(path) > 2 {
			all = path[len(path)-2:][:1] // RESOURCE/NAMESPACE/NAME
			if all[0] == "namespaces" {
				all = path[len(path)-1:]
			}
		}
	}
	if c.Namespace != "" {
		all = append(all, c.Namespace)
	}
	return all
}

// storedAs are the parts of keys in etcd that differ from the name of the resource.
var storedAs = map[string]string{"minions": "nodes", "controllers": "replicationcontrollers", "ingress": "ingresses"}

// names returns all names that a rule can have for a change: what is done ("delete"), or that and to what ("pods.delete").
func (c change) names() []string {
	to, does := c.does()
	to = append(to, c.on.Resource, strings.ToLower(c.on.Kind))
	if c.on.Kind == "Key" {
		for _, part := range strings.Split(c.on.Name, "/") {
			to = append(to, part, storedAs[part])
		}
	}
	all := slices.Clone(does)
	for _, t := range to {
		for _, d := range does {
			all = append(all, t+"."+d)
		}
	}
	return all
}

// does returns the first parts of the names of a change that do not depend on its target, and the last ones.
func (c change) does() (to, does []string) {
	of, what, _ := strings.Cut(c.ID, ".")
	to, does = []string{of}, []string{what}
	if c.Subresource == "" { // a shell is "created", too
		does = append(does, c.Verb)
	}
	if c.Verb == "apply" && c.on.UID == "" {
		does = append(does, "create")
	}
	switch of {
	case "undo":
		to, does = append(to, "journal"), append(does, of)
		if of, _, ok := strings.Cut(c.Undoes.Action, "."); ok { // a rule for "workloads.scale" is also for taking that back
			to = append(to, of)
		}
	case "plugin", "helm":
		does = append(does, "plugin")
	}
	return to, does
}

// CheckRule says what is wrong with the names in a rule, and in which line, or returns "".
func CheckRule(rule settings.Rule) (why string, line int) {
	for _, f := range rule.For {
		of, does, two := strings.Cut(f.Value, ".")
		if !two {
			of, does = "", of
		}
		known := of == "plugin"
		for _, a := range everything() {
			to, names := change{Action: a}.does()
			switch {
			case !slices.Contains(names, does) || !slices.Contains(ruleNames(), does):
			case of == "" || slices.Contains(to, of) || a.Applies(of) || a.Applies(AnyObject) || to[0] == AnyObject:
				known = true
				if rule.TypeName && a.Unasked {
					return fmt.Sprintf("%s begins without a question, so no name can be typed; use \"deny: true\"", f.Value), f.Line
				}
			}
		}
		if !known {
			return fmt.Sprintf("%q is nothing that fathom changes; there are %s", f.Value, strings.Join(ruleNames(), ", ")), f.Line
		}
	}
	return "", 0
}

// ruleNames returns what can be done, as rules name it: delete, scale, shell.
func ruleNames() []string {
	all := []string{"plugin", "undo"}
	for _, a := range everything() {
		if of, does, _ := strings.Cut(a.ID, "."); of != "plugin" && of != "undo" {
			all = append(all, does)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
