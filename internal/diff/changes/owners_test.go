package changes

import (
	"encoding/json"
	"strings"
	"testing"
)

// Each line of the YAML has the managers of its field, also in lists and sets, and nobody where nobody is named.
func TestOwners(t *testing.T) {
	var object map[string]any
	if err := json.Unmarshal([]byte(`{"metadata":{"managedFields":[
		{"manager":"helm","operation":"Apply","time":"2026-12-20T10:00:00Z","fieldsV1":{"f:metadata":{"f:labels":{"f:app":{}}},"f:spec":{"f:replicas":{},"f:containers":{
			"k:{\"name\":\"web\"}":{".":{},"f:name":{},"f:image":{},"f:ports":{"k:{\"containerPort\":80,\"protocol\":\"TCP\"}":{".":{},"f:containerPort":{}}}}}}}},
		{"manager":"scaler","operation":"Update","time":"2026-12-20T11:00:00Z","fieldsV1":{"f:metadata":{"f:finalizers":{".":{},"v:\"a/b\"":{}}},"f:spec":{"f:replicas":{},"f:nodeSelector":{}}}}]}}`), &object); err != nil {
		t.Fatal(err)
	}
	text := `# a remark
metadata:
  finalizers:
  - a/b #scaler
  - other
  labels:
    app: web #helm
    x: y
spec:
  containers:
  - image: nginx #helm
    name: web #helm
    ports:
    - containerPort: 80 #helm
      protocol: TCP
  - name: sidecar
  nodeSelector: #scaler
    a: b
  replicas: 2 #scaler helm
`
	lines, err := Owners([]byte(text), Entries(object))
	if err != nil {
		t.Fatal(err)
	}
	for i, l := range strings.Split(strings.TrimSpace(text), "\n") {
		var got []string
		if i < len(lines) {
			for _, e := range lines[i] {
				got = append(got, e.Manager)
			}
		}
		_, want, _ := strings.Cut(l, " #")
		if i > 0 && strings.Join(got, " ") != want {
			t.Errorf("%q belongs to %q, want %q", l, got, want)
		}
	}
}
