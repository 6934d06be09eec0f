//go:build proof

package proof

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
)

// steadyPrometheus returns the URL of a mock in which Deployment web always used 100m and 100Mi. It only gives the right-sizing
// key something to apply: TestProofPrometheus checks the queries on a real server.
func steadyPrometheus(t *testing.T) string {
	const series = `{"metric":{"pod":"web-7d9c5b6f4-x2k8p","container":"app"},%s}`

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var result string

		switch query := r.FormValue("query"); {
		case r.FormValue("step") != "":
			start, _ := strconv.ParseFloat(r.FormValue("start"), 64)
			end, _ := strconv.ParseFloat(r.FormValue("end"), 64)

			var samples []string
			for at := start; at <= end; at += 3600 {
				samples = append(samples, fmt.Sprintf(`[%.0f,"0"]`, at))
			}
			result = fmt.Sprintf(series, `"values":[`+strings.Join(samples, ",")+`]`)
		case strings.HasPrefix(query, "kube_pod_info"), strings.Contains(query, "container_cpu_usage_seconds_total"):
			result = fmt.Sprintf(series, `"value":[0,"100"]`)
		case strings.Contains(query, "max_over_time(container_memory_working_set_bytes"):
			result = fmt.Sprintf(series, `"value":[0,"104857600"]`)
		}

		fmt.Fprintf(w, `{"status":"success","data":{"result":[%s]}}`, result)
	}))
	t.Cleanup(server.Close)

	return server.URL
}
