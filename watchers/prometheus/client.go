// Package prometheus reads usage history and alerts from a server with the Prometheus query API.
package prometheus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"fathom/cluster"
	"fathom/internal/coverage"
)

// queryTimeout is also sent to the server, so that it stops working on what nobody waits for.
const queryTimeout = 60 * time.Second

// Resource names Prometheus in a [coverage.Gap], which a response with warnings records.
const Resource = "Prometheus series"

// Client sends one request at a time. It is safe for concurrent use.
type Client struct {
	connection *cluster.Prometheus
	turn       chan struct{}
}

// NewClient takes over a connection.
func NewClient(connection *cluster.Prometheus) *Client {
	return &Client{connection: connection, turn: make(chan struct{}, 1)}
}

// Address returns the Service or URL.
func (c *Client) Address() string { return c.connection.Address }

// Query evaluates an expression at one time.
func (c *Client) Query(ctx context.Context, query string, at time.Time) (model.Vector, error) {
	data, err := get[struct{ Result model.Vector }](ctx, c, "/api/v1/query", withLimits(url.Values{"query": {query}, "time": {unix(at)}}))
	return data.Result, err
}

// Window is some steps, the last of which ends at End.
type Window struct {
	End   time.Time
	Step  time.Duration
	Steps int
}

// Span returns how far it looks back.
func (w Window) Span() time.Duration { return time.Duration(w.Steps) * w.Step }

// IndexOf returns the step that is nearest to a sample, which may have been shifted. The last step takes no earlier sample.
func (w Window) IndexOf(at model.Time) (index int, isInside bool) {
	age := w.End.Sub(at.Time())
	if age > 0 {
		age = max(age, w.Step)
	}

	index = w.Steps - 1 - int(age.Round(w.Step)/w.Step)
	return index, index >= 0 && index < w.Steps
}

// Range evaluates an expression at the end of each step. VictoriaMetrics and Thanos' query frontend shift the steps back to
// round times, which leaves out the latest data. Their result gets one more sample, at the window's end.
func (c *Client) Range(ctx context.Context, query string, w Window) (model.Matrix, error) {
	data, err := get[struct{ Result model.Matrix }](ctx, c, "/api/v1/query_range", withLimits(url.Values{
		"query": {query}, "start": {unix(w.End.Add(w.Step - w.Span()))}, "end": {unix(w.End)}, "step": {duration(w.Step)},
	}))

	isUnshifted := func(series *model.SampleStream) bool {
		return len(series.Values) > 0 && w.End.Sub(series.Values[0].Timestamp.Time())%w.Step == 0
	}
	if err != nil || slices.ContainsFunc(data.Result, isUnshifted) {
		return data.Result, err
	}

	latest, err := c.Query(ctx, query, w.End)
	return appendSamples(data.Result, latest, w.End), err
}

func appendSamples(matrix model.Matrix, samples model.Vector, at time.Time) model.Matrix {
	byLabels := make(map[model.Fingerprint]*model.SampleStream, len(matrix))
	for _, series := range matrix {
		byLabels[series.Metric.Fingerprint()] = series
	}

	for _, sample := range samples {
		series := byLabels[sample.Metric.Fingerprint()]
		if series == nil {
			series = &model.SampleStream{Metric: sample.Metric}
			matrix = append(matrix, series)
		}
		series.Values = append(series.Values, model.SamplePair{Timestamp: model.TimeFromUnix(at.Unix()), Value: sample.Value})
	}

	return matrix
}

func withLimits(parameters url.Values) url.Values {
	parameters.Set("timeout", duration(queryTimeout))
	return parameters
}

func unix(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) }

func duration(d time.Duration) string { return strconv.Itoa(int(d.Seconds())) + "s" }

// response is that of Prometheus, or a Status of the API server.
type response[T any] struct {
	Status, Error string
	Data          T
	Warnings      []string
	IsPartial     bool // of VictoriaMetrics

	Kind, Message string
}

// get wraps no error: one that looks like a lost connection would have an expensive query repeated.
func get[T any](ctx context.Context, c *Client, path string, parameters url.Values) (T, error) {
	var r response[T]

	code, body, err := c.send(ctx, path, parameters)
	if err == nil {
		err = r.decode(code, body)
	}
	if err != nil {
		return *new(T), fmt.Errorf("cannot query Prometheus at %s: %.400s", c.Address(), cluster.Explain(err))
	}

	if r.IsPartial {
		r.Warnings = append(r.Warnings, "partial response")
	}
	for _, warning := range r.Warnings {
		if !strings.HasPrefix(warning, "PromQL info") {
			coverage.Record(ctx, coverage.Gap{Resource: Resource, Level: coverage.Failed, Why: warning})
		}
	}

	return r.Data, nil
}

func (c *Client) send(ctx context.Context, path string, parameters url.Values) (code int, body []byte, err error) {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return 0, nil, ctx.Err()
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	answer, err := c.connection.Get(ctx, path, parameters)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()

	body, err = io.ReadAll(answer.Body) // the guard limits it
	return answer.StatusCode, body, err
}

func (r *response[T]) decode(code int, body []byte) error {
	err := json.Unmarshal(body, r)

	switch status := fmt.Sprintf("HTTP %d", code); {
	case err == nil && code == http.StatusOK && r.Status == "success":
		return nil
	case r.Kind == "Status" && code == http.StatusForbidden:
		return errors.New("forbidden: needs get on services/proxy")
	case r.Error != "" || r.Message != "":
		return errors.New(cmp.Or(r.Error, r.Message))
	case code == http.StatusUnauthorized, code == http.StatusForbidden:
		return errors.New(status + "; configure its URL and headers")
	case code/100 == 3:
		return errors.New(status + "; redirects are not followed, so check the address and its credentials")
	case code == http.StatusOK, code == http.StatusNotFound:
		return errors.New(status + " without a query result; check the port, and the path prefix such as /prometheus")
	default:
		return errors.New(status)
	}
}
