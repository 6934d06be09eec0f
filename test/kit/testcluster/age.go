package testcluster

import (
	"bytes"
	"encoding/json"
	"regexp"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/client-go/kubernetes/scheme"
)

var timestamp = regexp.MustCompile(`20\d\d-\d\d-\d\dT`)

// Age moves all times in the objects ten days back, which only etcd allows. Rules that wait before they report something have then
// all decided, and none does so between two readings. It leaves out an object that a controller writes meanwhile.
func (c *Cluster) Age(t testing.TB) {
	etcd := c.Etcd(t)
	all, err := etcd.Get(t.Context(), "/registry/", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	for _, kv := range all.Kvs {
		if bytes.HasPrefix(kv.Key, []byte("/registry/leases/kube-system/apiserver-")) {
			continue // a running API server's Lease is never old, and a saved state judges the other Leases by it
		}

		data := kv.Value
		if o, _, err := scheme.Codecs.UniversalDeserializer().Decode(data, nil, nil); err == nil {
			data, err = json.Marshal(o) // the API server reads both
			if err != nil {
				t.Fatal(err)
			}
		} else if !json.Valid(data) {
			continue // its own bookkeeping
		}
		data = timestamp.ReplaceAllFunc(data, func(day []byte) []byte {
			const layout = time.DateOnly + "T"
			at, err := time.Parse(layout, string(day))
			if err != nil {
				t.Fatal(err)
			}
			return at.AddDate(0, 0, -10).AppendFormat(nil, layout)
		})
		unchanged := clientv3.Compare(clientv3.ModRevision(string(kv.Key)), "=", kv.ModRevision)
		_, err := etcd.Txn(t.Context()).If(unchanged).Then(clientv3.OpPut(string(kv.Key), string(data), clientv3.WithIgnoreLease())).Commit()
		if err != nil {
			t.Fatal(err)
		}
	}
}
