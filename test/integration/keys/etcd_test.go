// Package keys checks the key browser and its changes against real etcd members.
package keys

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"fathom/test/kit/testcluster"
)

// etcd is a running cluster, with a client that is not fathom's.
type etcd struct {
	*testing.T
	*clientv3.Client
	urls []string
	// isKine means that keys can only be deleted as the API server does it.
	isKine bool
	// restart stops a member, and returns what starts it again. It is nil if there is only one.
	restart func(member int) (start func())
}

func freeURL(t *testing.T) []url.URL {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	return []url.URL{{Scheme: "http", Host: listener.Addr().String()}}
}

func connect(t *testing.T, urls ...string) *etcd {
	client, err := clientv3.New(clientv3.Config{Endpoints: urls, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })

	e := &etcd{T: t, Client: client, urls: urls}
	e.retry("a read", func(ctx context.Context) error { _, err := e.Get(ctx, "/"); return err })
	return e
}

func startEtcd(t *testing.T, size int, settings ...func(*embed.Config)) *etcd {
	configs, members := make([]*embed.Config, size), make([]*embed.Etcd, size)
	var peers, urls []string

	for i := range configs {
		c, dir := embed.NewConfig(), t.TempDir()
		c.Name, c.Dir, c.LogOutputs = fmt.Sprint("m", i), filepath.Join(dir, "data"), []string{filepath.Join(dir, "log")}
		c.UnsafeNoFsync, c.EnableGRPCGateway = true, false
		c.ListenClientUrls, c.ListenPeerUrls = freeURL(t), freeURL(t)
		c.AdvertiseClientUrls, c.AdvertisePeerUrls = c.ListenClientUrls, c.ListenPeerUrls

		for _, set := range settings {
			set(c)
		}

		configs[i] = c
		peers = append(peers, c.Name+"="+c.ListenPeerUrls[0].String())
		urls = append(urls, c.ListenClientUrls[0].String())
	}

	start := func(i int) {
		var err error
		configs[i].InitialCluster = strings.Join(peers, ",")
		if members[i], err = embed.StartEtcd(configs[i]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range members {
		start(i)
		t.Cleanup(func() { members[i].Close() })
	}

	e := connect(t, urls...)
	if size > 1 {
		e.restart = func(i int) func() {
			members[i].Server.HardStop() // Close alone waits for the clients' streams
			members[i].Close()
			return func() { start(i) }
		}
	}
	return e
}

// retry outlasts an election.
func (e *etcd) retry(what string, request func(context.Context) error) {
	e.Helper()

	testcluster.Eventually(e.T, time.Minute, what, func() error {
		ctx, cancel := context.WithTimeout(e.Context(), 2*time.Second)
		defer cancel()
		return request(ctx)
	})
}

func (e *etcd) put(key, value string, options ...clientv3.OpOption) {
	e.Helper()
	e.retry("a put", func(ctx context.Context) error { _, err := e.Put(ctx, key, value, options...); return err })
}

func (e *etcd) remove(key string, options ...clientv3.OpOption) {
	e.Helper()
	e.retry("a deletion", func(ctx context.Context) error {
		if !e.isKine {
			_, err := e.Delete(ctx, key, options...)
			return err
		}

		for _, kv := range e.get("/").Kvs {
			name := string(kv.Key)
			isUnder := len(options) > 0 && strings.HasPrefix(name, key)
			if name != key && !isUnder {
				continue
			}
			if _, err := e.Txn(ctx).Then(clientv3.OpGet(name), clientv3.OpDelete(name)).Commit(); err != nil {
				return err
			}
		}
		return nil
	})
}

func (e *etcd) grant(seconds int64) (id clientv3.LeaseID) {
	e.Helper()
	e.retry("a lease", func(ctx context.Context) error {
		lease, err := e.Grant(ctx, seconds)
		if err == nil {
			id = lease.ID
		}
		return err
	})

	return id
}

func (e *etcd) grantWithID(id int64) {
	e.Helper()
	e.retry("a lease", func(ctx context.Context) error {
		_, err := pb.NewLeaseClient(e.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: 3600})
		return err
	})
}

func (e *etcd) get(prefix string) (all *clientv3.GetResponse) {
	e.Helper()
	e.retry("a read", func(ctx context.Context) (err error) {
		all, err = e.Get(ctx, prefix, clientv3.WithPrefix())
		return err
	})

	return all
}

// contents returns the value of each key, with its lease if it has one.
func (e *etcd) contents() map[string]string {
	all := map[string]string{}
	for _, kv := range e.get("/").Kvs {
		all[string(kv.Key)] = string(kv.Value)
		if kv.Lease != 0 {
			all[string(kv.Key)] += fmt.Sprintf(" (lease %x)", kv.Lease)
		}
	}

	return all
}
