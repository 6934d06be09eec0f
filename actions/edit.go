package actions

import (
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/internal/diff/edits"
)

// EditObject returns the action that makes the edits which its input contains; see [EditsInput].
func EditObject() Action {
	return With(Action{
		ID: "objects.edit", Title: "Edit", Resources: []string{AnyObject}, Risk: Reversible,
		Input: &Input{
			Prompt: "Edits", Example: `[{"path":["metadata","labels","tier"],"is":"web"}]`, Exact: true, Hidden: true,
			Check: func(_ Target, s string) error { _, err := editsOf(s); return err },
		},
	}, Change{
		Edit: func(o *unstructured.Unstructured, r Request) error {
			all, err := editsOf(r.Input)
			if err != nil {
				return unsent(err)
			}
			if conflicts := edits.Apply(o.Object, all); conflicts != nil {
				return overtaken(r.Target, o.Object, all, conflicts)
			}
			return nil
		},
		Done: func(Request) string { return "is changed" },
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
