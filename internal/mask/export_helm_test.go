package mask

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"testing"
)

func TestExportMasksCopiesOfAHelmReleasesPasswords(t *testing.T) {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := io.WriteString(w, `{"name":"shop",
		"config":{"db":{"host":"db-primary","existingSecret":"db-login","password":"madeUp4711xyz"}}}`)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}

	e := NewExporter(false)
	e.LearnSecret(map[string]any{"kind": "Secret", "data": map[string]any{"release": toBase64(toBase64(zipped.String()))}})

	data := map[string]any{"run": "connect app/madeUp4711xyz@db-primary with db-login"}
	e.Object(map[string]any{"kind": "ConfigMap", "data": data})

	if got, want := fmt.Sprint(data["run"]), "connect app/"+precaution("madeUp4711xyz")+"@db-primary with db-login"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
