package actions

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// laterSubresources are those of the core group that the oldest supported Kubernetes, 1.29, lacks.
var laterSubresources = map[string]string{
	"pods/resize": "Kubernetes 1.33 or later, or 1.32 with the InPlacePodVerticalScaling feature gate",
}

// IsUnserved reports whether a 404 is about the API or the subresource. One about an object names it: `pods "web" not found`.
func IsUnserved(err error) bool {
	status, _ := AnswerOf(err)
	return apierrors.IsNotFound(err) && strings.HasPrefix(status.Message, "the server could not find the requested resource")
}

// RefuseUnserved says that the API server lacks a subresource, and which version has it.
func RefuseUnserved(resource, subresource string) error {
	name := resource + "/" + subresource
	if version, isLater := laterSubresources[name]; isLater {
		return Refuse("This API server does not serve %s: it needs %s.", name, version)
	}

	return Refuse("This API server does not serve %s.", name)
}

// checkServed precedes the access review: the default roles of an older server lack the subresource too, which would read as forbidden.
func (r *Runner) checkServed(ctx context.Context, p Permission) error {
	name := p.Resource + "/" + p.Subresource
	if _, isLater := laterSubresources[name]; !isLater || p.Group != "" {
		return nil
	}

	var core metav1.APIResourceList
	data, err := r.cluster.Kube().REST().Root().Get().AbsPath("/api/v1").Do(ctx).Raw()
	if err != nil || json.Unmarshal(data, &core) != nil {
		return nil // the dry run will tell
	}

	serves := func(wanted string) bool {
		return slices.ContainsFunc(core.APIResources, func(served metav1.APIResource) bool { return served.Name == wanted })
	}
	if listsSubresources := serves("pods/status"); listsSubresources && !serves(name) {
		return RefuseUnserved(p.Resource, p.Subresource)
	}

	return nil
}
