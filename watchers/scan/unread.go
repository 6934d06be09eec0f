package scan

import (
	"strings"

	"fathom/internal/coverage"
	"fathom/watchers/feed"
)

// UnreadNamespaces returns [Lists.Unread] for single namespaces. RBAC allows or forbids a whole namespace, so one that
// has a row is complete. A failed list may have ended anywhere.
func (l Lists) UnreadNamespaces(resource string) func(namespace string) bool {
	unread := l.Unread(resource)
	covered := l.Gap(resource).Collected.Covered
	complete := map[string]bool{}

	if gap := l.Gap(resource); gap.Level == coverage.Forbidden {
		for _, namespace := range gap.ReadIn.Names() {
			complete[namespace] = true
		}
		for _, row := range Rows[feed.Row](l, resource) {
			complete[row.GetNamespace()] = true
		}
	}

	return func(namespace string) bool { return unread && !complete[namespace] && !covered.Has(namespace) }
}

// Follow says that the answer depends on a namespace. If the user may not list all namespaces and this one has not been tried,
// the answer is dropped, and the question is asked again once the namespace has been read or refused.
func (l Lists) Follow(namespace string) {
	if l.follow != nil {
		l.follow(namespace)
	}
}

// WhyUnread says in a sentence which of some resources are incomplete and why. It returns "" if none is.
func (l Lists) WhyUnread(resources ...string) string {
	var gaps []coverage.Gap
	for _, resource := range resources {
		if l.Unread(resource) {
			gaps = append(gaps, l.Gap(resource))
		}
	}

	return GapSentence(gaps...)
}

// GapSentence describes gaps in a sentence. It returns "" without any.
func GapSentence(gaps ...coverage.Gap) string {
	if len(gaps) == 0 {
		return ""
	}

	text := coverage.Describe(gaps)
	return strings.ToUpper(text[:1]) + text[1:] + "."
}
