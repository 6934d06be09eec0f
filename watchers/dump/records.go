package dump

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
)

// records is what a dump says about itself.
type records struct {
	format     Format
	ended      time.Time // when the collection ended
	began      time.Time
	localTime  time.Time // when it began, in an unknown time zone
	version    string
	served     []cluster.Resource
	queries    []query
	selected   bool // by labels, so that no list is complete
	fullGather bool // a must-gather, rather than oc adm inspect of some objects
	index      *Index

	failed          []query // of a collector that writes no file for an empty list either
	unknownFailures bool    // its record of these is unreadable
	listsCustom     bool    // troubleshoot.sh has got as far as the custom resources
}

// query is a list that a collector has requested. Sonobuoy writes no file for an empty one.
type query struct {
	Resource  string          `json:"queryobj"`
	Namespace string          `json:"namespace"`
	Error     json.RawMessage `json:"error"`
}

var (
	errNewer   = errors.New("this dump was written by a newer version: upgrade fathom")
	errSeveral = errors.New("multiple dumps found: open one dump at a time")

	bundleDirectory = regexp.MustCompile(`(\d{4}-\d\d-\d\dT\d\d_\d\d_\d\d)/cluster-resources/`)
)

func (r *records) recognize(at place, path string) {
	r.format = cmp.Or(r.format, at.format)
	r.fullGather = r.fullGather || at.resource == "clusterversions.config.openshift.io"
	r.listsCustom = r.listsCustom || at.format == Troubleshoot && at.omitsEmpty

	if at.format == Troubleshoot && r.localTime.IsZero() {
		if match := bundleDirectory.FindStringSubmatch(path); match != nil {
			r.localTime, _ = time.Parse("2006-01-02T15_04_05", match[1]) // zero if it is no time
		}
	}
}

func (l *loader) readRecord(f file, at place) error {
	data, err := io.ReadAll(io.LimitReader(asUTF8(f.Reader), int64(l.options.limits.objectSize)))
	if err != nil {
		return err
	}

	switch err := at.record(&l.records, data); {
	case errors.Is(err, errNewer), errors.Is(err, errSeveral):
		return err
	case err != nil:
		l.unreadable(f.name, errors.New("invalid JSON or unexpected fields"))
	}

	return nil
}

func (r *records) readIndex(data []byte) error {
	if format := gjson.GetBytes(data, "format").Int(); format > IndexFormat {
		return fmt.Errorf("format %d: %w", format, errNewer)
	}
	if r.index != nil {
		return errSeveral
	}

	index := &Index{}
	if err := json.Unmarshal(data, index); err != nil {
		return err
	}

	r.index = index
	r.ended = index.CollectedAt
	r.version = index.ServerVersion

	for _, s := range index.Resources {
		r.served = append(r.served, cluster.Resource{
			Name: s.Resource, Kind: s.Kind, Group: s.Group, Version: s.Version, ShortNames: s.ShortNames, Namespaced: s.Namespaced,
		})
	}

	return nil
}

func (r *records) readDiscovery(data []byte) error {
	var groups []metav1.APIResourceList
	if err := json.Unmarshal(data, &groups); err != nil {
		return err
	}

	for _, group := range groups {
		gv, _ := schema.ParseGroupVersion(group.GroupVersion) // resources without a version are left out later

		for _, s := range group.APIResources {
			if !strings.Contains(s.Name, "/") && slices.Contains(s.Verbs, "watch") {
				r.served = append(r.served, cluster.Resource{
					Name: s.Name, Kind: s.Kind, Group: gv.Group, Version: gv.Version, ShortNames: s.ShortNames, Namespaced: s.Namespaced,
				})
			}
		}
	}

	return nil
}

func (r *records) readServerVersion(data []byte) error {
	r.version = cmp.Or(gjson.GetBytes(data, "gitVersion").Str, gjson.GetBytes(data, "info.gitVersion").Str)
	return nil
}

// printedVersion matches the server's line of kubectl version, and a version.Info as Go prints it.
var printedVersion = regexp.MustCompile(`(?m)^(?:Server Version: )?(?:&?version\.Info\{.*?GitVersion:")?(v\d+\.\d+[\w.+-]*)`)

func (r *records) readPrintedVersion(data []byte) error {
	if match := printedVersion.FindSubmatch(data); match != nil {
		r.version = string(match[1])
	}

	return nil
}

func (r *records) readCustomResourceErrors(data []byte) error {
	var byCRD map[string]string
	r.unknownFailures = len(data) > 0 && json.Unmarshal(data, &byCRD) != nil

	for name := range byCRD {
		r.failed = append(r.failed, query{Resource: name})
	}

	return nil
}

func (r *records) readQueries(data []byte) error { return json.Unmarshal(data, &r.queries) }

func (r *records) readSonobuoyConfig(data []byte) error {
	r.selected = gjson.GetBytes(data, "Filters.LabelSelector").Str != ""
	return nil
}

func (r *records) readRunLog(data []byte) error {
	for line := range strings.Lines(string(data)) {
		r.noteTime(time.RFC3339, gjson.Get(line, "time").Str)
	}

	return nil
}

// readTimestamps reads what oc writes before and after each step: Go's time.Time as a string.
func (r *records) readTimestamps(data []byte) error {
	for line := range strings.Lines(string(data)) {
		if words := strings.Fields(line); len(words) >= 3 {
			r.noteTime("2006-01-02 15:04:05 -0700", strings.Join(words[:3], " "))
		}
	}

	return nil
}

func (r *records) noteTime(layout, text string) {
	if t, err := time.Parse(layout, text); err == nil && t.After(r.ended) {
		r.ended = t
	}
}

// collectionTime prefers the dump's own record to its newest timestamp, since files get added to dumps later.
func (r *records) collectionTime(newest time.Time) (at time.Time, estimated bool) {
	const largestZoneOffset = 15 * time.Hour
	const longestCollection = 6 * time.Hour

	switch {
	case !r.ended.IsZero():
		return r.ended, false
	case !r.began.IsZero() && (!newest.After(r.began) || newest.Sub(r.began) > longestCollection):
		return r.began, false
	case !r.localTime.IsZero() && newest.Sub(r.localTime).Abs() > largestZoneOffset:
		return r.localTime, true
	default:
		return newest, true
	}
}
