package restore

import (
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// etcd keeps a field that a CRD has dropped, and the API server prunes it on every read. Such an object is restored as
// it was served: without the field.

var unknownField = regexp.MustCompile(`unknown field "((?:[^"\\]|\\.)*)"`)

// findUnknownFields returns the fields for which strict validation has rejected an object. Only the message has them.
func findUnknownFields(err error) []string {
	if !apierrors.IsBadRequest(err) || !strings.Contains(err.Error(), "strict decoding error") {
		return nil
	}

	var fields []string
	for _, match := range unknownField.FindAllStringSubmatch(err.Error(), -1) {
		fields = append(fields, match[1])
	}

	return fields
}

// describeOmissions says what a written object lacks of the saved one.
func (r writeResult) describeOmissions() []string {
	var lines []string

	for _, address := range r.unavailable {
		lines = append(lines, describeUnavailable(address))
	}
	if len(r.pruned) > 0 {
		lines = append(lines, "fields that the current schema lacks are not restored: "+strings.Join(r.pruned, ", "))
	}

	return lines
}
