package actions

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// If a value has the wrong type, the API server repeats the whole object, with its secrets. Nothing of it may reach the screen or a file.
func TestErrorsDoNotRepeatObjects(t *testing.T) {
	object := `{"data":{"password":"aHVudGVyMg=="},"metadata":{"annotations":{"last":"{\"data\":\"aHVudGVyMg==\"}"},"labels":{"a":5}}}`
	why := fmt.Sprintf("Invalid value: %q: json: cannot unmarshal number into Go struct field ObjectMeta.metadata.labels of type string", object)
	err := &apierrors.StatusError{ErrStatus: metav1.Status{Code: http.StatusUnprocessableEntity, Reason: metav1.StatusReasonInvalid, Message: ` "" is invalid: patch: ` + why,
		Details: &metav1.StatusDetails{Causes: []metav1.StatusCause{{Type: metav1.CauseTypeFieldValueInvalid, Message: why, Field: "patch"}}}}}
	r := Rejected(withoutEcho(err)).(*Refusal)
	said := r.Reason + strings.Join(r.Causes, "\n")
	if strings.Contains(said, "aHVud") || strings.Contains(said, "{") || len(r.Causes) != 1 || r.Causes[0] != "metadata.labels: got a number, expected a string" {
		t.Errorf("it says %q, causes %q", r.Reason, r.Causes)
	}
	if !apierrors.IsInvalid(withoutEcho(err)) {
		t.Error("the reason is lost")
	}
	for message, want := range map[string]string{
		`Invalid value: "map[stringData:map[a:x]y pw:hunter2]]": strict decoding error: unknown field "Type"`:                                          `strict decoding error: unknown field "Type"`,
		`Job.batch "x" is invalid: spec.template: Invalid value: {"Spec":{"Env":[{"Name":"DB_PASSWORD","Value":"aHVudGVyMg=="}]}}: field is immutable`: `Job.batch "x" is invalid: spec.template: field is immutable`,
		`Db "x" is invalid: spec.adminPassword: Invalid value: "aHVudGVyMg": should be at least 12 chars long`:                                         `Db "x" is invalid: spec.adminPassword is invalid: should be at least 12 chars long`,
		`Service "x" is invalid: spec.ports[0].port: Invalid value: 70000: must be between 1 and 65535`:                                                `Service "x" is invalid: spec.ports[0].port: Invalid value: 70000: must be between 1 and 65535`,
		`Job.batch "x" is invalid: spec.template: Invalid value: {"Spec":{"Env":[{"Name":"DB_PASSWORD","Value":"aHVud`:                                 `Job.batch "x" is invalid: spec.template`,
	} {
		if got := quiet(message); got != want {
			t.Errorf("%s\nbecomes %s\n   want %s", message, got, want)
		}
	}
	cut := &apierrors.StatusError{ErrStatus: metav1.Status{Message: why[:100]}} // a proxy may have shortened it
	if got := withoutEcho(cut).Error(); strings.Contains(got, "aHV") {
		t.Errorf("a shortened error says %q", got)
	}
}
