package collect

import (
	"context"
	"slices"

	"fathom/watchers/encoded"
	"fathom/watchers/versions"
)

// passwordResources are where passwords are commonly written, and repeated for each other.
var passwordResources = []string{"configmaps", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch", "pods"}

// teachPasswords passes objects to a new recording before it writes any, since an earlier one may repeat the password
// of a later one. What cannot be read now is learned when it is recorded.
func (s *scheduler) teachPasswords(ctx context.Context, store *versions.Store) {
	for _, st := range s.streams {
		if !slices.Contains(passwordResources, st.Resource.FullName()) {
			continue
		}

		for options := st.listOptions(); ; {
			page, err := s.options.API.List(ctx, options)
			for _, item := range page.Items {
				store.Learn(encoded.WithKind(item, st.Resource.GVK().GroupVersion().String(), st.Resource.Kind))
			}

			isBulky := st.Resource.FullName() == "pods" // nearly all repeat a workload's template
			if options.Continue = page.Continue; err != nil || page.Continue == "" || isBulky {
				break
			}
		}
	}
}
