package kube

import (
	"path"
	"strings"
)

// BareImages splits a list of images at its commas, and drops the registries and repositories, which would hide the tags.
func BareImages(list string) []string {
	images := strings.Split(list, ",")
	for i, image := range images {
		images[i] = path.Base(image)
	}

	return images
}
