package cluster

import (
	"io"
	"net/http"
	"strings"

	"fathom/internal/stall"
)

// reporting tells a command's watchdog how far each response has arrived; see package stall.
type reporting struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (r reporting) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := r.next.RoundTrip(req)
	if err != nil || res.StatusCode != http.StatusOK || !stall.IsWatched(req.Context()) {
		return res, err
	}

	query := req.URL.Query()
	if query.Has("watch") { // only its reader knows where the first list ends
		return res, nil
	}

	read := stall.Read{Where: req.URL.Host, What: req.URL.Path}
	read.Selection = strings.Join([]string{query.Get("labelSelector"), query.Get("fieldSelector"), query.Get("query"), req.Header.Get("Accept")}, " ")
	if !query.Has("continue") {
		stall.Begin(req.Context(), read)
	}

	res.Body = reportingBody{res.Body, func(n int) { stall.Advance(req.Context(), read, n) }}
	return res, nil
}

// WrappedRoundTripper implements utilnet.RoundTripperWrapper.
func (r reporting) WrappedRoundTripper() http.RoundTripper { return r.next }

type reportingBody struct {
	io.ReadCloser
	arrived func(bytes int)
}

func (b reportingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.arrived(n)

	return n, err
}
