package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"fathom/cluster"
	clients "fathom/cluster/typed"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestReadOnlyReads makes all kinds of reads that read-only mode allows, through the guard and the proxies.
func TestReadOnlyReads(t *testing.T) {
	c, pod := sample(t), types.NamespacedName{Namespace: "data", Name: "redis-0"}
	rec := testcluster.NewRecorder(t, c)
	cl := scenario.OpenRecorded(t, rec, true)
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
	defer cancel()
	m := cl.Etcd().Members()[0]
	pods := clients.CoreV1(cl.Kube().REST()).Pods(pod.Namespace)
	for path, read := range map[string]func() error{
		"/etcdserverpb.Maintenance/HashKV": func() error {
			_, err := m.Maintenance().HashKV(ctx, &pb.HashKVRequest{})
			return err
		},
		"/etcdserverpb.Maintenance/Status": func() error { _, err := m.Status(ctx); return err },
		"/etcdserverpb.Cluster/MemberList": func() error {
			list, err := cl.Etcd().MemberList(ctx)
			if err != nil {
				return err
			}
			for _, member := range list.Members {
				if _, ok := cl.Etcd().Member(member.ClientURLs[0]); !ok {
					return fmt.Errorf("the member list bypasses the recorder: %v", member.ClientURLs)
				}
			}
			return nil
		},
		"/etcdserverpb.KV/Range":              func() error { _, err := m.Client().Get(ctx, "/registry/namespaces/default"); return err },
		"/etcdserverpb.Lease/LeaseLeases":     func() error { _, err := m.Client().Leases(ctx); return err },
		"/etcdserverpb.Lease/LeaseTimeToLive": func() error { _, err := m.Client().TimeToLive(ctx, 1); return err },
		"/etcdserverpb.Watch/Watch": func() error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			r := <-m.Client().Watch(ctx, "/registry/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
			if !r.Created {
				return fmt.Errorf("the watch was not created: %+v, %w", r, r.Err())
			}
			return nil
		},
		"/api/v1/namespaces/" + pod.Namespace + "/pods/" + pod.Name + "/log": func() error {
			_, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{}).DoRaw(ctx)
			return err
		},
		"/api/v1/namespaces/" + pod.Namespace + "/pods": func() error {
			w, err := pods.Watch(ctx, metav1.ListOptions{})
			if err != nil {
				return err
			}
			defer w.Stop()
			if _, ok := <-w.ResultChan(); !ok {
				return errors.New("the watch ended")
			}
			return nil
		},
		"/apis/authorization.k8s.io/v1/selfsubjectaccessreviews": func() error {
			_, err := cl.Kube().Can(ctx, cluster.Access{Verb: "delete", Resource: "pods"})
			return err
		},
	} {
		mark := rec.Count()
		if err := read(); err != nil {
			t.Errorf("%s: %v", path, err)
		}
		seen := 0
		for _, r := range rec.Since(mark) {
			if r.Path == path {
				seen++
			}
		}
		if seen == 0 {
			t.Errorf("%s: the recorder saw %v", path, rec.Since(mark))
		}
		scenario.RefuseOthers(t, path, rec.Since(mark))
	}
}
