package dumpfile

import (
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"fathom/internal/mask"
)

// BenchmarkNumberOfSecrets masks the same objects and logs with few and with many Secrets. No text repeats, and half
// of the values begin like a word in the texts.
func BenchmarkNumberOfSecrets(b *testing.B) {
	const few, many, maxRatio = 10, 100_000, 2

	maskerWith := func(secrets int) func(run int) time.Duration {
		exporter := mask.NewExporter(false)
		for i := range secrets {
			random := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
			exporter.LearnSecret(map[string]any{"data": map[string]any{"a": toBase64(random), "b": toBase64("customer-" + random[:12])}})
		}

		pages := &pageWriter{archive: newArchive(io.Discard, time.Now(), func(err error) { b.Fatal(err) }), exporter: exporter, resource: "events"}

		return func(run int) time.Duration {
			began := time.Now()
			for i := range pageObjects {
				text := fmt.Sprintf("GET /orders/%d for customer-%d took 12ms\nrequest %x done", run, i, sha256.Sum224(fmt.Append(nil, run, i)))
				pages.add(map[string]any{"kind": "Event", "message": text})
				exporter.Log(strings.Split(text, "\n"))
			}

			return time.Since(began)
		}
	}

	for b.Loop() {
		withMany, withFew := maskerWith(many), maskerWith(few)
		bestMany, bestFew := time.Hour, time.Hour
		for run := range 30 { // alternating, because a machine's speed varies from one second to the next
			bestMany = min(bestMany, withMany(run))
			bestFew = min(bestFew, withFew(run))
		}

		ratio := float64(bestMany) / float64(bestFew)
		if b.ReportMetric(ratio, "many/few"); ratio > maxRatio {
			b.Errorf("masking takes %.1f times as long with %d Secrets as with %d", ratio, many, few)
		}
	}
}
