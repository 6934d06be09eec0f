package apimetrics

import (
	"context"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"fathom/cluster/guard"
)

const (
	// Interval is the usual time between two reads. The second follows after FirstInterval.
	Interval      = 5 * time.Second
	FirstInterval = 2 * time.Second

	window     = 30 * time.Second // of rates, unless reads are further apart
	longestGap = 2 * time.Minute  // between two samples that are subtracted
	remembered = 15 * time.Minute
)

// Load is what one server process has done in a period. It is immutable.
type Load struct {
	*Sample // the newest, with the counts since the server started

	// Recent has the counts of the Period. If it is SinceStart, there is no earlier sample of this server.
	Recent     map[Key]*Counts
	Period     time.Duration // 0 if unknown
	SinceStart bool

	Sums    map[Table]*Counts // of Recent
	Points  []Point           // oldest first
	Servers int               // processes that have responded lately
}

// Process returns the server's CPU time as Seconds, and its memory as Size.
func (l *Load) Process() *Counts { return l.Sums[process] }

// Point is what a server has done between two samples.
type Point struct {
	From, To     time.Time
	Sums         map[Table]*Counts
	DatabaseSize int64
}

// Monitor keeps the samples of one cluster, apart for each server. The zero value is ready, and it reads only when asked.
type Monitor struct {
	mu      sync.Mutex
	servers map[int64]*server // by start time
	latest  *Load
}

type server struct {
	samples []*Sample
	points  []Point
}

// Streamer is an API server.
type Streamer interface {
	Stream(ctx context.Context, path, accept string) (io.ReadCloser, error)
}

// Read returns the current load. Callers that ask at about the same time share one request.
func (m *Monitor) Read(ctx context.Context, api Streamer) (*Load, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.latest != nil && time.Since(m.latest.At)-m.latest.Waited < FirstInterval {
		return m.latest, nil
	}

	asked := time.Now()
	body, err := api.Stream(guard.ByLine(ctx), "/metrics", "text/plain")
	if err != nil {
		return nil, err
	}
	defer body.Close()

	// The server reads its counters at once, and then waits for its slowest collector, which asks etcd.
	waited := time.Since(asked)
	sample, err := Parse(body, asked)
	if err != nil {
		return nil, err
	}

	sample.Waited = waited
	m.latest = m.Add(sample)
	return m.latest, nil
}

// Add returns the load up to a sample. It must not run beside Read.
func (m *Monitor) Add(sample *Sample) *Load {
	s := m.serverOf(sample)
	load := &Load{Sample: sample, Recent: sample.Rows, SinceStart: true, Servers: len(m.servers)}
	if !sample.Started.IsZero() {
		load.Period = max(0, sample.At.Sub(sample.Started))
	}

	if s.append(sample); len(s.samples) > 1 {
		if recent, ok := subtract(sample, s.samples[0]); ok {
			load.Recent, load.Period, load.SinceStart = recent, sample.At.Sub(s.samples[0].At), false
		}
	}

	load.Sums, load.Points = sumsOf(load.Recent), slices.Clone(s.points)
	return load
}

func (m *Monitor) serverOf(sample *Sample) *server {
	if m.servers == nil {
		m.servers = map[int64]*server{}
	}
	maps.DeleteFunc(m.servers, func(_ int64, s *server) bool { return sample.At.Sub(s.last().At) > remembered })

	id := sample.Started.UnixMilli()
	if m.servers[id] == nil {
		m.servers[id] = &server{}
	}
	return m.servers[id]
}

func (s *server) last() *Sample { return s.samples[len(s.samples)-1] }

func (s *server) append(sample *Sample) {
	if len(s.samples) > 0 {
		if step, ok := subtract(sample, s.last()); ok && sample.At.Sub(s.last().At) <= longestGap {
			s.points = append(s.points, Point{From: s.last().At, To: sample.At, Sums: sumsOf(step), DatabaseSize: sample.DatabaseSize})
		} else {
			s.samples = nil
		}
	}

	s.samples = append(s.samples, sample)
	for len(s.samples) > 2 && sample.At.Sub(s.samples[0].At) > window+Interval/2 {
		s.samples = slices.Delete(s.samples, 0, 1)
	}
	s.points = slices.DeleteFunc(s.points, func(p Point) bool { return sample.At.Sub(p.To) > remembered })
}

func sumsOf(rows map[Key]*Counts) map[Table]*Counts {
	sums := map[Table]*Counts{}
	for _, table := range []Table{Requests, Priorities, Webhooks, Watches, Etcd, process} {
		sums[table] = sumOf(rows, table)
	}

	return sums
}
