package helm

import (
	"encoding/base64"
	"testing"
)

func TestSummaryDecodesOnlyWhatItShows(t *testing.T) {
	const (
		info     = `"info": {"description": "Install complete"}`
		metadata = `"metadata": {"name": "pg", "version": "1.2", "appVersion": "17"}`
	)
	whole := Summary{"pg-1.2", "17", "Install complete"}

	for record, want := range map[string]Summary{
		`{"name": "db", ` + info + `, "chart": {` + metadata + `, "templates": [never read`:                     whole,
		`{"config": {"info": 1}, "chart": {"values": {"metadata": 1}, ` + metadata + `, "a": 1}, ` + info + `}`: whole,
		`{"chart": null, ` + info + `}`: {Description: "Install complete"},
		`{"info": {"description": "bad hunter2hunter2"}, "chart": {` + metadata + `}, "config": {"password": "hunter2hunter2"}}`: {"pg-1.2", "17", "bad <masked, 14 bytes>"},
		`{"info": {"description": "bad hunter2hunter2"}, "chart": {` + metadata + `}, "config": {"passw`:                         {Chart: "pg-1.2", App: "17"},
		`{` + info: {},
		`["info"]`: {},
		``:         {},
	} {
		if got := Payload(base64.StdEncoding.EncodeToString([]byte(record))).Summarize(t.Context()); got != want {
			t.Errorf("%s: got %+v, want %+v", record, got, want)
		}
	}
}
