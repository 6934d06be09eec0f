package kube

import (
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/actions"
	"fathom/internal/diff/edits"
)

// EditObject returns the action that makes the edits which its input contains; see [EditsInput].
func EditObject() actions.Action {
	return With(actions.Action{
		ID: "objects.edit", Title: "Edit", Resources: []string{actions.AnyObject}, Risk: actions.Reversible,
		Input: &actions.Input{
			Prompt: "Edits", Example: `[{"path":["metadata","labels","tier"],"is":"web"}]`, Exact: true, Hidden: true,
			Check: func(_ actions.Target, s string) error { _, err := editsOf(s); return err },
		},
	}, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			all, err := editsOf(r.Input)
			if err != nil {
				return actions.Unsent(err)
			}
			if conflicts := edits.Apply(o.Object, all); conflicts != nil {
				return overtaken(r.Target, o.Object, all, conflicts)
			}
			return nil
		},
		Done: func(actions.Request) string { return "is changed" },
	})
}

// EditsInput returns edits as the input of [EditObject].
func EditsInput(all []edits.Edit) ([]byte, error) { return json.Marshal(all) }

func editsOf(input string) (all []edits.Edit, err error) {
	if err := utiljson.Unmarshal([]byte(input), &all); err != nil {
		return nil, fmt.Errorf("these are no edits: %w", err)
	}
	return all, nil
}
