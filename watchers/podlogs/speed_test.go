package podlogs

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// sameAgain repeats a text.
type sameAgain struct {
	text []byte
	at   int
}

func (r *sameAgain) Read(p []byte) (int, error) {
	if r.at == len(r.text) {
		r.at = 0
	}
	n := copy(p, r.text[r.at:])
	r.at += n
	return n, nil
}

// BenchmarkFollowLine reads one line of a busy log, which the screen takes with many others.
func BenchmarkFollowLine(b *testing.B) {
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	var text []byte
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for i := range 100_000 {
		text = at.Add(time.Duration(i)*time.Microsecond).AppendFormat(text, "2006-01-02T15:04:05.000000000Z07:00")
		text = fmt.Appendf(text, ` {"level":"info","msg":"order accepted","trace_id":"0123456789abcdef","order":%d,"customer":{"tier":"gold"}}`+"\n", i)
	}
	s := &Stream{}
	s.begin([]string{"app"}, 1)
	f := &follower{s: s, p: s.parts[0], pos: &logPosition{}}
	done := make(chan error, 1)
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	b.ReportAllocs()
	b.ResetTimer()
	go func() { done <- f.read(ctx, &sameAgain{text: text}, false) }()
	for n := 0; n < b.N; n += len(s.Drain(logLines)) {
		<-look.C
	}
	b.StopTimer()
	cancel()
	<-done
}
