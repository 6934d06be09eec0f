package dump

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const managedObject = `  kind: Pod
  metadata:
    managedFields:
    - apiVersion: v1
      fieldsV1:
        f:metadata:
          f:labels:
            .: {}
        f:spec:
          k:{"name":"web"}: {}
      manager: kubectl
    - apiVersion: v1
      fieldsV1:
        f:status: {}
    name: web
`

func TestEqualFieldSetsAreParsedOnce(t *testing.T) {
	var sets fieldSets
	for _, name := range []string{"web", "db"} {
		if _, ok := sets.convertInParts([]byte(managedObject + "    uid: " + name + "\n")); !ok || len(sets.known) != 2 {
			t.Errorf("%s: converted in parts: %t, with %d field sets", name, ok, len(sets.known))
		}
	}
}

// However an object is damaged, it gives the same JSON or the same mistake in parts as it does whole.
func TestFieldSetsChangeNothing(t *testing.T) {
	strays := []string{
		"", "# note", "text: |", "text: |+", "text: >", `text: "`, `"`, "'", "flow: {", "flow: [", "}", "]", "- a", "-", "? a", ": b", "a", "a: b", "\ta: b",
		"fieldsV1:", "fieldsV1: {}", "- fieldsV1:", "a: &x {b: c}", "a: *x", "<<: *x", "a: b\rc: d", "1: yes", "a: ***HIDDEN***", "a: !!set", "...",
	}
	r := rand.New(rand.NewPCG(1, 4))

	var sets fieldSets
	for range 5000 {
		lines := strings.Split(managedObject, "\n")
		for range 1 + r.IntN(3) {
			at := r.IntN(len(lines) - 1)
			stray := strings.Repeat(" ", 2*r.IntN(6)+r.IntN(8)/7) + strays[r.IntN(len(strays))]
			lines = slices.Replace(lines, at, at+r.IntN(2), stray)
		}
		text := []byte(strings.Join(lines, "\n"))

		got, gotErr := sets.yamlToJSON(text, 7)
		want, wantErr := yamlToJSON(text, 7)

		if string(got) != string(want) || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("%s\ngives %s, %v\nwant  %s, %v", text, got, gotErr, want, wantErr)
		}
	}
}
