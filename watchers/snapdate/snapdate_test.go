package snapdate

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fathom/test/kit/testsnapshot"
)

type writes = []testsnapshot.Write

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func lease(stamped, renewed time.Time) testsnapshot.Write {
	const object = `{"apiVersion":"coordination.k8s.io/v1","kind":"Lease",` +
		`"metadata":{"name":"a","managedFields":[{"manager":"kubelet","time":%q}]},"spec":{"renewTime":%q}}`

	return testsnapshot.Write{
		Key:   "/registry/leases/kube-node-lease/a",
		Value: fmt.Sprintf(object, stamped.Format(time.RFC3339), renewed.Format(time.RFC3339Nano)),
	}
}

func TestDates(t *testing.T) {
	copied := noon.AddDate(0, 0, 40)
	renewed := noon.Add(time.Second / 2)
	object := testsnapshot.ConfigMap("a", noon)
	deletions := slices.Repeat(writes{{Key: "/registry/pods/shop/a"}}, 2*newestValues)

	for name, c := range map[string]struct {
		writes   writes
		file, at time.Time
		source   string
	}{
		"a copy":                   {writes{object}, copied, noon, "data"},
		"an old object came last":  {writes{object, testsnapshot.ConfigMap("b", noon.Add(-time.Hour))}, copied, noon, "data"},
		"a Lease":                  {writes{lease(noon, renewed)}, copied, renewed, "data"},
		"a node's clock is ahead":  {writes{lease(noon, copied)}, copied, noon, "data"},
		"many deletions came last": {append(writes{object}, deletions...), copied, noon, "data"},
		"no objects":               {writes{{Key: "/service/leader", Value: "a"}}, copied, copied, "file"},
		"clocks differ slightly":   {writes{object}, noon.Add(-time.Minute), noon.Add(-time.Minute), "data"},
		"data from after the file": {writes{object}, noon.AddDate(0, 0, -1), noon.AddDate(0, 0, -1), "file"},
	} {
		path := testsnapshot.Snapshot{Writes: c.writes}.Save(t, filepath.Join(t.TempDir(), "s.db"))

		if date := OfPath(t.Context(), path, c.file, nil); !date.At().Equal(c.at) || date.Source() != c.source {
			t.Errorf("%s: %v by the %s, want %v by the %s", name, date.At(), date.Source(), c.at, c.source)
		}
	}
}

func TestEncryptedObjectsNeedTheirKey(t *testing.T) {
	const sealed = "k8s:enc:"

	object := testsnapshot.ConfigMap("a", noon)
	object.Value = sealed + object.Value
	path := testsnapshot.Snapshot{Writes: writes{object}}.Save(t, filepath.Join(t.TempDir(), "s.db"))

	if date := OfPath(t.Context(), path, time.Now(), nil); date.IsFromData() {
		t.Errorf("without a key: %+v", date)
	}

	decrypt := func(_, value []byte) []byte { return bytes.TrimPrefix(value, []byte(sealed)) }
	if date := OfPath(t.Context(), path, time.Now(), decrypt); !date.At().Equal(noon) {
		t.Errorf("with the key: %+v", date)
	}
}

type countingReader struct {
	io.ReaderAt
	bytes int
}

func (r *countingReader) ReadAt(p []byte, at int64) (int, error) {
	r.bytes += len(p)
	return r.ReaderAt.ReadAt(p, at)
}

func TestDatingReadsOnlyTheNewestPages(t *testing.T) {
	many := slices.Repeat(writes{testsnapshot.ConfigMap("a", noon)}, 50*newestValues)
	data, err := os.ReadFile(testsnapshot.Snapshot{Writes: many}.Save(t, filepath.Join(t.TempDir(), "s.db")))
	if err != nil {
		t.Fatal(err)
	}

	database := &countingReader{ReaderAt: bytes.NewReader(data)}
	if date := Of(t.Context(), database, time.Now(), nil); !date.At().Equal(noon) || database.bytes > len(data)/20 {
		t.Errorf("%+v after reading %d of %d bytes", date, database.bytes, len(data))
	}
}
