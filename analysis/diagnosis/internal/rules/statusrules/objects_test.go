package statusrules

import (
	"strings"
	"testing"
	"time"

	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

func TestAVolumeThatCannotBeDetached(t *testing.T) {
	o, err := watchers.Unstructured([]byte(`{"apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment",
		"metadata": {"name": "a", "deletionTimestamp": "2026-01-01T00:00:00Z"}, "status": {"attached": true, "detachError": {"message": "the disk is busy"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	v := OwnVerdict(o, kinds.Resource{GVR: watchers.GVR("storage.k8s.io", "v1", "volumeattachments"), Kind: o.GetKind()}, o.GetDeletionTimestamp().Add(time.Hour))
	if v.Severity != finding.Critical || !strings.Contains(v.Why, "the disk is busy") {
		t.Errorf("%+v", v)
	}
}
