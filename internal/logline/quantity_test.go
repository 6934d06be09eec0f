package logline

import (
	"cmp"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestQuantities(t *testing.T) {
	for _, test := range []string{
		"took|2.5s|>|500ms", "took|800µs|<|500ms", "took|1m30s|=|90s", "took|2 min|>|100s", "age|2d|>|47h", "took|0|<|1ms",
		"took_ms|900|<|1s", "elapsedSeconds|2|>|500ms", "DURATION_MS|1000|=|1s", "items|900|>|1s", "latency_min|2|<|3s",
		"took|700ms|>|500", "took|700|>|500ms", "took|2.5s|>|500", "took|800µs|<|500", "size|1.5 MiB|>|500",
		"size|1.5 MiB|>|1500kB", "size|2048|=|2Ki", "heapMiB|1024|=|1GiB", "size|3M|>|2MB",
		"ratio|1e-7|<|0.001", "used|85%|>|80%", "delta|-5|<|0",
		"took|3s|?|1MB", "took|slow|?|1s", "day|2026-01-01|?|5", "took||?|1",
	} {
		parts := strings.Split(test, "|")
		limit, _ := ParseQuantity(parts[3])

		got := "?"
		if order, ok := (Field{parts[0], parts[1]}).Compare(limit); ok {
			got = "<=>"[order+1 : order+2]
		}
		if got != parts[2] {
			t.Errorf("%s: got %s", test, got)
		}
	}
}

func TestDurationsCompareAsInGo(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	next := func() time.Duration { return time.Duration(random.Int64N(1 << random.IntN(50))) }

	for range 10_000 {
		value, limit := next(), next()
		quantity, _ := ParseQuantity(limit.String())

		if order, ok := (Field{"took", value.String()}).Compare(quantity); !ok || order != cmp.Compare(value, limit) {
			t.Fatalf("%v against %v: %d, %v", value, limit, order, ok)
		}
	}
}
