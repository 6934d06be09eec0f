//go:build scale

package scale

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/pty"
	"fathom/test/kit/testapi"
)

const (
	searchedBytes      = 1e9
	searchedContainers = 20
	plantedEvery       = 100_003 // lines
	logSearchRatio     = 1.5
	logSearchMemory    = 200e6
)

// simulatedLog is what each container has logged, in three formats.
type simulatedLog struct {
	plain, stamped []byte
	planted        int
}

func simulateLog(isEnough func(lines, bytes int) bool) (log simulatedLog) {
	formats := []string{
		`{"time":"%s","level":"info","msg":"order accepted","order":%d,"trace_id":"4bf92f3577b34da6","customer":{"tier":"gold"}}`,
		`%s INFO [http-nio-8080-exec-4] c.e.shop.OrderController : accepted order %d for delivery from warehouse 7`,
		`ts=%s level=info caller=handler.go:88 msg="request served" method=GET path=/orders/%d status=200 took=12.5ms`,
	}

	at := time.Now().Add(-time.Hour).UTC()
	for i := 0; !isEnough(i, len(log.plain)); i++ {
		at = at.Add(time.Millisecond)
		line := fmt.Sprintf(formats[i%len(formats)], at.Format(time.RFC3339), i)
		if i%plantedEvery == 0 {
			line = fmt.Sprint("ERROR needle ", i)
			log.planted++
		}

		log.plain = fmt.Appendln(log.plain, line)
		log.stamped = fmt.Appendln(log.stamped, at.Format("2006-01-02T15:04:05.000000000Z"), line)
	}

	return log
}

// serveLogs answers from memory, so that the clients are what is measured. It returns a kubeconfig.
func serveLogs(t *testing.T, log simulatedLog) string {
	server := testapi.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.FormValue("sendInitialEvents") != "":
			testapi.Fail(w, http.StatusUnprocessableEntity, "Invalid", "sendInitialEvents is not supported")
		case r.FormValue("watch") != "", r.FormValue("follow") != "":
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		case !strings.HasSuffix(r.URL.Path, "/log"):
			return false
		case r.FormValue("timestamps") != "":
			_, _ = w.Write(log.stamped) // the client's result shows a failure
		default:
			_, _ = w.Write(log.plain)
		}
		return true
	})

	pods := loggingPods()
	for i, pod := range pods {
		server.Set(fmt.Sprint("/api/v1/namespaces/default/pods/web-", i), pod)
	}
	server.Set("/api/v1/namespaces/default", `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"default"}}`)
	server.Set("/api/v1/namespaces/default/pods", podList(pods))

	return testapi.Kubeconfig(t, t.TempDir(), "logs", server.URL, `{"token":"x"}`)
}

func loggingPods() (pods []string) {
	for i := range searchedContainers {
		pods = append(pods, fmt.Sprintf(`{"apiVersion":"v1","kind":"Pod","spec":{"nodeName":"n","containers":[{"name":"app"}]},
			"metadata":{"name":"web-%d","uid":"%[1]d","namespace":"default","labels":{"app":"web"},"creationTimestamp":"2026-01-01T00:00:00Z"},
			"status":{"phase":"Running"}}`, i))
	}
	return pods
}

func podList(pods []string) string {
	return `{"apiVersion":"v1","kind":"PodList","metadata":{"resourceVersion":"1"},"items":[` + strings.Join(pods, ",") + `]}`
}

func TestScaleLogSearch(t *testing.T) {
	if _, err := exec.LookPath("kubectl"); err != nil {
		t.Skip("the comparison needs kubectl")
	}

	log := simulateLog(func(_, bytes int) bool { return bytes >= searchedBytes/searchedContainers })
	kubeconfig, planted := serveLogs(t, log), log.planted*searchedContainers

	grep := exec.Command("sh", "-c", "kubectl logs -l app=web --tail=-1 | grep needle")
	grep.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig, "HOME="+t.TempDir())

	began := time.Now()
	out, err := grep.Output()
	reference := time.Since(began)
	if found := bytes.Count(out, []byte("\n")); err != nil || found != planted {
		t.Fatalf("kubectl finds %d of %d lines: %v", found, planted, err)
	}

	d := openDash(t, kubeconfig, "-n", "default", "-c", "logs app=web")
	defer d.close()
	see := func(text string) time.Time {
		return d.wait(5*time.Minute, text, func(s *pty.Screen) bool { return s.Contains(text) })
	}

	see("Nothing has been logged yet")
	began = d.send("/needle\rS")
	see("Read the rest?")
	d.send("S")
	took := see(fmt.Sprintf("searched %d containers", searchedContainers)).Sub(began)
	see(fmt.Sprintf(" %d matches", planted))

	judge(t,
		checkRatio(gate(logSearchRatio), "searching the logs", took, reference, "kubectl"),
		gate[int64](logSearchMemory).check("resident memory at its peak", d.memory().Peak, mb))
}
