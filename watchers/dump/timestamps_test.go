package dump

import (
	"testing"
	"time"
)

func TestNewestTimestampInAnyStyle(t *testing.T) {
	want := time.Date(2025, 3, 1, 12, 0, 0, 0, time.UTC).Unix()

	for _, text := range []string{
		`{"name":"2025-03-02T00:00:00Z","lastTimestamp":"2025-03-01T12:00:00Z","startedAt":"2025-03-01T11:00:00Z"}`,
		`{"deletionTimestamp": "2025-03-02T00:00:00Z", "lastTimestamp": "2025-03-01T12:00:00Z"}`,
		"{\"lastTimestamp\" :\n  \"2025-03-01T12:00:00Z\", \"args\": [\"2025-03-02T00:00:00Z\"]}",
	} {
		if got := newestTimestamp(text); got != want {
			t.Errorf("%s: %d, want %d", text, got, want)
		}
	}
}
