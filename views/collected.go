package views

import (
	"fmt"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers/dump"
	"fathom/watchers/feed"
)

// Dump returns the dump that the objects come from, or nil. It is for showing what that covers: rules use gaps.
func (e *Env) Dump() *dump.Dump { return e.Source.Choice().From.Dump() }

// CollectedNamespaces returns the namespaces that a dump names, even without Namespace objects. Do not change them.
func (e *Env) CollectedNamespaces() []string {
	if d := e.Dump(); d != nil {
		return d.Namespaces
	}

	return nil
}

// MayLackKinds reports whether the cluster may have had kinds that discovery does not list.
func (e *Env) MayLackKinds() bool {
	return e.Resources != nil && e.Resources() != nil && e.Resources().Incomplete
}

// IsUncollected reports whether there are no rows because the source does not have them.
func IsUncollected(st feed.State) bool {
	return st.Phase == feed.Unsupported && st.Lacks == coverage.NotCollected
}

// WhyUnavailable returns the reason of an Unsupported state. A bare "not collected" gets its resource.
func WhyUnavailable(st feed.State) string {
	if IsUncollected(st) && st.Resource != "" && st.Collected.Extent == coverage.NoObjects {
		return st.Resource + " were " + st.Collected.String()
	}

	return st.Why
}

// UnparsedNews is said when a dump has been opened. It is empty if all files could be parsed.
func (e *Env) UnparsedNews() string {
	d := e.Dump()
	if d == nil || len(d.Problems) == 0 {
		return ""
	}

	files := figure.Plural(len(d.Problems), "file")
	return fmt.Sprintf("could not parse %s in %s; see :source", files, e.Source.Choice().From.Name)
}
