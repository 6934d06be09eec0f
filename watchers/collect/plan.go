package collect

import (
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/watchers/versions"
)

// plan makes the streams those that the scopes and the served resources need.
func (s *scheduler) plan(scopes []string) {
	existing := map[streamID]*stream{}
	for _, st := range s.streams {
		existing[idOf(st.Resource, st.Namespace)] = st
	}

	var streams []*stream
	planned := map[streamID]bool{}
	hasOnlyNewKinds := len(existing) > 0 && slices.Equal(scopes, s.planned)

	for _, resource := range s.resources {
		for _, namespace := range s.namespacesOf(resource, scopes, existing[idOf(resource, "")]) {
			id := idOf(resource, namespace)
			if existing[id] == nil {
				existing[id] = &stream{Stream: versions.Stream{Resource: resource, Namespace: namespace}, isNewKind: hasOnlyNewKinds}
				s.lose(existing[id], nil)
			}

			if !planned[id] {
				planned[id] = true
				streams = append(streams, existing[id])
			}
		}
	}

	// A stream of one namespace goes on until that of all is read, which replaces it.
	for _, st := range s.streams {
		switch wide := idOf(st.Resource, ""); {
		case planned[idOf(st.Resource, st.Namespace)]:
		case planned[wide] && existing[wide].since.IsZero():
			streams = append(streams, st)
		default:
			s.retire(st)
		}
	}

	s.streams, s.planned = streams, scopes
}

// namespacesOf returns where to read a resource. wide is its stream of all namespaces, or nil.
func (s *scheduler) namespacesOf(resource cluster.Resource, scopes []string, wide *stream) []string {
	scopes = slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return slices.Contains(s.missing, scope) })
	named := slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return scope == "" || scope == ClusterScoped })

	switch {
	case !resource.Namespaced && (len(named) < len(scopes) || resource.FullName() == "namespaces"):
		return []string{""}
	case !resource.Namespaced:
		return nil
	case !slices.Contains(scopes, ""):
		return named
	case wide != nil && wide.since.IsZero() && apierrors.IsForbidden(wide.err):
		if s.options.Remembered != nil {
			named = append(named, s.options.Remembered()...)
		}
		return slices.Concat([]string{""}, named, s.options.Fallback)
	default:
		return []string{""}
	}
}
