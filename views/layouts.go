package views

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions"
	"fathom/internal/config/settings"
	"fathom/ui/pane"
	"fathom/watchers"
)

// Layouts are what the user's configuration says about lists.
type Layouts struct{ all settings.Map[settings.View] }

// NewLayouts returns the layouts of several files. What an earlier file says about a list takes precedence, and in a file,
// what it says for some namespaces only.
func NewLayouts(files ...settings.Map[settings.View]) *Layouts {
	l := &Layouts{}
	for _, f := range files {
		for _, scoped := range []bool{true, false} {
			for _, e := range f {
				if strings.Contains(e.Name, "@") == scoped {
					l.all = append(l.all, e)
				}
			}
		}
	}
	return l
}

// Lay makes lists look as the user's configuration says. Those on screen change at their next Sync.
func (e *Env) Lay(l *Layouts) {
	e.Layouts = l
	if e.Hub != nil {
		e.Hub.KeepFields(func(of schema.GroupResource) []string { return l.paths(e, of) })
	}
}

// paths returns the fields that the objects of a resource are shown with.
func (l *Layouts) paths(e *Env, of schema.GroupResource) (paths []string) {
	for _, v := range l.all {
		name, _, _ := strings.Cut(v.Name, "@")
		if !slices.ContainsFunc(v.Value.Columns, isField) || e.Resource == nil {
			continue
		}
		if o, _, ok := e.Resource(name); !ok || o.GVR.GroupResource() != of {
			continue
		}
		for _, c := range v.Value.Columns {
			if isField(c) {
				paths = append(paths, c.Path)
			}
		}
	}
	return paths
}

// isField reports whether a column shows a field that rows do not have anyway.
func isField(c settings.Column) bool { return c.Path != "" && c.Label == "" }

// LayoutOf returns what the configuration says about the list of a view in a namespace.
func (e *Env) LayoutOf(r pane.Ref) (out settings.View) {
	if e.Layouts == nil {
		return out
	}
	for _, v := range e.Layouts.all {
		name, ns, scoped := strings.Cut(v.Name, "@")
		if scoped && !matchesNamespace(ns, r.Namespace) || name != r.View && (e.ViewOf == nil || e.ViewOf(name) != r.View) {
			continue
		}
		if out.Columns == nil {
			out.Columns = v.Value.Columns
		}
		if out.Sort.By == "" {
			out.Sort = v.Value.Sort
		}
		if out.Thresholds == nil {
			out.Thresholds = v.Value.Thresholds
		}
	}
	return out
}

var wildcard = regexp.MustCompile(`^[a-z0-9*-]*$`)

// matchesNamespace reports whether a namespace matches a pattern such as kube-*. k9s' files may also have regular
// expressions.
func matchesNamespace(pattern, namespace string) bool {
	if watchers.Several(namespace) {
		return false
	}
	if wildcard.MatchString(pattern) {
		return actions.Matches(pattern, namespace)
	}
	rx, err := regexp.Compile(pattern)
	return err == nil && rx.MatchString(namespace)
}
