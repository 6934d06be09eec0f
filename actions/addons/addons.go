// Package addons has the actions on objects of other projects: KubeVirt, Flux and Argo CD.
package addons

import (
	"slices"

	"fathom/actions"
)

// Known returns all actions. Their resources have a group, so views offer them.
func Known() actions.Set { return slices.Concat(KubeVirt(), Flux(), Argo()) }
