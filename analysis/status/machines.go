package status

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/finding"
	"fathom/watchers"
)

// troubles are the states in which a machine of KubeVirt should run and does not.
var troubles = map[string]string{
	"CrashLoopBackOff": "It keeps crashing", "ErrorUnschedulable": "No node can take it", "ErrImagePull": "Its image cannot be pulled", "ImagePullBackOff": "Its image cannot be pulled",
	"ErrorPvcNotFound": "A claim of its disks does not exist", "DataVolumeError": "A DataVolume of its disks has failed", "Unknown": "Its node does not say what it does",
}

// machine judges a VirtualMachine or its instance. One that somebody has stopped or paused is not ready, and that is no fault.
func machine(o *unstructured.Unstructured, cs []condition) Reading {
	state := watchers.TextAt(o.Object, "status", "printableStatus")
	find := func(kind, status string) int {
		return slices.IndexFunc(cs, func(c condition) bool { return c.kind == kind && c.status == status })
	}
	switch paused := find("Paused", "True"); {
	case troubles[state] != "":
		var c condition
		for _, i := range []int{find("Ready", "False"), find("PodScheduled", "False"), find("Failure", "True")} {
			if i >= 0 {
				c = cs[i]
			}
		}
		return c.says(finding.Critical, strings.ToLower(o.GetKind()), troubles[state])
	case find("Failure", "True") >= 0:
		return cs[find("Failure", "True")].says(finding.Critical, strings.ToLower(o.GetKind()), "Its controller fails")
	case paused >= 0 && cs[paused].reason == "PausedIOError":
		return cs[paused].says(finding.Critical, strings.ToLower(o.GetKind()), "A disk fails, or the storage below it is full")
	case state == "Stopped", state == "Paused":
		return is(finding.Resting, strings.ToLower(state))
	case paused >= 0:
		return is(finding.Resting, "paused")
	case state != "Running" && state != "":
		return is(finding.Progressing, strings.ToLower(state))
	}
	// The other conditions say what it can do, such as whether it can migrate.
	return usual(o, slices.DeleteFunc(cs, func(c condition) bool { return c.kind != "Ready" && c.kind != "PodScheduled" }))
}
