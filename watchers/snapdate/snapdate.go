// Package snapdate dates an etcd snapshot by its data. etcd stores no times, and a copy gives a file a new one, so the
// date comes from the Kubernetes objects that were written last. Whatever shows or compares a snapshot's age uses it.
package snapdate

import (
	"context"
	"errors"
	"io"
	"time"

	"fathom/backup/snapfile"
	"fathom/watchers"
	"fathom/watchers/encoded"
)

// ClockSlack is how far two clocks may differ before one of them counts as wrong.
const ClockSlack = time.Hour

// Date is what is known about the time of a snapshot's data.
type Date struct {
	Data time.Time // of the newest object; zero if the contents give no time, or were not read
	File time.Time // the file's modification time, which is only an upper bound
}

// At returns the time of the data, or its upper bound unless [Date.IsFromData].
func (d Date) At() time.Time {
	if d.Data.IsZero() || d.File.Before(d.Data) {
		return d.File
	}

	return d.Data
}

// IsFromData reports whether the contents give a time that the file's does not contradict.
func (d Date) IsFromData() bool {
	return !d.Data.IsZero() && !d.Data.After(d.File.Add(ClockSlack))
}

// Source says whose time [Date.At] is: "data" or "file". The words are stable.
func (d Date) Source() string {
	if d.IsFromData() {
		return "data"
	}

	return "file"
}

// Format returns the time in a layout, and says whose it is.
func (d Date) Format(layout string) string {
	at := d.At().Local().Format(layout)
	if d.IsFromData() {
		return at + " (last write in the data)"
	}

	return at + " (file time; the data may be older)"
}

// Compare orders dates from the oldest to the newest.
func (d Date) Compare(other Date) int {
	if order := d.At().Compare(other.At()); order != 0 {
		return order
	}

	return d.Data.Compare(other.Data) // the files may all have one wrong time
}

// Decrypt returns a key's value in clear text, or nil if it cannot.
type Decrypt func(key, value []byte) []byte

const (
	// A cluster renews its Leases every few seconds, so they are among its newest values.
	newestValues = 200

	// Deletions have no time, and deleting a namespace writes thousands in a row.
	newestRecords = 50_000

	// A record's key is its revision, followed by "t" for a deletion. Its value is an mvccpb.KeyValue
	// (etcd server/storage/mvcc/revision.go).
	revisionSize = 17
	keyField     = 1
	valueField   = 5
)

var errEnough = errors.New("read stopped early")

// Of dates a database whose file was last modified at fileTime. It reads only the newest records, however large the
// database is, and verifies nothing. decrypt may be nil.
func Of(ctx context.Context, database io.ReaderAt, fileTime time.Time, decrypt Decrypt) Date {
	date := Date{File: fileTime}

	header, err := snapfile.ReadHeader(database)
	if err != nil {
		return date
	}

	var newest time.Time
	var records, values int

	err = snapfile.Bucket(ctx, database, header, "key", func(record snapfile.Record) error {
		records++
		if records > newestRecords || values == newestValues {
			return errEnough
		}
		if len(record.Key) > revisionSize {
			return nil
		}

		values++
		value := encoded.BytesField(record.Value, valueField)
		if decrypt != nil {
			value = decrypt(encoded.BytesField(record.Value, keyField), value)
		}

		if at := writtenAt(value); at.After(newest) {
			newest = at
		}
		return nil
	})
	if err == nil || errors.Is(err, errEnough) {
		date.Data = newest
	}

	return date
}

// OfPath is [Of] for a file that is not open. It unpacks nothing, so an archive has only the file's time.
func OfPath(ctx context.Context, path string, fileTime time.Time, decrypt Decrypt) Date {
	database, err := snapfile.Open(path)
	if err != nil {
		return Date{File: fileTime}
	}
	defer database.Close()

	return Of(ctx, database, fileTime, decrypt)
}

// renewalSlack is how far a Lease's renewTime may be ahead of the API server's own record of that write.
const renewalSlack = 15 * time.Second

// writtenAt returns when a stored object was last written, or zero.
func writtenAt(value []byte) time.Time {
	object, err := watchers.Unstructured(value)
	if err != nil {
		return time.Time{}
	}

	at := object.GetCreationTimestamp().Time
	isStamped := false
	for _, entry := range object.GetManagedFields() {
		if entry.Time == nil {
			continue
		}

		isStamped = true
		if entry.Time.After(at) {
			at = entry.Time.Time
		}
	}

	// renewTime is more precise, but any node's clock may have set it.
	renewed, _ := time.Parse(time.RFC3339, watchers.TextAt(object.Object, "spec", "renewTime"))
	isAhead := isStamped && renewed.After(at.Add(renewalSlack))
	if renewed.After(at) && !isAhead {
		return renewed
	}

	return at
}
