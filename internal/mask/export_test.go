package mask

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	sigsyaml "sigs.k8s.io/yaml"
)

func TestExportMasksHashes(t *testing.T) {
	text, err := os.ReadFile("testdata/hashes.yaml")
	if err != nil {
		t.Fatal(err)
	}

	for document := range strings.SplitSeq(string(text), "\n---\n") {
		var object map[string]any
		if err := sigsyaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}

		before, _ := json.Marshal(object)
		NewExporter(false).Object(object)
		after, _ := json.Marshal(object)

		if strings.Contains(string(after), "badbad") || strings.Count(string(after), "600d") != strings.Count(string(before), "600d") {
			t.Errorf("got %s", after)
		}
	}
}

func TestExportKeepsBytesInBase64(t *testing.T) {
	binary := map[string]any{"password": "aHVudGVyMmh1bnRlcjI="}
	NewExporter(false).Object(map[string]any{"kind": "ConfigMap", "binaryData": binary})

	if plain, err := base64.StdEncoding.DecodeString(binary["password"].(string)); err != nil || !AllMasked(string(plain)) {
		t.Errorf("got %q, %v", binary, err)
	}
}

func TestExportLog(t *testing.T) {
	lines := []string{"starting", "kind: Secret", "data:", "  x: aHVudGVyMmh1bnRlcjI=", "password: |", "  hunter2 one", "  hunter2 two", "listening"}

	got := NewExporter(false).Log(lines)
	if all := strings.Join(got, "\n"); got[0] != "starting" || got[7] != "listening" || strings.Contains(all, "aHVu") || strings.Contains(all, "hunter") {
		t.Errorf("got\n%s", all)
	}
}

func TestRedacted(t *testing.T) {
	markers := []string{"<masked, 7 bytes>", "http://" + Hidden + ":80", "REDACTED", "a=[redacted]", "<redacted>", "DATA+OMITTED",
		"x-ipv4-0000000001-x", "*****", "++++++++", "13 bytes long", "http://bob:****@proxy:3128", "http://bob:xxxxx@proxy"}

	for _, value := range append(markers, "", "*", "* * * * *", "/**** banner ****/", "logs are redacted", "hidden", "is 8 bytes long") {
		for _, form := range []string{value, base64.StdEncoding.EncodeToString([]byte(value))} {
			if got := Redacted(form); got != slices.Contains(markers, value) {
				t.Errorf("Redacted(%q) = %v", form, got)
			}
		}
	}
}

func TestExportMasksASecretsValueOnce(t *testing.T) {
	data := map[string]any{"client-secret": "aHVudGVyMg=="}
	for range 2 {
		NewExporter(false).Object(map[string]any{"kind": "Secret", "data": data})
	}

	if data["client-secret"] != base64.StdEncoding.EncodeToString([]byte("<masked, 7 bytes>")) {
		t.Errorf("got %q", data)
	}
}

func TestCredentialsOfDistributions(t *testing.T) {
	for document, secret := range map[string]string{
		`{"source":"data:,%7B%22auths%22%3A%7B%22a%22%3A%7B%22auth%22%3A%22hunter2hunter2%22%7D%7D%7D"}`: "hunter2",
		`{"source":"data:,password%20%3D%20'hunter2'"}`:                                                  "hunter2",
		`{"source":"data:text/plain;charset=utf-8;base64,cGFzc3dvcmQ9aHVudGVyMg=="}`:                     "aHVudGVy",
		`{"auths":{"a":{"auth":"hunter2hunter2"}}}`:                                                      "hunter2",
		`{"additionalSecrets":["hunter2"]}`:                                                              "hunter2",
		`{"manifestUrl":"https://rancher.example/v3/import/hunter2hunter2_c-abc.yaml"}`:                  "hunter2",
	} {
		var object map[string]any
		if err := json.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}

		object["copy"] = document
		Object(object, Options{})

		if got, _ := json.Marshal(object); strings.Contains(string(got), secret) {
			t.Errorf("got %s", got)
		}
	}
}

func TestMayStandFor(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"a=<masked, 3 bytes> b=<masked, 1 bytes>", "a=123 b=4"}: true,
		{"a=<masked, 3 bytes>", "a=123 b=4"}:                     false,
		{"<masked, 3 bytes>", "12"}:                              false,
		{"<masked, 17 bytes>", "<masked, 4 bytes>"}:              false,
		{"3 bytes long", "<masked, 3 bytes>"}:                    true,
		{"3 bytes long", "123"}:                                  true,
		{"3 bytes long", "1234"}:                                 false,
		{"PG1hc2tlZCwgNyBieXRlcz4=", "aHVudGVyMg=="}:             true,
		{"PG1hc2tlZCwgNyBieXRlcz4=", "Ym9i"}:                     false,
		{"http://bob:****@a", "http://bob:hunter2@a"}:            true,
		{"http://bob:****@a", "http://bobby:hunter2@a"}:          false,
	} {
		if got := MayStandFor(pair[0], pair[1]); got != want {
			t.Errorf("%q: got %v", pair, got)
		}
	}
}

func TestBehindMarkers(t *testing.T) {
	for variable, want := range map[[2]string]Secrecy{
		{"GITHUB", "<masked, 40 bytes>"}:       IsSecret,
		{"CONFIG", "PG1hc2tlZCwgNyBieXRlcz4="}: IsSecret,
		{"CONFIG_HASH", "<masked, 40 bytes>"}:  MaybeSecret,
		{"", `checksum: "<masked, 40 bytes>"`}: MaybeSecret,
		{"", "--password=REDACTED"}:            MaybeSecret,
		{"URL", "db://" + Hidden}:              MaybeSecret,
		{"filter", `replace: "[REDACTED]"`}:    NoSecret,
	} {
		if got := BehindMarkers(variable[0], variable[1]); got != want {
			t.Errorf("%q: got %v, want %v", variable, got, want)
		}
	}
}
