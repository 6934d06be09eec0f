package journal

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/cluster/guard"
)

func TestRequestLog(t *testing.T) {
	file, served := filepath.Join(t.TempDir(), "requests.jsonl"), 0
	srv := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { served++ }))
	base, _ := url.Parse(srv.URL)
	var logs [2]*RequestLog // as of two processes
	send := func(i int, method, path string) error {
		req, _ := http.NewRequestWithContext(t.Context(), method, srv.URL+path, nil)
		res, err := guard.New(true).Logging(logs[i]).Transport(srv.Client().Transport, base).RoundTrip(req)
		if err == nil {
			err = res.Body.Close()
		}
		return err
	}
	for i := range logs {
		var err error
		if logs[i], err = OpenRequestLog(file, "ada"); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(send(0, "GET", "/api/v1/pods?labelSelector=private"), send(1, "GET", "/flagz")); err != nil || send(0, "DELETE", "/api/v1/nodes/a") == nil {
		t.Fatal(err)
	}
	_ = logs[1].file.Close()
	if _, unlogged := errors.AsType[*guard.Unlogged](send(1, "GET", "/version")); !unlogged || served != 2 {
		t.Errorf("without a log, a request was sent: %d in all", served)
	}
	if _, _, err := logs[1].Head(); err == nil {
		t.Error("the broken log is not reported")
	}
	if srv.Close(); send(0, "GET", "/version") == nil {
		t.Error("the server still answers")
	}

	seq, hash, err := logs[0].Head()
	r, _ := Verify(t.Context(), file)
	if err != nil || !r.OK() || len(r.Open) > 0 || r.Records != 7 || seq != r.HeadSeq || hash != r.HeadHash {
		t.Errorf("%+v, %v", r, err)
	}
	text, _ := os.ReadFile(file)
	for part, want := range map[string]int{`request":"` + Sent: 2, `request":"` + Refused: 1, `request":"` + NotSent: 1, "private": 0} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("%s is there %d times, want %d:\n%s", part, got, want, text)
		}
	}
}

func TestRequestLogLeavesOtherFilesAlone(t *testing.T) {
	notes, changes := filepath.Join(t.TempDir(), "notes"), filepath.Join(t.TempDir(), "journal.jsonl")
	_, err := New(changes).Append(t.Context(), Event{Verb: "delete"})
	if err := errors.Join(err, os.WriteFile(notes, []byte("mine\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{notes, changes, os.DevNull} {
		if _, err := OpenRequestLog(file, "ada"); err == nil {
			t.Errorf("%s was taken for a request log", file)
		}
	}
}
