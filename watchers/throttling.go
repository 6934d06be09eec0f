package watchers

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
)

// A 429 counts for the shorter time in any case, and for the longer one while no read has been served.
const (
	throttledAtLeast = 5 * time.Second
	throttledAtMost  = time.Minute
)

// throttling notices 429s of any read. The heartbeat gets none, because API priority and fairness exempts /livez.
type throttling struct{ refused, served atomic.Int64 } // since epoch

func (t *throttling) observe(req *http.Request, res *http.Response) {
	switch {
	case req.Method != http.MethodGet:
	case res.StatusCode == http.StatusOK && strings.Contains(req.URL.Path, "/api"):
		t.served.Store(int64(time.Since(epoch)))
	case res.StatusCode == http.StatusTooManyRequests:
		// The watch cache of one resource also answers 429 while it starts.
		if cluster.FailureOf(apierrors.NewTooManyRequests(peekBody(res), 0)) == cluster.Throttled {
			t.refused.Store(int64(time.Since(epoch)))
		}
	}
}

func (t *throttling) isActive() bool {
	refused := t.refused.Load()
	age := time.Since(epoch) - time.Duration(refused)

	return age < throttledAtLeast || age < throttledAtMost && t.served.Load() < refused
}

// peekBody returns the beginning of a response, which can still be read whole.
func peekBody(res *http.Response) string {
	head, _ := io.ReadAll(io.LimitReader(res.Body, 1024))
	res.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), res.Body), res.Body}

	return string(head)
}
