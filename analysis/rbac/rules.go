// Package rbac tells what roles and bindings allow: the rules of a role or of a service account, who may do something, and
// what the user may do. It leaves out what a rule names but cannot allow, as the API server's authorizer does.
package rbac

import (
	"maps"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"fathom/watchers/feed"
)

// Verbs are the usual ones. Views have a column for each, and list all others by name.
var Verbs = []string{"get", "list", "watch", "create", "update", "patch", "delete"}

// Rule is what may be done with a resource.
type Rule struct {
	Where    string // a namespace, or "everywhere"; empty if there is only one place
	Resource string // "deployments.apps", "pods/exec", "*" for the core group, "*.*" for everything, or the path of a URL, such as "/healthz"
	Names    string // if only objects with these names are meant
	Verbs    map[string]bool
	Bindings []string // only for a subject: those that grant some of the verbs, as NAME or NAMESPACE/NAME, sorted
}

func (r *Rule) ID() string { return r.Resource + " " + r.Names + " " + r.Where }

func (r *Rule) GetNamespace() string { return "" }

func (r *Rule) GetName() string { return r.What() }

// May reports whether the rule allows a verb.
func (r *Rule) May(verb string) bool {
	if r.Names != "" && !strings.Contains(r.Resource, "/") && !namesObject(verb, r.Verbs["patch"] || r.Verbs["*"]) {
		return false
	}
	return r.Verbs[verb] || r.Verbs["*"]
}

func (r *Rule) isURL() bool { return strings.HasPrefix(r.Resource, "/") }

// IsWide reports whether the rule is for all resources of a group, or of all groups.
func (r *Rule) IsWide() bool {
	return r.Resource == "*" || strings.HasPrefix(r.Resource, "*.") && !strings.Contains(r.Resource, "/")
}

// What names the resource, and the objects if not all of them are meant.
func (r *Rule) What() string {
	what := r.Resource
	switch {
	case what == "*.*":
		what = "all resources"
	case what == "*":
		what = "all core resources"
	case what == "/*":
		what = "all non-resource URLs"
	case r.IsWide():
		what = "all resources in " + what[len("*."):]
	}
	return what + onlyNamed(r.Names)
}

// Order sorts rules for many resources first, and URLs last.
func (r *Rule) Order() feed.SortKey {
	k := feed.SortKey{Number: 1, Text: r.What()}
	switch {
	case r.Resource == "*.*":
		k.Number = -1
	case r.IsWide():
		k.Number = 0
	case r.isURL():
		k.Number = 2
	}
	return k
}

// onlyNamed restricts what was said before to the objects with some names. Without names, it is empty.
func onlyNamed(names string) string {
	if names == "" {
		return ""
	}
	return ", only " + strings.ReplaceAll(names, ",", ", ")
}

// Others are the verbs that are not among [Verbs].
func (r *Rule) Others() string {
	var out []string
	for v := range r.Verbs {
		if !slices.Contains(Verbs, v) && r.May(v) {
			out = append(out, v)
		}
	}
	slices.Sort(out)
	return strings.Join(out, ",")
}

// matrix turns the rules for one place into one row for each resource.
func matrix(rules []rbacv1.PolicyRule, where string) []feed.Row {
	rows := map[string]*Rule{}
	add := func(resource, names string, allowed []string) {
		r := &Rule{Where: where, Resource: resource, Names: names, Verbs: map[string]bool{}}
		if was := rows[r.ID()]; was != nil {
			r = was
		}
		for _, v := range allowed {
			r.Verbs[v] = true
		}
		rows[r.ID()] = r
	}
	for _, rule := range rules {
		names := strings.Join(rule.ResourceNames, ",")
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				if group != "" {
					plain, sub, ok := strings.Cut(resource, "/")
					resource = plain + "." + group
					if ok {
						resource += "/" + sub
					}
				}
				add(resource, names, rule.Verbs)
			}
		}
		for _, url := range rule.NonResourceURLs {
			if url == "*" {
				url = "/*" // which means the same
			}
			add(url, names, rule.Verbs)
		}
	}
	return feed.AsRows(slices.Collect(maps.Values(rows)))
}
