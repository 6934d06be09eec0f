package kube

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"fathom/actions"
)

// packed is a [trial] with its objects as JSON. As maps, they take ten times the memory, and there may be thousands.
type packed struct {
	before, stored []byte // stored is nil if the object stays as it is
	owners         []string
	untried        bool
}

func (e trial) pack() packed {
	encode := func(o map[string]any) (data []byte) {
		if o != nil {
			data, _ = json.Marshal(o) // it was decoded from JSON
		}
		return data
	}
	return packed{encode(e.Before), encode(e.Stored), e.owners, e.untried}
}

func (p packed) unpack() trial {
	decode := func(data []byte) (o map[string]any) {
		if data != nil {
			_ = json.Unmarshal(data, &o) // pack has written it
		}
		return o
	}
	stored := decode(p.stored)
	return trial{actions.Effect{Before: decode(p.before), Wanted: stored, Stored: stored}, p.owners, p.untried}
}

// shrink drops what neither the question nor the run needs of a dry run.
func (e trial) shrink() packed {
	unstructured.RemoveNestedField(e.Before, "metadata", "managedFields")
	unstructured.RemoveNestedField(e.Stored, "metadata", "managedFields")
	if e.Before != nil && e.Stored != nil && len(e.edits()) == 0 {
		return packed{}
	}
	return e.pack()
}
