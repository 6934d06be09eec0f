package encoded

import (
	"math/rand/v2"
	"reflect"
	"testing"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

func TestTreeEqualsApimachinery(t *testing.T) {
	const object = `{"kind":"Pod","n":[0,-0,1.0,1e3,-12,9007199254740993,9223372036854775808,0.5],"empty":{},"none":[],"null":null,` +
		`"b":[true,false],"a\u0062":"\ud83d\ude00 \ud83d \n \"","twice":{"a":1},"twice":{"b":2}, "nested" : [[{"x":"\u00e9"}]]}`

	random := rand.New(rand.NewPCG(1, 2))
	texts := []string{object, "{\"\xff\":\"\xc3(\"}", `{"a":1e999}`, `{"a":1} {}`, `{"a":1,}`, `{"a"}`, `{1:2}`}
	for range 20000 {
		damaged := []byte(object)
		damaged[1+random.IntN(len(damaged)-1)] = `{}[]":,\ 0e-.nt`[random.IntN(15)]
		texts = append(texts, string(damaged))
	}
	for end := range len(object) {
		texts = append(texts, object[:end+1])
	}

	for _, text := range texts {
		var want map[string]any
		wantErr := utiljson.Unmarshal([]byte(text), &want)

		got, err := Tree([]byte(text), nil)
		isOtherValue := err == nil && !reflect.DeepEqual(got, want)
		if isOtherValue || (err == nil) != (wantErr == nil) {
			t.Fatalf("%s\ngot  %#v, %v\nwant %#v, %v", text, got, err, want, wantErr)
		}
	}
}

func TestTreeOmitsFieldSets(t *testing.T) {
	got, err := Tree([]byte(`{"managedFields":[{"manager":"helm","fieldsV1":{"f:spec":{}}}],"fieldsV1":1}`), FieldSets)

	want := map[string]any{"managedFields": []any{map[string]any{"manager": "helm"}}, "fieldsV1": int64(1)}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}
