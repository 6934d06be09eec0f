// Package images tells which container images are in use, and by which pods.
package images

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Image is an image, as the pods' specs name it. Its pods are those that have neither completed nor failed.
type Image struct {
	scan.Line

	Pods       int64
	Containers int64    // including init containers and debug containers
	Namespaces []string // sorted
	Workloads  []string // sorted, as KIND/NAME; a pod without an owner stands for itself
}

// Tag returns the tag that is pulled: "latest" if the reference has neither a tag nor a digest, and "" if it has only a digest.
func (i *Image) Tag() string {
	name, _, hasDigest := strings.Cut(i.GetName(), "@")
	_, tag, hasTag := strings.Cut(path.Base(name), ":") // an earlier colon precedes the registry's port
	if !hasTag && !hasDigest {
		return "latest"
	}

	return tag
}

// Question returns the question whose rows are the images in a selection of namespaces.
func Question(namespace string) scan.Question {
	return scan.Question{
		Watches: []scan.Watch{{Resource: "pods", Needed: true, Key: watchers.Key{GVR: kinds.Pods(), Namespace: namespace}}},
		Answer: func(_ context.Context, lists scan.Lists) scan.Answer {
			return scan.Answer{Rows: feed.AsRows(count(scan.Rows[*kinds.PodRow](lists, "pods")))}
		},
	}
}

// Uses reports whether a pod counts for an image.
func Uses(pod *kinds.PodRow, image string) bool { return slices.Contains(imagesOf(pod), image) }

// imagesOf returns the image of each container.
func imagesOf(pod *kinds.PodRow) []string {
	if pod.Ended() {
		return nil
	}

	return append(pod.Images.Split(), pod.OtherImages.Split()...)
}

func count(pods []*kinds.PodRow) []*Image {
	byName := map[string]*Image{}
	owners := map[*Image]sets.Set[kinds.ObjectName]{}

	for _, pod := range pods {
		names := imagesOf(pod)

		for i, name := range names {
			image := byName[name]
			if image == nil {
				image = &Image{Line: scan.Line{Key: name, Object: kinds.ObjectName{Name: name}}}
				byName[name] = image
				owners[image] = sets.New[kinds.ObjectName]()
			}

			image.Containers++
			if !slices.Contains(names[:i], name) {
				image.Pods++
				owners[image].Insert(pod.BelongsTo())
			}
		}
	}

	for image, all := range owners {
		namespaces, workloads := sets.New[string](), sets.New[string]()
		for owner := range all {
			namespaces.Insert(owner.Namespace)
			workloads.Insert(owner.Kind + "/" + owner.Name)
		}

		image.Namespaces = sets.List(namespaces)
		image.Workloads = sets.List(workloads)
	}

	return slices.Collect(maps.Values(byName))
}
