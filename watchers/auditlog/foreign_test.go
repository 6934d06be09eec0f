package auditlog

import (
	"os"
	"strings"
	"testing"

	"fathom/test/kit/testaudit"
)

// sparseLog returns a log with texts at offsets, and holes elsewhere.
func sparseLog(t *testing.T, size int64, texts map[int64]string) Log {
	name := testaudit.File(t, "")
	file, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if err := file.Truncate(size); err != nil {
		t.Fatal(err)
	}
	for offset, text := range texts {
		if _, err := file.WriteAt([]byte(text), offset); err != nil {
			t.Fatal(err)
		}
	}

	return Log{Files: []string{name}}
}

func TestHugeForeignFileIsRefusedEarly(t *testing.T) {
	for name, c := range map[string]struct{ head, want string }{
		"zeros":       {"", "begins with NUL bytes"},
		"one line":    {"It goes on and on", "is not a Kubernetes audit log"},
		"prose":       {strings.Repeat("It goes on.\n", 2*mostForeignLines), "is not a Kubernetes audit log"},
		"blank lines": {strings.Repeat("\n", 2*mostForeignLines), "is not a Kubernetes audit log"},
	} {
		log := sparseLog(t, 20<<30, map[int64]string{0: c.head})
		options := Options{Progress: func(percent int) { t.Fatalf("%s: %d%% were read", name, percent) }}

		if _, err := log.Read(t.Context(), options, func(*Event) {}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

func TestHolesDoNotHideEvents(t *testing.T) {
	const far = mostForeignBytes + 1<<20 + 100

	for name, texts := range map[string]map[int64]string{
		"after copytruncate": {far: ada + "\n" + bob},
		"between events":     {0: ada + "\n", far: "\n" + bob},
	} {
		events := 0
		_, err := sparseLog(t, 0, texts).Read(t.Context(), Options{}, func(*Event) { events++ })

		if err != nil || events != 2 {
			t.Errorf("%s: %d events, %v", name, events, err)
		}
	}
}

func TestWrittenOutHoleDoesNotHideEvents(t *testing.T) {
	name := testaudit.File(t, strings.Repeat("\x00", mostForeignBytes+1<<20)+"\n"+ada+"\n"+bob)

	events := 0
	if _, err := (Log{Files: []string{name}}).Read(t.Context(), Options{}, func(*Event) { events++ }); err != nil || events != 2 {
		t.Errorf("%d events, %v", events, err)
	}
}
