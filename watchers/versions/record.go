package versions

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"fathom/cluster"
)

// recordType is stored, so its values never change.
type recordType uint64

const (
	// In the log of states.
	putRecord    recordType = 1
	deleteRecord recordType = 2
	listedRecord recordType = 3 // a stream is known from here on
	lostRecord   recordType = 4 // a stream is unknown after since
	readyRecord  recordType = 5 // the full state with which a segment begins is complete
	unkeptRecord recordType = 6 // the routine objects of a resource are left out from here on

	// In the logs of changes.
	changeRecord recordType = 7
	gapRecord    recordType = 8
)

// The flags of a record, which are stored too.
const (
	createdFlag = 1 << iota
	deletedFlag
	routineFlag
	maskedFlag
	importedFlag
	restoreFlag
	hiddenSameFlag
	hiddenChangedFlag
)

// record is the unit of all logs. Each type uses some of the fields.
type record struct {
	kind      recordType
	flags     uint64
	at, since int64 // in Unix nanoseconds
	revision  int64
	uid       uint64 // a hash
	version   uint64 // a hash of the resourceVersion

	resource        string // see encodeResource
	namespace, name string
	why             string
	before, value   []byte
}

func (r record) has(flag uint64) bool { return r.flags&flag != 0 }

func flagIf(set bool, flag uint64) uint64 {
	if set {
		return flag
	}

	return 0
}

// appendTo writes seven varints and six strings with their lengths.
func (r record) appendTo(dst []byte) []byte {
	for _, number := range []uint64{uint64(r.kind), r.flags, uint64(r.at), uint64(r.since), uint64(r.revision), r.uid, r.version} {
		dst = protowire.AppendVarint(dst, number)
	}
	for _, text := range []string{r.resource, r.namespace, r.name, r.why} {
		dst = protowire.AppendString(dst, text)
	}

	return protowire.AppendBytes(protowire.AppendBytes(dst, r.before), r.value)
}

var errMalformed = errors.New("malformed record")

// decodeRecord returns the first record and its size. Its values are a part of src.
func decodeRecord(src []byte) (_ record, size int, _ error) {
	var numbers [7]uint64
	for i := range numbers {
		number, n := protowire.ConsumeVarint(src[size:])
		if n < 0 {
			return record{}, 0, errMalformed
		}

		numbers[i] = number
		size += n
	}

	var texts [6][]byte
	for i := range texts {
		text, n := protowire.ConsumeBytes(src[size:])
		if n < 0 {
			return record{}, 0, errMalformed
		}

		if len(text) > 0 {
			texts[i] = text
		}
		size += n
	}

	return record{
		kind: recordType(numbers[0]), flags: numbers[1],
		at: int64(numbers[2]), since: int64(numbers[3]), revision: int64(numbers[4]),
		uid: numbers[5], version: numbers[6],
		resource: string(texts[0]), namespace: string(texts[1]), name: string(texts[2]), why: string(texts[3]),
		before: texts[4], value: texts[5],
	}, size, nil
}

// eachRecord decodes a block from an offset on.
func eachRecord(block []byte, offset int32, do func(r record, offset int32)) error {
	for int(offset) < len(block) {
		r, size, err := decodeRecord(block[offset:])
		if err != nil {
			return err
		}

		do(r, offset)
		offset += int32(size)
	}

	return nil
}

func encodeResource(r cluster.Resource) string {
	fields := []string{r.Group, r.Version, r.Name, r.Singular, r.Kind, strconv.FormatBool(r.Namespaced), strings.Join(r.ShortNames, " ")}
	return strings.Join(fields, "/")
}

func decodeResource(text string) cluster.Resource {
	var fields [7]string
	copy(fields[:], strings.Split(text, "/"))

	return cluster.Resource{
		Group: fields[0], Version: fields[1], Name: fields[2], Singular: fields[3], Kind: fields[4],
		Namespaced: fields[5] == "true", ShortNames: strings.Fields(fields[6]),
	}
}

func toNanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}

	return t.UnixNano()
}

func fromNanos(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}

	return time.Unix(0, nanos)
}
