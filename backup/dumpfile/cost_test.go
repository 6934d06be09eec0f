package dumpfile

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"fathom/internal/mask"
)

// BenchmarkNumberOfSecrets masks the same objects and logs with few and with many Secrets. No text repeats, and half
// of the values begin like a word in the texts.
func BenchmarkNumberOfSecrets(b *testing.B) {
	const few, many, maxRatio = 10, 100_000, 2

	// Only one index is alive at a time, so that the small side does not pay for collecting the large one.
	timeMasking := func(secrets int) time.Duration {
		exporter := mask.NewExporter(false)
		for i := range secrets {
			random := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
			exporter.LearnSecret(map[string]any{"data": map[string]any{"a": toBase64(random), "b": toBase64("customer-" + random[:12])}})
		}

		pages := &pageWriter{held: &heldPages{}, exporter: exporter, resource: "events"}

		var began time.Time
		for run := range 31 {
			if run == 1 { // the first run has built the index
				runtime.GC()
				began = time.Now()
			}

			for i := range pageObjects {
				text := fmt.Sprintf("GET /orders/%d for customer-%d took 12ms\nrequest %x done", run, i, sha256.Sum224(fmt.Append(nil, run, i)))
				pages.add(map[string]any{"kind": "Event", "message": text})
				exporter.Log(strings.Split(text, "\n"))
			}
		}

		return time.Since(began)
	}

	for b.Loop() {
		bestMany, bestFew := time.Hour, time.Hour
		for range 5 { // alternating, because a machine's speed varies from one second to the next
			bestMany = min(bestMany, timeMasking(many))
			bestFew = min(bestFew, timeMasking(few))
		}

		ratio := float64(bestMany) / float64(bestFew)
		if b.ReportMetric(ratio, "many/few"); ratio > maxRatio {
			b.Errorf("masking takes %.1f times as long with %d Secrets as with %d", ratio, many, few)
		}
	}
}
