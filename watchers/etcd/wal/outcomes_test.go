package wal

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// A create that is misjudged makes the revisions not add up, which drops the history between the transaction and the create.
func TestCreateAfterAnotherClientsTransaction(t *testing.T) {
	key := []byte("a")
	put := func(lease int64) []*pb.RequestOp {
		return []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Lease: lease}}}}
	}
	remove := []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}}
	condition := []*pb.Compare{{Key: []byte("b"), Target: pb.Compare_VALUE}}

	const granted, revoked, unseen = 1, 2, 3

	for name, tt := range map[string]struct {
		txn  *pb.TxnRequest
		want outcome
	}{
		"a put":                      {&pb.TxnRequest{Success: put(0)}, failed},
		"a put with a granted lease": {&pb.TxnRequest{Success: put(granted)}, failed},
		"a put with a revoked lease": {&pb.TxnRequest{Success: put(revoked)}, uncertain},
		"a put with an unseen lease": {&pb.TxnRequest{Success: put(unseen)}, uncertain},
		"a conditional put":          {&pb.TxnRequest{Compare: condition, Success: put(0)}, uncertain},
		"a conditional deletion":     {&pb.TxnRequest{Compare: condition, Success: remove}, uncertain},
	} {
		trace := &tracer{}
		trace.forget()
		trace.lease(granted).granted = true
		trace.lease(revoked).granted = true
		trace.lease(revoked).revoked = true

		trace.traceTxn(&entry{kind: otherRequest}, tt.txn)

		if got := trace.judgeCompare(trace.key(string(key)), 0); got != tt.want {
			t.Errorf("after %s: got outcome %d, want %d", name, got, tt.want)
		}
	}
}
