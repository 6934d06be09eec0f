// With the race detector, sync.Pool drops a quarter of its items, so regexp allocates 200 MB of its own.

//go:build !race

package mask

import (
	"encoding/base64"
	"runtime"
	"strings"
	"testing"
)

// TestNested checks that the cost does not multiply with the levels of encoding.
func TestNested(t *testing.T) {
	s := strings.Repeat(`a: b%0Ac \u0061 `, 100)
	for len(s) < 1<<20 {
		s = `a%0Ab \u0061 ` + base64.StdEncoding.EncodeToString([]byte(s)) + "----" + base64.StdEncoding.EncodeToString([]byte("a: b\n"+s))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	Text(s)
	runtime.ReadMemStats(&after)
	n := after.TotalAlloc - before.TotalAlloc // each level that is decoded is a copy
	if n > 100*uint64(len(s)) {
		t.Errorf("masking %d bytes allocates %d", len(s), n)
	}
}
