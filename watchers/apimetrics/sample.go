// Package apimetrics reads the load of an API server from its /metrics. All names in it are untrusted.
package apimetrics

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Table is a group of metrics with the same labels.
type Table string

// The tables.
const (
	Requests   Table = "requests"   // by resource and verb, without long-running ones
	Priorities Table = "priorities" // by priority level
	Webhooks   Table = "webhooks"   // by name and type
	Watches    Table = "watches"    // by resource; events are counted
	Etcd       Table = "etcd"       // by resource
	process    Table = "process"
)

// Key identifies a row.
type Key struct {
	Table Table
	Name  string
	Verb  string // or the type of a webhook
}

// Sample is one response. It is immutable.
type Sample struct {
	At           time.Time
	Waited       time.Duration // for the response to begin
	Started      time.Time     // identifies the server process; zero if the response does not say
	DatabaseSize int64         // 0 if unknown
	Rows         map[Key]*Counts
	Counted      map[Table]bool // some row of the table has a Total
}

type labels []*dto.LabelPair

func (l labels) get(name string) string {
	for _, pair := range l {
		if pair.GetName() == name {
			return pair.GetValue()
		}
	}

	return ""
}

// resource returns "deployments.apps/scale", or the path of a request without a resource.
func (l labels) resource() string {
	name := l.get("resource")
	if name == "" {
		return "/" + strings.TrimPrefix(l.get("subresource"), "/")
	}

	name = strings.TrimSuffix(name+"."+l.get("group"), ".")
	return strings.TrimSuffix(name+"/"+l.get("subresource"), "/")
}

// verbs turns the metrics' HTTP methods into the verbs of RBAC and the audit log.
var verbs = map[string]string{"POST": "create", "PUT": "update", "APPLY": "patch"}

// keyOf returns no name for a series that is left out.
func keyOf(table Table, l labels) Key {
	key, verb := Key{Table: table}, l.get("verb")
	isStream := strings.HasPrefix(verb, "WATCH") || verb == "CONNECT" || l.get("subresource") == "log" || l.get("subresource") == "proxy"

	switch {
	case table == Requests && !isStream:
		key.Name, key.Verb = l.resource(), cmp.Or(verbs[verb], strings.ToLower(verb))
	case table == Priorities:
		key.Name = l.get("priority_level")
	case table == Webhooks:
		key.Name, key.Verb = l.get("name"), "validating"
		if l.get("type") == "admit" {
			key.Verb = "mutating"
		}
	case table == Watches && l.get("resource") != "" && (verb == "" || verb == "WATCH"): // before 1.34, events are by kind
		key.Name = l.resource()
	case table == Etcd && l.get("operation") != "listWithCount" && l.get("operation") != "listOnlyKeys": // the server's own count of objects
		key.Name = cmp.Or(l.get("type"), l.resource()) // type is the label before 1.34
	case table == process:
		key.Name = string(process)
	}

	return key
}

type metric struct {
	table Table
	add   func(c *Counts, l labels, value float64)
}

func counter(table Table, counter Counter) metric {
	return metric{table, func(c *Counts, _ labels, value float64) { c.Counters[counter] += value }}
}

func gauge(table Table, gauge Gauge) metric {
	return metric{table, func(c *Counts, _ labels, value float64) {
		c.gauges[gauge], c.known[gauge] = c.gauges[gauge]+value, true
	}}
}

// A server may report object counts under two names.
var objectCount = metric{Etcd, func(c *Counts, _ labels, value float64) { c.gauges[Objects], c.known[Objects] = value, true }}

var metrics = func() map[string]metric {
	all := map[string]metric{
		"apiserver_request_total":              {Requests, addRequests},
		"apiserver_request_terminations_total": {Requests, addTerminations},
		"apiserver_response_sizes_sum":         counter(Requests, Bytes),

		"apiserver_flowcontrol_dispatched_requests_total": counter(Priorities, Total),
		"apiserver_flowcontrol_rejected_requests_total":   counter(Priorities, Rejected),
		"apiserver_flowcontrol_current_inqueue_requests":  gauge(Priorities, Queued),
		"apiserver_flowcontrol_current_executing_seats":   gauge(Priorities, Open),
		"apiserver_flowcontrol_current_limit_seats":       gauge(Priorities, Limit),

		"apiserver_admission_webhook_request_total":   counter(Webhooks, Total),
		"apiserver_admission_webhook_fail_open_count": counter(Webhooks, Errors),
		"apiserver_admission_webhook_rejection_count": {Webhooks, addWebhookRejections},

		"apiserver_longrunning_requests": gauge(Watches, Open),
		"apiserver_watch_events_total":   counter(Watches, Total),

		"etcd_requests_total":                    counter(Etcd, Total),
		"etcd_request_errors_total":              counter(Etcd, Errors),
		"apiserver_storage_objects":              objectCount,
		"apiserver_resource_objects":             objectCount,
		"apiserver_resource_size_estimate_bytes": gauge(Etcd, Size),

		"process_cpu_seconds_total":     counter(process, Seconds),
		"process_resident_memory_bytes": gauge(process, Size),
	}

	for name, table := range map[string]Table{
		"apiserver_request_duration_seconds":                     Requests,
		"apiserver_flowcontrol_request_wait_duration_seconds":    Priorities,
		"apiserver_admission_webhook_admission_duration_seconds": Webhooks,
		"etcd_request_duration_seconds":                          Etcd,
	} {
		all[name+"_sum"], all[name+"_count"], all[name+"_bucket"] = counter(table, Seconds), counter(table, Timed), metric{table, addBucket}
	}

	return all
}()

const (
	startTime       = "process_start_time_seconds"
	databaseSize    = "apiserver_storage_size_bytes"
	oldDatabaseSize = "apiserver_storage_db_total_size_in_bytes"
)

func addRequests(c *Counts, l labels, value float64) {
	c.Counters[Total] += value

	if code := l.get("code"); code == "429" {
		c.Counters[Rejected] += value
	} else if strings.HasPrefix(code, "5") {
		c.Counters[Errors] += value
	}
}

// addTerminations adds what apiserver_request_total lacks. It has the 429s, but no request for an aggregated API.
func addTerminations(c *Counts, l labels, value float64) {
	if l.get("component") == "aggregator" {
		addRequests(c, l, value)
	} else if l.get("code") == "504" {
		c.Counters[timeouts] += value
	}
}

// includeTimeouts counts none twice: a handler that has timed out may still report its own error, or never return.
func (c *Counts) includeTimeouts() {
	if c.Counters[timeouts] > c.Counters[Errors] {
		c.Counters[Errors] = c.Counters[timeouts]
		c.Counters[Total] = max(c.Counters[Total], c.Counters[Errors])
	}
}

func addWebhookRejections(c *Counts, l labels, value float64) {
	if l.get("error_type") == "no_error" {
		c.Counters[Rejected] += value
	} else {
		c.Counters[Errors] += value
	}
}

func addBucket(c *Counts, l labels, value float64) {
	if bound, err := strconv.ParseFloat(l.get("le"), 64); err == nil {
		c.addToBucket(bound, value)
	}
}

const (
	mostRows = 50_000
	// chunkSize limits what the parser holds at once. A large server's response has tens of MB.
	chunkSize = 256 << 10
)

// ErrNoMetrics is for a response without the metrics of an API server.
var ErrNoMetrics = errors.New("/metrics has no request metrics; the provider or a proxy may filter them")

// Parse reads the text format.
func Parse(r io.Reader, at time.Time) (*Sample, error) {
	sample := &Sample{At: at, Rows: map[Key]*Counts{}, Counted: map[Table]bool{}}

	var chunk bytes.Buffer
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 64<<10), 1<<20)

	for lines.Scan() {
		line := lines.Bytes()
		if end := bytes.IndexAny(line, "{ "); end > 0 && isWanted(string(line[:end])) {
			chunk.Write(line)
			chunk.WriteByte('\n')
		}

		if chunk.Len() > chunkSize {
			if err := sample.addChunk(&chunk); err != nil {
				return nil, err
			}
		}
	}

	if err := cmp.Or(lines.Err(), sample.addChunk(&chunk)); err != nil {
		return nil, err
	}
	if !sample.Counted[Requests] {
		return nil, ErrNoMetrics
	}

	for _, row := range sample.Rows {
		row.includeTimeouts()
	}
	return sample, nil
}

func isWanted(name string) bool {
	return metrics[name].add != nil || name == startTime || name == databaseSize || name == oldDatabaseSize
}

func (s *Sample) addChunk(chunk io.Reader) error {
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(chunk)
	if err != nil {
		return fmt.Errorf("parsing /metrics: %w", err)
	}

	for name, family := range families {
		for _, series := range family.Metric {
			if value := series.GetUntyped().GetValue(); value >= 0 && !math.IsInf(value, 0) { // -1 is a count that failed
				s.add(name, series.Label, value)
			}
		}
	}

	if len(s.Rows) > mostRows {
		return fmt.Errorf("/metrics has more than %d resources and verbs", mostRows)
	}
	return nil
}

func (s *Sample) add(name string, l labels, value float64) {
	switch m := metrics[name]; name {
	case startTime:
		s.Started = time.UnixMilli(int64(value * 1000))
	case databaseSize, oldDatabaseSize: // Events may have an etcd of their own
		s.DatabaseSize = max(s.DatabaseSize, int64(value))
	default:
		key := keyOf(m.table, l)
		if key.Name == "" {
			return
		}

		if s.Rows[key] == nil {
			s.Rows[key] = &Counts{}
		}
		if m.add(s.Rows[key], l, value); s.Rows[key].Counters[Total] > 0 {
			s.Counted[m.table] = true
		}
	}
}
