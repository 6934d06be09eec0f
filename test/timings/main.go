// Command timings reads the output of `go test -json`, and prints what each sandbox cost and which tests took longest.
//
//	go test -json ./... | go run ./test/timings -slowest 10
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Attributes that test/kit/testcluster gives to tests.
const (
	attrWaited  = "waited"  // how long the test waited for its turn and for its sandbox to start
	attrSandbox = "sandbox" // what a sandbox cost, on the test that stopped it
)

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test string
	Key, Value, Output    string
	Elapsed               float64 // seconds
}

type testName struct{ pkg, test string }

type timing struct {
	testName
	took time.Duration
}

type report struct {
	tests     []timing // those that ran, the slowest first
	sandboxes []string
}

func main() {
	slowest := flag.Int("slowest", 10, "how many tests to print; 0 prints all")
	flag.Parse()
	log.SetFlags(0)

	r, err := readReport(os.Stdin)
	if err != nil {
		log.Fatalf("timings: the input is not the output of go test -json: %v", err)
	}

	if err := r.write(os.Stdout, *slowest); err != nil {
		log.Fatalf("timings: %v", err)
	}
}

func readReport(in io.Reader) (report, error) {
	var r report
	waited := map[testName]time.Duration{}
	running := map[string][]timing{} // by package, until its last line says whether it came from the test cache

	for decoder := json.NewDecoder(in); ; {
		var e event
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return report{}, err
		}

		name := testName{e.Package, e.Test}
		hasEnded := e.Action == "pass" || e.Action == "fail"
		_, hasOwnTurn := waited[name] // a subtest that waits for a sandbox does not count for its parent
		isListed := hasOwnTurn || !strings.Contains(e.Test, "/")

		switch {
		case e.Action == "attr" && e.Key == attrSandbox:
			r.sandboxes = append(r.sandboxes, e.Value)
		case e.Action == "attr" && e.Key == attrWaited:
			wait, err := time.ParseDuration(e.Value)
			if err != nil {
				return report{}, err
			}
			waited[name] = wait
		case e.Test == "" && strings.Contains(e.Output, "\t(cached)"):
			delete(running, e.Package)
		case e.Test == "" && hasEnded:
			r.tests = append(r.tests, running[e.Package]...)
			delete(running, e.Package)
		case hasEnded && isListed:
			took := time.Duration(e.Elapsed*float64(time.Second)) - waited[name]
			running[e.Package] = append(running[e.Package], timing{name, took})
		}
	}

	slices.SortStableFunc(r.tests, func(a, b timing) int { return cmp.Compare(b.took, a.took) })
	return r, nil
}

func (r report) write(out io.Writer, slowest int) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)

	if len(r.sandboxes) > 0 {
		fmt.Fprintf(table, "Sandboxes:\n  %s\n", strings.Join(r.sandboxes, "\n  "))
	}

	tests := r.tests
	if slowest > 0 && len(tests) > slowest {
		tests = tests[:slowest]
	}

	if len(tests) > 0 {
		fmt.Fprintln(table, "Slowest tests, without the wait for a sandbox:")
	}
	for _, t := range tests {
		fmt.Fprintf(table, "  %5.1fs\t%s\t%s\n", t.took.Seconds(), t.test, t.pkg)
	}

	return table.Flush()
}
