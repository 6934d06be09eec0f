package encoded

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// FuzzJSONValues puts a value where it is skipped and where it is decoded. apimachinery's decoder has the right answer.
func FuzzJSONValues(f *testing.F) {
	for _, value := range []string{
		`""`, `"plain"`, `"ü"`, `"\u00fc\n"`, "\"\xff\"", `"a\\"`, `"a\\\"}"`, `"2024-05-01T10:00:00Z"`, `null`, `-1.5e3`, `true`,
		`{}`, `{ "a" : "b" , "c":"" }`, `{"a\"":"b"}`, `{"a":null}`, `{"a":1}`, `{"a":"b","a":"c"}`, `[[], {"]": "["}]`, `"open`, `[{`,
	} {
		f.Add(value)
	}

	f.Fuzz(func(t *testing.T, value string) {
		cursor := jsonCursor{[]byte(value + `,"next"`)}
		taken := cursor.takeValue()
		if !json.Valid([]byte(value)) {
			return
		}
		if string(taken) != strings.TrimSpace(value) {
			t.Fatalf("took %s of %s", taken, value)
		}

		for _, field := range []string{"unknown", "name", "labels", "creationTimestamp"} {
			text := []byte(`{"metadata":{"` + field + `":` + value + `,"namespace":"shop"}}`)

			var got, want corev1.Pod
			err := Cut{Metadata: CutMeta}.DecodeObject(text, &got)
			wantErr := utiljson.Unmarshal(text, &want)

			if (err == nil) != (wantErr == nil) || !equality.Semantic.DeepEqual(got, want) {
				t.Errorf("%s: got %v, %v; want %v, %v", text, got.ObjectMeta, err, want.ObjectMeta, wantErr)
			}
		}
	})
}
