package dump

import (
	"bytes"
	"io"

	"github.com/tidwall/gjson"

	"fathom/internal/figure"
)

// objectSearch reads a file until it has gone on for too long without an object. It repeats that error.
type objectSearch struct {
	text   io.Reader
	limits *limits

	bytes int64 // read since the last object
	lines int   // skipped since then, outside of documents
	err   error
}

func (o *objectSearch) Read(p []byte) (int, error) {
	if o.bytes >= o.limits.foreignBytes {
		o.giveUp(figure.Bytes(o.limits.foreignBytes))
	}
	if o.err != nil {
		return 0, o.err
	}

	n, err := o.text.Read(p)
	o.bytes += int64(n)

	return n, err
}

func (o *objectSearch) noteSkippedLine() {
	if o.lines++; o.lines == o.limits.foreignLines {
		o.giveUp(figure.Plural(o.lines, "line"))
	}
}

func (o *objectSearch) giveUp(after string) {
	if o.err == nil {
		o.err = syntaxError("stopped after " + after + " without an object; export objects with kubectl get -o yaml or -o json")
	}
}

// noteItem starts the search anew if an item looks like an object. The workers know that better, but only later.
func (o *objectSearch) noteItem(text []byte, isYAML bool) {
	var isObject bool
	if isYAML {
		isObject = bytes.Contains(text, []byte("creationTimestamp"))
	} else {
		isObject = gjson.GetBytes(text, "metadata.name").Exists()
	}

	if isObject {
		o.bytes = 0
		o.lines = 0
	}
}
