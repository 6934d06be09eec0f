package watchers

import (
	"context"

	"fathom/watchers/kinds"
)

// ResourceNamed returns the resource of an object that is known only by its name, if that kind is served.
func ResourceNamed(ctx context.Context, r Reader, name kinds.ObjectName) (kinds.Resource, bool) {
	known, err := r.Resources(ctx)
	if err != nil || name.Name == "" {
		return kinds.Resource{}, false
	}

	for _, resource := range known.List {
		if resource.Group == name.Group && resource.Kind == name.Kind {
			return kinds.Discovered(resource), true
		}
	}

	return kinds.Resource{}, false
}
