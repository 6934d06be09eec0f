package mask

import (
	"strings"

	"github.com/tidwall/gjson"
)

// learnRelease remembers the passwords among the values of a Helm release, if a Secret's value is one. A chart may put
// them into arguments or files, where nothing else tells what they are.
func (e *Exporter) learnRelease(value, source string) {
	const gzipInBase64 = "H4sI"
	if !strings.HasPrefix(value, gzipInBase64) {
		return
	}

	room := maxUnpacked
	release, _ := unpack(value, &room)
	values, ok := gjson.Get(release, "config").Value().(map[string]any)
	if !ok {
		return
	}

	found := NewExporter(false)
	found.Object(values)

	for password, passwordSource := range found.pending {
		if passwordSource != "" { // the others may be names
			e.learnCredential(password, source)
		}
	}
}
