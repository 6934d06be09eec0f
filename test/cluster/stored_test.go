package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
)

// testStored reads what an API server that encrypts Secrets has stored.
func testStored(t *testing.T, s *sandbox) {
	e, ctx := readEtcd(t, s.Cluster), t.Context()
	reader, other := keys.NewReader(e), s.Etcd(t)

	t.Run("levels are those of a list of all keys", func(t *testing.T) {
		// Events come and go; the others are compared when nothing was written meanwhile.
		for try := 0; ; try++ {
			all, err := other.Get(ctx, "/registry/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
			if err != nil {
				t.Fatal(err)
			}
			var names []string
			for _, kv := range all.Kvs {
				names = append(names, string(kv.Key))
			}
			level, err := reader.Children(ctx, "/registry", "", keys.MaxPage)
			if err != nil {
				t.Fatal(err)
			}
			diff := diffLevels(level.Children, names)
			if diff == "" && len(level.Children) > 20 {
				break
			}
			if try == 20 {
				t.Fatalf("%d children: %s", len(level.Children), diff)
			}
		}
	})

	t.Run("a pod is the one the API server serves", func(t *testing.T) {
		pods, err := s.kube.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
		if err != nil || len(pods.Items) == 0 {
			t.Fatal(len(pods.Items), err)
		}
		same := 0
		for _, want := range pods.Items {
			kv, err := reader.Get(ctx, "/registry/pods/"+want.Namespace+"/"+want.Name)
			if err != nil {
				t.Fatal(err)
			}
			d := codec.Decode(kv.Key, kv.Value, codec.Options{Prefix: reader.Prefix(), ManagedFields: true})
			var got corev1.Pod
			if err := yaml.Unmarshal([]byte(d.Text), &got); err != nil || d.Format != codec.Protobuf || d.Kind != "Pod" {
				t.Fatalf("%s: %v, %+v", kv.Key, err, d)
			}
			if want.ResourceVersion != jsonNumber(kv.ModRevision) {
				continue // it has changed meanwhile
			}
			got.ResourceVersion = want.ResourceVersion // is not stored
			want.TypeMeta = got.TypeMeta               // is not in a list
			a, _ := json.Marshal(&want)
			b, _ := json.Marshal(&got)
			if !bytes.Equal(a, b) {
				t.Errorf("%s:\ngot  %s\nwant %s", kv.Key, b, a)
			}
			same++
		}
		if same < len(pods.Items)/2 {
			t.Errorf("only %d of %d pods could be compared", same, len(pods.Items))
		}
	})

	t.Run("encrypted Secrets", func(t *testing.T) {
		p, err := reader.Page(ctx, "/registry/secrets/", "", 10, false)
		if err != nil || len(p.KVs) == 0 {
			t.Fatal(len(p.KVs), err)
		}
		for _, kv := range p.KVs {
			if d := codec.Decode(kv.Key, kv.Value, codec.Options{}); d.Format != codec.Encrypted || !strings.Contains(d.Text, "provider: secretbox") || !strings.Contains(d.Text, "key name: ") {
				t.Errorf("%s: %+v", kv.Key, d)
			}
		}
	})

	t.Run("leases", func(t *testing.T) {
		p, err := reader.Page(ctx, "/registry/events/", "", 1, true)
		if err != nil || len(p.KVs) == 0 {
			t.Fatal(len(p.KVs), err)
		}
		kv, err := reader.Get(ctx, p.KVs[0].Key)
		if err != nil || kv.Lease == 0 || kv.TTL <= 0 || kv.TTL > kv.GrantedTTL {
			t.Errorf("%+v, %v", kv, err)
		}
	})

	t.Run("hostile keys and a live watch", func(t *testing.T) {
		hostile := "/hostile/\x1b[2J\u202e\xff\x00/end"
		g := group(t)
		w := keys.NewWatch(g, e, keys.WatchOptions{Key: "/hostile/", Prefix: true})
		seen(t, w, "the watch", live)
		if _, err := other.Put(ctx, hostile, "v"); err != nil {
			t.Fatal(err)
		}
		got := seen(t, w, "the change", func(s *keys.WatchSnapshot) bool { return len(s.Events) == 1 })
		if got.Events[0].Key != hostile || !got.Events[0].Created {
			t.Errorf("%+v", got.Events)
		}
		l, err := reader.Children(ctx, "/hostile/", "", 10)
		if err != nil || len(l.Children) != 1 || l.Children[0].Key != strings.TrimSuffix(hostile, "end") || l.Children[0].Count != 1 {
			t.Errorf("%+v, %v", l, err)
		}
		if kv, err := reader.Get(ctx, hostile); err != nil || string(kv.Value) != "v" {
			t.Errorf("%+v, %v", kv, err)
		}
		if _, err := other.Delete(ctx, hostile); err != nil {
			t.Fatal(err)
		}
		seen(t, w, "the deletion", func(s *keys.WatchSnapshot) bool { return len(s.Events) == 2 && s.Events[1].Deleted })
		if _, err = reader.Get(ctx, hostile); !errors.Is(err, keys.ErrNoKey) {
			t.Error(err)
		}
	})
}

func jsonNumber(n int64) string { b, _ := json.Marshal(n); return string(b) }

// diffLevels compares the level below /registry with all keys, but for the events, of which there are new ones all the time.
func diffLevels(got []keys.Child, keys []string) string {
	differ := map[string]int64{}
	for _, key := range keys {
		if name, _, deeper := strings.Cut(strings.TrimPrefix(key, "/registry/"), "/"); deeper {
			key = "/registry/" + name + "/"
		}
		differ[key]++
	}
	for _, c := range got {
		differ[c.Key] -= c.Count
	}
	maps.DeleteFunc(differ, func(key string, n int64) bool { return n == 0 || key == "/registry/events/" })
	return strings.Join(slices.Sorted(maps.Keys(differ)), ", ")
}
