// Logs three stack traces in each round, and dies of a panic.
package main

import (
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime/debug"
	"strconv"
	"time"
)

type cart struct{ items int }

func (c *cart) ServeHTTP(http.ResponseWriter, *http.Request) { c.items++ }

func main() {
	var none *cart
	server := httptest.NewServer(none)
	structured := slog.New(slog.NewJSONHandler(os.Stderr, nil))
	rounds, _ := strconv.Atoi(os.Args[1])

	for order := range rounds {
		_, _ = http.Get(server.URL) // the server logs the handler's panic
		log.Printf("ERROR order failed\n%s", debug.Stack())
		structured.Error("rollback failed", "stack", string(debug.Stack()))

		took := time.Duration(800<<(2*order)) * time.Microsecond
		structured.Info("heartbeat", "order", order, "took", took.String(), "ratio", 1e-8*float64(order), "password", "hunter2hunter2",
			slog.Group("http", "status", 200+100*(order%4)))
		time.Sleep(20 * time.Millisecond)
	}

	none.ServeHTTP(nil, nil)
}
