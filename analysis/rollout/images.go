package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/run"
	"fathom/watchers"
)

// imagesOf accepts nil.
func imagesOf(workload *unstructured.Unstructured) (images []string) {
	if workload == nil {
		return nil
	}

	spec := templateOf(workload).Spec
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		images = append(images, c.Image)
	}

	return images
}

// isImage allows for a registry or a digest that the expected reference leaves out.
func isImage(reference, expected string) bool {
	tagged, digest, _ := strings.Cut(reference, "@")

	return slices.ContainsFunc([]string{reference, tagged, repositoryOf(reference) + "@" + digest}, func(form string) bool {
		return strings.HasSuffix("/"+form, "/"+expected)
	})
}

func repositoryOf(reference string) string {
	reference, _, _ = strings.Cut(reference, "@")
	if colon := strings.LastIndexByte(reference, ':'); colon > strings.LastIndexByte(reference, '/') {
		return reference[:colon]
	}

	return reference
}

func missingImages(workload *unstructured.Unstructured, expected []string) []string {
	has := imagesOf(workload)

	return slices.DeleteFunc(slices.Clone(expected), func(image string) bool {
		return slices.ContainsFunc(has, func(reference string) bool { return isImage(reference, image) })
	})
}

// ExpectImages makes targets wait for images. Of several targets, only those wait that run another version of the image.
func ExpectImages(ctx context.Context, reader watchers.Reader, targets []Target, images []string) error {
	if len(targets) == 1 {
		targets[0].Images = images
		return nil
	}

	if len(images) == 0 {
		return nil
	}

	lookups := make([]watchers.Lookup, len(targets))
	run.Each(context.Background(), run.MostAtOnce, targets, func(i int, t Target) { lookups[i] = reader.Get(ctx, t.Of.GVR, t.Namespace, t.Name) })

	for _, image := range images {
		isUsed := false

		for i, t := range targets {
			found := lookups[i]
			if found.Unknown() {
				return fmt.Errorf("reading %s: %s", t, watchers.Explain(found.Err))
			}

			isVersion := func(reference string) bool { return isImage(repositoryOf(reference), repositoryOf(image)) }
			if slices.ContainsFunc(imagesOf(found.Object), isVersion) {
				targets[i].Images, isUsed = append(t.Images, image), true
			}
		}

		if !isUsed {
			return fmt.Errorf("none of the workloads has an image %s: name only the one that will get it", repositoryOf(image))
		}
	}

	return nil
}
