package credentials

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// tokenEcho is a transport that responds with the request's token as the status.
type tokenEcho struct{}

func (tokenEcho) RoundTrip(req *http.Request) (*http.Response, error) {
	token := strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer ")
	return &http.Response{StatusCode: http.StatusOK, Status: token, Body: http.NoBody}, nil
}

// tokenOfClientGo returns the token that client-go takes from an answer, or "" if it rejects it.
func tokenOfClientGo(t *testing.T, answer, version string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "answer")
	if err := os.WriteFile(file, []byte(answer), 0o600); err != nil {
		t.Fatal(err)
	}

	transport, err := rest.TransportFor(&rest.Config{
		ExecProvider: &clientcmdapi.ExecConfig{
			APIVersion: version, Command: "cat", Args: []string{file}, InteractiveMode: clientcmdapi.NeverExecInteractiveMode,
		},
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return tokenEcho{} },
	})
	if err != nil {
		t.Fatal(err)
	}

	response, err := transport.RoundTrip(&http.Request{Header: http.Header{}})
	if err != nil {
		return ""
	}
	response.Body.Close()
	return response.Status
}

func TestAnswersAreAcceptedAsByClientGo(t *testing.T) {
	const head = "apiVersion: VERSION\nkind: ExecCredential\n"

	for answer, isAccepted := range map[string]bool{
		`{"apiVersion":"VERSION","kind":"ExecCredential","status":{"token":"SECRET"}}`:           true,
		`{"apiVersion":"VERSION","status":{"token":"SECRET"}}`:                                   true,
		`{"apiVersion":"VERSION","kind":"ExecCredential","status":{"token":"SECRET","other":1}}`: true,
		`{"apiVersion":"VERSION","kind":"ExecCredential","status":{"Token":"SECRET"}}`:           false,
		`{"apiVersion":"VERSION","kind":"Secret","status":{"token":"SECRET"}}`:                   false,
		`{"kind":"ExecCredential","status":{"token":"SECRET"}}`:                                  false,
		`{"status":{"token":"SECRET"}}`:                                                          false,

		head + "status:\n  token: SECRET\n":                                         true,
		"# cached\n---\n" + head + "status: {token: SECRET}":                        true,
		head + "status: {token: SECRET, expirationTimestamp: 2099-01-01T00:00:00Z}": true,
		head + "status: {token: SECRET, expirationTimestamp: SECRET}":               false,
		head + "status: {token: SECRET, clientKeyData: SECRET}":                     false,
		head + "status: {token: [SECRET]}":                                          false,
		head:                                                                        false,

		"apiVersion: client.authentication.k8s.io/v1alpha1\nkind: ExecCredential\nstatus: {token: SECRET}": false,
		"SECRET": false,
		"":       false,
	} {
		for _, version := range []string{"client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"} {
			answer := strings.ReplaceAll(answer, "VERSION", version)

			ours := ""
			if creds, err := parseCredentials([]byte(answer), version); err == nil {
				ours = creds.token
			} else if strings.Contains(err.Error(), "SECRET") {
				t.Errorf("%q: the error quotes the answer: %v", answer, err)
			}

			if theirs := tokenOfClientGo(t, answer, version); ours != theirs || isAccepted != (ours == "SECRET") {
				t.Errorf("%q: the token is %q, and %q in client-go", answer, ours, theirs)
			}
		}
	}
}
