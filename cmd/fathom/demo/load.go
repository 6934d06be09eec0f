package demo

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/internal/run"
	"fathom/watchers/dump"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/versions"
)

const putsPerTxn = 100 // etcd allows 128

var storage = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)

// storedValues returns a dump's objects as an API server stores them, by key.
func storedValues(d *dump.Dump) (map[string][]byte, error) {
	values := map[string][]byte{}

	for _, r := range d.Resources {
		for _, o := range r.Objects {
			id := codec.ObjectID{Group: r.Group, Resource: r.Name, Namespace: o.Namespace, Name: o.Name}
			key, _ := codec.KeyOf(discover.DefaultPrefix, id)

			served, err := d.Read(nil, o)
			if err == nil {
				values[key], err = storedValue(served)
			}
			if err != nil {
				return nil, fmt.Errorf("encoding %s: %w", key, err)
			}
		}
	}

	return values, nil
}

// storedValue encodes a built-in kind as protobuf, and any other as JSON.
func storedValue(served []byte) ([]byte, error) {
	var object unstructured.Unstructured
	if err := object.UnmarshalJSON(served); err != nil {
		return nil, err
	}
	object.SetResourceVersion("")

	typed, err := scheme.Scheme.New(object.GroupVersionKind())
	if err != nil {
		return object.MarshalJSON()
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, typed); err != nil {
		return nil, err
	}

	return runtime.Encode(storage, typed)
}

// keysByCreation returns the oldest object's key first, because the timeline orders by revision.
func keysByCreation(values map[string][]byte) []string {
	created := map[string]int64{}
	for key, value := range values {
		object, _ := versions.Describe(cluster.Resource{}, value) // then it comes first
		created[key] = object.Created.Unix()
	}

	return slices.SortedFunc(maps.Keys(values), func(a, b string) int { return cmp.Or(cmp.Compare(created[a], created[b]), cmp.Compare(a, b)) })
}

// load writes the values, and returns once every member has them, since fathom reads from any.
func load(ctx context.Context, members []*cluster.Member, values map[string][]byte) error {
	client := members[0].Client()
	var revision int64

	for keys := range slices.Chunk(keysByCreation(values), putsPerTxn) {
		var puts []clientv3.Op
		for _, key := range keys {
			puts = append(puts, clientv3.OpPut(key, string(values[key])))
		}

		written, err := client.Txn(ctx).Then(puts...).Commit()
		if err != nil { // a busy machine can cause an election
			written, err = client.Txn(ctx).Then(puts...).Commit()
		}
		if err != nil {
			return err
		}
		revision = written.Header.Revision
	}

	return awaitMembers(ctx, members, revision)
}

func awaitMembers(ctx context.Context, members []*cluster.Member, revision int64) error {
	for _, member := range members {
		if err := awaitRevision(ctx, member, revision); err != nil {
			return err
		}
	}
	return nil
}

func awaitRevision(ctx context.Context, member *cluster.Member, revision int64) error {
	for {
		status, err := member.Client().Status(ctx, member.Endpoint)
		if err != nil || status.Header.Revision >= revision {
			return err
		}

		run.Sleep(ctx, 10*time.Millisecond, nil)
	}
}
