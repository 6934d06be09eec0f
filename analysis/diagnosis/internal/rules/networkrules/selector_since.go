package networkrules

import (
	"bytes"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
)

// selectorTimes has the result of [selectorWritten] by the ID of the Service.
type selectorTimes map[string]time.Time

// selectorWritten returns a time since which a Service has had its selector, or zero if managedFields do not show one.
// The creation time proves nothing, because a selector can be edited.
func selectorWritten(service *unstructured.Unstructured) time.Time {
	var earliest time.Time
	for _, entry := range service.GetManagedFields() {
		if entry.Time == nil || entry.FieldsV1 == nil || !bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:selector"`)) {
			continue
		}

		if earliest.IsZero() || entry.Time.Time.Before(earliest) { // managers that share the field agree on its value
			earliest = entry.Time.Time
		}
	}

	return earliest
}

// dateMismatches dates each wrong selector by what came last: the selector, or the pod that it misses.
func (times selectorTimes) dateMismatches(suspects []*rules.Suspect) {
	for _, x := range suspects {
		written := times[x.ID()]
		if x.MissedPod == nil || written.IsZero() {
			continue
		}

		x.Began = written
		if x.MissedPod.Created.After(written) {
			x.Began = x.MissedPod.Created
		}
	}
}
