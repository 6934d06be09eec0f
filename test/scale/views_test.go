//go:build scale

package scale

import (
	"cmp"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/realistic"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

var (
	scaleSeed   = flag.Uint64("scale.seed", 10, "draws the cluster's shape for TestScaleViews")
	scaleSizes  = flag.String("scale.sizes", "1,10", "sizes for TestScaleViews, the smallest first; 1 is 300 pods and about 10,000 keys")
	scaleRows   = flag.String("scale.rows", "", "regular expression that selects rows of TestScaleViews by name")
	scaleFathom = flag.String("scale.fathom", "", "the binary that TestScaleViews measures, instead of bin/fathom")
	scaleIdle   = flag.Duration("scale.idle", time.Minute, "how long TestScaleViews measures idle screens")
	scaleShow   = flag.Bool("scale.show", false, "TestScaleViews shows each screen, and the start of each output")
	scaleWrite  = flag.String("scale.write", "", "TestScaleViews only writes its largest cluster to this file, as a JSON List")
)

// viewsRun is TestScaleViews at one size.
type viewsRun struct {
	scaleRun
	fathomPath string
	shape      realistic.Shape
	size       int
	dir        string

	objects *realistic.Cluster
	results map[string]rowResult
}

// TestScaleViews measures every view and command on a realistic cluster, at a usual size and at ten times that.
func TestScaleViews(t *testing.T) {
	var sizes []int
	for word := range strings.SplitSeq(*scaleSizes, ",") {
		size, err := strconv.Atoi(word)
		if err != nil || size < 1 {
			t.Fatalf("-scale.sizes: %q is not a positive number", word)
		}
		sizes = append(sizes, size)
	}

	shape := realistic.Draw(*scaleSeed)
	for _, size := range sizes {
		fmt.Printf("seed %d, %dx: %s\n", *scaleSeed, size, shape.Describe(size))
	}
	if *scaleWrite != "" {
		testactions.Must(t, writeList(*scaleWrite, realistic.WriteJSON, shape.Generate(slices.Max(sizes), time.Now()).Objects))
		return
	}

	fathom := *scaleFathom
	if fathom == "" {
		fathom = testcluster.Binary(t, "fathom")
	}
	rows := selectedRows(t, fathom)
	fmt.Printf("%d rows of %s on %s\n", len(rows), fathom, machine())

	var runs []*viewsRun
	for _, size := range sizes {
		r := &viewsRun{fathomPath: fathom, shape: shape, size: size, results: map[string]rowResult{}}
		runs = append(runs, r)

		// As a subtest, so that its sandbox has ended before the next one starts.
		t.Run(fmt.Sprint(size, "x"), func(t *testing.T) {
			r.t = t
			r.dir = t.TempDir()
			r.note("measuring at %dx", size)
			r.measureAll(rows)
		})
	}

	report := viewsReport{rows: rows, small: runs[0], large: runs[len(runs)-1]}
	fmt.Print(report.table())
	judge(t, report.goals()...)
}

func selectedRows(t *testing.T, fathom string) []viewRow {
	selected, err := regexp.Compile(*scaleRows)
	if err != nil {
		t.Fatalf("-scale.rows: %v", err)
	}

	rows := slices.DeleteFunc(catalogRows(t, fathom), func(row viewRow) bool { return !selected.MatchString(row.name()) })
	if t.Failed() {
		t.FailNow()
	}
	if len(rows) == 0 {
		t.Fatalf("-scale.rows: no row matches %q; they are named like %q", *scaleRows, rowName(fromArchive, printed, "faults -A"))
	}

	slices.SortStableFunc(rows, func(a, b viewRow) int { return cmp.Compare(a.turn(), b.turn()) })
	return rows
}

// turn puts the commands first whose files other rows read, and then what reads etcd's history before the API server compacts it.
func (r viewRow) turn() int {
	switch {
	case r.line == writeArchive, r.line == writeSnapshot:
		return 0
	case r.source == fromNode:
		return 1
	default:
		return 2
	}
}

func (r *viewsRun) measureAll(rows []viewRow) {
	var idle []viewRow
	for _, row := range rows {
		if row.mode == atRest {
			idle = append(idle, row)
			continue
		}

		result, ok := r.measureMedian(row)
		if ok {
			r.results[row.name()] = result
			r.note("%s: %s of CPU time in %s", row.name(), sec(result.cpu), sec(result.wall))
		}
	}

	r.measureIdle(idle)
}

// measureMedian runs the rows of a ratio's target three times, unless they are slow enough for one run to be steady.
func (r *viewsRun) measureMedian(row viewRow) (rowResult, bool) {
	first, ok := r.measure(row)
	needsRepeats := isJudged(row) && first.cpu < 4*time.Second
	if !ok || !needsRepeats {
		return first, ok
	}

	results := []rowResult{first}
	for range 2 {
		next, ok := r.measure(row)
		if !ok {
			return next, false
		}
		results = append(results, next)
	}

	var own, peers []sample
	for _, result := range results {
		own = append(own, result.sample)
		if result.peer != nil {
			peers = append(peers, *result.peer)
		}
	}

	middle := rowResult{sample: medianByCPU(own)}
	if len(peers) > 0 {
		middle.peer = new(medianByCPU(peers))
	}
	return middle, true
}

func medianByCPU(samples []sample) sample {
	slices.SortFunc(samples, func(a, b sample) int { return cmp.Compare(a.cpu, b.cpu) })
	return samples[len(samples)/2]
}
