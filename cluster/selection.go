package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ContextGroups are the user's names for several contexts. Each has names of contexts, or patterns.
type ContextGroups map[string][]string

// SelectContexts returns the sorted contexts that a group, a pattern with * or a list with commas names. For the exact name of a
// context and for any other word, it returns nil and no error. It reads the kubeconfig, and contacts nothing.
func (o Options) SelectContexts(word string, groups ContextGroups) ([]string, error) {
	if groups[word] == nil && !strings.ContainsAny(word, "*,") {
		return nil, nil
	}

	all, err := o.ContextNames()
	if err != nil || slices.Contains(all, word) {
		return nil, err
	}

	return groups.Select(all, word)
}

// ContextNames returns the sorted names of all contexts.
func (o Options) ContextNames() ([]string, error) {
	contexts, err := o.Contexts()

	var names []string
	for _, context := range contexts {
		names = append(names, context.Name)
	}
	return names, err
}

// Select returns the sorted contexts among all that a selection names. Each of its parts must name at least one.
func (groups ContextGroups) Select(all []string, selection string) ([]string, error) {
	if slices.Contains(all, selection) {
		return []string{selection}, nil
	}

	var selected []string
	for part := range strings.SplitSeq(selection, ",") {
		if part = strings.TrimSpace(part); part == "" {
			return nil, fmt.Errorf("%q has an empty name; separate contexts with commas and no spaces", selection)
		}

		patterns := []string{part}
		if groups[part] != nil && !slices.Contains(all, part) {
			patterns = groups[part]
		}

		for _, pattern := range patterns {
			matches := matchContexts(all, pattern)
			if len(matches) == 0 && pattern != "" {
				return nil, fmt.Errorf("no context matches %s; kubectl config get-contexts lists them", describePattern(pattern, part))
			}
			selected = append(selected, matches...)
		}
	}

	if len(selected) == 0 {
		return nil, fmt.Errorf("%q selects no context; use names, a pattern such as prod-*, or a group", selection)
	}

	slices.Sort(selected)
	return slices.Compact(selected), nil
}

func describePattern(pattern, typed string) string {
	if pattern == typed {
		return pattern
	}

	return pattern + " in group " + typed
}

// matchContexts lets * match any text, also the slashes and colons in the names of EKS.
func matchContexts(all []string, pattern string) []string {
	if slices.Contains(all, pattern) {
		return []string{pattern}
	}

	expression := regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "?")), `\*`, ".*") + "$")
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !expression.MatchString(name) })
}
