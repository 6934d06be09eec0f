package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// Another order counts as a change of the resources, which has the rules run again.
func TestDiscoverKeepsItsOrder(t *testing.T) {
	core := metav1.APIResourceList{GroupVersion: "v1"}
	var want []string
	for i := range 30 {
		name := fmt.Sprintf("kind%02ds", i)
		want = append(want, name)
		core.APIResources = append(core.APIResources, metav1.APIResource{Name: name, Kind: "Kind", Verbs: []string{"list"}})
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/api", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"kind":"APIVersions","versions":["v1"]}`)
	})
	mux.HandleFunc("/apis", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"kind":"APIGroupList"}`) })
	mux.HandleFunc("/api/v1", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(core); err != nil {
			t.Error(err)
		}
	})
	server := httptest.NewServer(mux)
	defer server.Close()

	client, err := NewREST(&rest.Config{Host: server.URL}, server.Client())
	if err != nil {
		t.Fatal(err)
	}
	known, err := Discover(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, r := range known.List {
		got = append(got, r.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
