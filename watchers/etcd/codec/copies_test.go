package codec

import (
	"fmt"
	"strings"
	"testing"
)

func TestEditOfOneLineOfJSONKeepsItsSecrets(t *testing.T) {
	const value = `{"host":"alpha","port":5432,"password":"made-up-value","note":"alpha takes made-up-value"}`

	editable, err := Edit("/cfg/db", []byte(value), Options{})
	if err != nil || strings.Contains(editable.Text, "made-up") {
		t.Fatalf("got %+v, %v", editable, err)
	}

	got, err := editable.Encode(strings.ReplaceAll(editable.Text, "alpha", "beta"))
	if want := strings.ReplaceAll(value, "alpha", "beta"); err != nil || string(got) != want {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
}

func TestEditOfJSONWhoseSecretIsNoString(t *testing.T) {
	for _, value := range []string{
		`{"host":"alpha","tokens":["madeUp4711one","madeUp4711two"]}`,
		`{"host":"alpha","password":47110815}`,
		`{"host":"alpha","password":"47110815","copy":47110815}`,
	} {
		editable, err := Edit("/cfg/db", []byte(value), Options{})
		if err != nil || strings.Contains(editable.Text, "4711") {
			t.Fatalf("%s: got %+v, %v", value, editable, err)
		}

		got, err := editable.Encode(strings.ReplaceAll(editable.Text, "alpha", "beta"))
		if want := strings.ReplaceAll(value, "alpha", "beta"); err != nil || string(got) != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
}

func TestDiffMasksWhatOnlyTheOtherValueNames(t *testing.T) {
	named, unnamed := []byte(`{"password":"made-up-value"}`), []byte(`{"note":"was made-up-value"}`)

	for _, d := range []Difference{Diff("/cfg", named, unnamed, Options{}), Diff("/cfg", unnamed, named, Options{})} {
		if lines := fmt.Sprint(d.Lines); strings.Contains(lines, "made-up") || !strings.Contains(lines, "was <masked, 13 bytes>") {
			t.Error(lines)
		}
	}
}
