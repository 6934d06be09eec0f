package dump

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/internal/mask"
)

// Rancher's support-bundle-kit, which Longhorn and Harvester use, replaces null and "" with "null" in the text of each
// API response (toObjCommon in pkg/manager/collectors/common.go).
const rancherNull = "null"

var (
	// nullableField matches the fields that an API server writes as null: times, lists and a few pointers. A string that
	// is taken for one still decodes as empty.
	nullableField = regexp.MustCompile(`^([a-zA-Z]+(Time|Timestamp|At|Ref|Selector|s)|time|selector|service)$`)
	stringMap     = regexp.MustCompile(`^(labels|annotations|matchLabels|selector|nodeSelector|data|binaryData|parameters|volumeAttributes)$`)
	embeddedNull  = regexp.MustCompile(`("[a-zA-Z]+":)"null",`)

	failedRequest = regexp.MustCompile(`(?m)^Failed to .*? /(?:api|apis/([^/]+))/v[^/]+/(?:namespaces/([^/]+)/)?([^/:]+):`)
)

func repairRancherObject(text []byte) ([]byte, error) {
	var object map[string]any
	if utiljson.Unmarshal(text, &object) != nil {
		return nil, errUnrelated
	}

	restoreEmptyValues(object, "", "")
	if data, ok := object["data"].(map[string]any); ok && object["kind"] == secretKind.Kind {
		data[mask.Hidden] = []byte(mask.Hidden) // for the keys that were dropped without a trace
	}

	return json.Marshal(object)
}

// restoreEmptyValues changes maps and lists in place. The field is empty for a string in a list.
func restoreEmptyValues(value any, parent, field string) any {
	switch value := value.(type) {
	case map[string]any:
		for name, child := range value {
			value[name] = restoreEmptyValues(child, cmp.Or(field, parent), name)
		}
	case []any:
		for i, child := range value {
			value[i] = restoreEmptyValues(child, field, "")
		}
	case string:
		switch {
		case value != rancherNull:
			return restoreText(value)
		case parent == "env" && field == "value": // an empty one is omitted, so this is the word
		case nullableField.MatchString(field) && !stringMap.MatchString(parent):
			return nil
		default:
			return ""
		}
	}

	return value
}

// restoreText undoes the replacement in embedded JSON, and after a final quote, which makes "" with the closing one.
func restoreText(text string) string {
	if !strings.Contains(text, `"`+rancherNull) {
		return text
	}
	if strings.HasSuffix(text, `"`+rancherNull) {
		text = strings.TrimSuffix(text, rancherNull)
	}

	return embeddedNull.ReplaceAllString(text, "${1}null,")
}

func (r *records) readRancherMetadata(data []byte) error {
	fields, err := yamlToJSON(data, 1)

	r.version = gjson.GetBytes(fields, "kubernetesversion").Str
	r.began, _ = time.Parse(time.RFC3339, gjson.GetBytes(fields, "bundlecreatedat").Str) // zero if it is no time

	return err
}

func (r *records) readRancherErrors(data []byte) error {
	for _, match := range failedRequest.FindAllStringSubmatch(string(data), -1) {
		r.failed = append(r.failed, query{Resource: resourceName(match[3], match[1]), Namespace: match[2]})
	}

	return nil
}
