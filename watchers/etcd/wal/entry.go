package wal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// keyID is a position in [Log.keys].
type keyID int32

// entryKind tells the API server's writes, which are nearly all of a log, from the requests that are decoded on demand.
type entryKind uint8

const (
	noRequest         entryKind = iota
	conditionalPut              // if mod_revision(key) == compared, put key
	conditionalDelete           // if mod_revision(key) == compared, delete key
	otherRequest
)

// entry is what the index keeps of a Raft entry.
type entry struct {
	at       location
	compared int64
	lease    int64
	clock    int64 // the latest reading so far, in Unix seconds; 0 before the first
	key      keyID
	kind     entryKind
}

// location is where a record is in the files.
type location struct {
	offset   int64
	size     uint32 // with its frame
	checksum uint32 // of all records before it
	file     uint16
	put      uint16 // for a value: its position in [putsOf]
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// readRequest decodes an entry again. The result is empty for a request of the v2 API, which changes no key.
func (l *Log) readRequest(at location) (*pb.InternalRaftRequest, error) {
	const frameSize, lengthMask = 8, 1<<56 - 1

	file := l.files[at.file]
	frame := make([]byte, at.size)
	if _, err := file.ReadAt(frame, at.offset); err != nil {
		return nil, fmt.Errorf("reading the WAL: %w", err)
	}

	record := &walpb.Record{}
	raft := &raftpb.Entry{}
	length := min(binary.LittleEndian.Uint64(frame)&lengthMask, uint64(len(frame)-frameSize))

	if proto.Unmarshal(frame[frameSize:][:length], record) != nil ||
		crc32.Update(at.checksum, castagnoli, record.GetData()) != record.GetCrc() ||
		proto.Unmarshal(record.GetData(), raft) != nil || raft.GetIndex() == 0 {
		return nil, fmt.Errorf("WAL file %s has changed since it was opened", filepath.Base(file.Name()))
	}

	request := &pb.InternalRaftRequest{}
	if proto.Unmarshal(raft.GetData(), request) != nil || request.GetHeader() == nil {
		return &pb.InternalRaftRequest{}, nil
	}

	return request, nil
}

// transaction has the puts of the entry that begins at an offset of a file.
type transaction struct {
	file   *os.File
	offset int64
	puts   []*pb.PutRequest
}

// readValue keeps the last transaction of several puts, because its values are mostly asked for in turn, and each needs all of it decoded.
func (l *Log) readValue(at location) ([]byte, error) {
	if last := l.lastBatch.Load(); last != nil && last.file == l.files[at.file] && last.offset == at.offset {
		return bytes.Clone(last.puts[at.put].GetValue()), nil
	}

	request, err := l.readRequest(at)
	if err != nil {
		return nil, err
	}

	puts := putsOf(asTxn(request))
	if len(puts) == 1 {
		return puts[0].GetValue(), nil
	}

	l.lastBatch.Store(&transaction{l.files[at.file], at.offset, puts})
	return bytes.Clone(puts[at.put].GetValue()), nil
}

// asTxn returns a request that writes keys as a transaction, and nil for any other.
func asTxn(request *pb.InternalRaftRequest) *pb.TxnRequest {
	switch {
	case request.GetPut() != nil:
		return &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: request.GetPut()}}}}
	case request.GetDeleteRange() != nil:
		deletion := &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: request.GetDeleteRange()}
		return &pb.TxnRequest{Success: []*pb.RequestOp{{Request: deletion}}}
	default:
		return request.GetTxn()
	}
}

// putsOf returns the puts in all branches of a transaction.
func putsOf(txn *pb.TxnRequest) []*pb.PutRequest {
	var puts []*pb.PutRequest

	for _, branch := range [][]*pb.RequestOp{txn.GetSuccess(), txn.GetFailure()} {
		for _, op := range branch {
			if put := op.GetRequestPut(); put != nil {
				puts = append(puts, put)
			}
			puts = append(puts, putsOf(op.GetRequestTxn())...)
		}
	}

	return puts
}

// The rest of this file reads fields in place. Unmarshalling every entry would take longer than all other indexing together.

// wireField is a field of a protobuf message.
type wireField struct {
	number protowire.Number
	varint uint64
	bytes  []byte
}

// eachField reports whether a message is well-formed, and accept has accepted all its fields.
func eachField(message []byte, accept func(wireField) bool) bool {
	for len(message) > 0 {
		number, wireType, n := protowire.ConsumeTag(message)
		if n < 0 {
			return false
		}
		message = message[n:]

		field := wireField{number: number}
		switch wireType {
		case protowire.VarintType:
			field.varint, n = protowire.ConsumeVarint(message)
		case protowire.BytesType:
			field.bytes, n = protowire.ConsumeBytes(message)
		default:
			return false
		}

		if n < 0 || !accept(field) {
			return false
		}
		message = message[n:]
	}

	return true
}

// raftEntry is a raftpb.Entry. It has no request if it changes the membership.
type raftEntry struct {
	term, index uint64
	request     []byte
}

func parseRaftEntry(data []byte) (e raftEntry, ok bool) {
	const typeField, termField, indexField, dataField = 1, 2, 3, 4
	normal := true

	ok = eachField(data, func(f wireField) bool {
		switch f.number {
		case typeField:
			normal = f.varint == uint64(raftpb.EntryNormal)
		case termField:
			e.term = f.varint
		case indexField:
			e.index = f.varint
		case dataField:
			e.request = f.bytes
		}
		return true
	})

	if !normal {
		e.request = nil
	}
	return e, ok && e.index > 0
}

// conditionalWrite is the transaction with which the API server creates, updates or deletes an object.
type conditionalWrite struct {
	kind       entryKind
	key, value []byte
	compared   int64
	lease      int64
}

// Fields of a RequestOp.
const rangeOp, putOp, deleteOp = 1, 2, 3

// parseConditionalWrite returns false for an InternalRaftRequest with any other shape.
func parseConditionalWrite(request []byte) (w conditionalWrite, ok bool) {
	const txnField, compareField, successField, failureField = 6, 1, 2, 3
	var txn, compare, success []byte

	ok = eachField(request, func(f wireField) bool {
		if f.number == txnField {
			txn = f.bytes
		}
		return true
	})

	ok = ok && eachField(txn, func(f wireField) bool {
		switch {
		case f.number == compareField && compare == nil:
			compare = f.bytes
		case f.number == successField && success == nil:
			success = f.bytes
		default:
			return f.number == failureField && eachField(f.bytes, func(op wireField) bool { return op.number == rangeOp })
		}
		return true
	})

	ok = ok && w.parseCompare(compare) && eachField(success, w.parseOp)
	return w, ok && w.kind != noRequest
}

func (w *conditionalWrite) parseCompare(compare []byte) bool {
	const resultField, targetField, keyField, modRevisionField = 1, 2, 3, 6
	target := pb.Compare_VERSION

	ok := eachField(compare, func(f wireField) bool {
		switch f.number {
		case targetField:
			target = pb.Compare_CompareTarget(f.varint)
		case keyField:
			w.key = f.bytes
		case modRevisionField:
			w.compared = int64(f.varint)
		default:
			return f.number == resultField && f.varint == uint64(pb.Compare_EQUAL)
		}
		return true
	})

	return ok && target == pb.Compare_MOD
}

func (w *conditionalWrite) parseOp(op wireField) bool {
	const keyField, valueField, leaseField = 1, 2, 3
	var key []byte

	ok := eachField(op.bytes, func(f wireField) bool {
		switch {
		case f.number == keyField:
			key = f.bytes
		case f.number == valueField && op.number == putOp:
			w.value = f.bytes
		case f.number == leaseField && op.number == putOp:
			w.lease = int64(f.varint)
		default:
			return false
		}
		return true
	})

	switch op.number {
	case putOp:
		w.kind = conditionalPut
	case deleteOp:
		w.kind = conditionalDelete
	}

	return ok && bytes.Equal(key, w.key)
}
