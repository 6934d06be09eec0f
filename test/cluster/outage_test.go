package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/testcluster"
)

// TestOutage starts fathom on a control-plane node whose API server is dead, and then takes etcd away, too.
func TestOutage(t *testing.T) {
	hasLimits(t)
	c := ownLong(t, "--seed", "none", "--nodes", "1", "--lean")
	ns := namespace(t, c)
	for _, name := range []string{"web-aaa", "web-bbb", "other"} {
		c.Kubectl(t, "-n", ns, "run", name, "--image", "web:1")
	}
	for _, name := range []string{"kwok", "scheduler", "controller-manager", "apiserver"} {
		c.Run(t, "kill", name)
	}
	etcd, key := c.Etcd(t), "/registry/pods/"+ns+"/"
	// clone stores a copy of a pod under another name of the same length.
	clone := func(name string) {
		eventually(t, "a write to etcd", func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			got, err := etcd.Get(ctx, key+"web-aaa")
			if err == nil {
				uid := regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-`).Find(got.Kvs[0].Value)
				value := bytes.Replace(bytes.ReplaceAll(got.Kvs[0].Value, []byte("web-aaa"), []byte(name)), uid, []byte(name+"0-0000-"), 1)
				_, err = etcd.Put(ctx, key+name, string(value))
			}
			return err
		})
	}
	onNode := testcluster.Without(c.Env(t), "KUBECONFIG", "ETCDCTL")
	args := "--host-root " + c.HostRoot() + " -c 'pods " + ns + " /web-'"

	began := time.Now()
	term := testcluster.Open(t, 120, 30, onNode, args)
	other := testcluster.Open(t, 120, 30, c.Env(t), "-c 'pods "+ns+"'") // nothing says that this etcd belongs to this API server
	masked := testcluster.Open(t, 120, 30, onNode, "--as somebody "+args)
	term.WaitFor("from etcd", "API down", "web-aaa", "web-bbb", "live")
	limit(t, "pods from etcd", time.Since(began), 6*time.Second)
	for _, x := range []*testcluster.Terminal{other, masked} {
		if s := x.WaitFor("but etcd is reachable"); strings.Contains(s, "web-aaa") {
			t.Errorf("it has turned to etcd by itself:\n%s", s)
		}
	}
	other.Keys("C-o")
	other.WaitFor("from etcd", "web-aaa")
	for _, x := range []*testcluster.Terminal{other, masked} {
		x.Keys("C-c")
		x.WaitFor("exit=0")
	}
	if _, _, code := testcluster.Print(t, c.Env(t), "pods", "-A", "--timeout", "1s"); code == 0 {
		t.Error("print does not notice the outage")
	}
	term.Keys("Down", "l")
	term.WaitFor("▸ web-bbb", "this requires the API server, which is down")

	clone("web-ccc")
	term.WaitFor("web-ccc")
	leader := c.Run(t, "leader")
	c.Run(t, "kill", leader)
	clone("web-ddd")
	now, err := etcd.Delete(t.Context(), key+"web-ccc")
	if err == nil {
		_, err = etcd.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
	}
	if err != nil {
		t.Fatal(err)
	}
	term.WaitFor("web-ddd")
	term.WaitGone("web-ccc")

	second := c.Run(t, "leader")
	c.Run(t, "kill", second)
	term.WaitFor("no quorum: showing local data from member", "web-ddd")
	c.Run(t, "restart", leader)
	c.Run(t, "restart", second)
	c.Run(t, "restart", "apiserver")
	s := term.WaitUntil("the objects of the API server", func(s string) bool {
		return strings.Contains(s, "API up") && !strings.Contains(s, "from etcd") && strings.Contains(s, "✓ live")
	})
	if !strings.Contains(s, "▸ web-bbb") || !strings.Contains(s, "3 of 4") {
		t.Errorf("the cursor or the filter is lost:\n%s", s)
	}
	term.Keys("C-c")
	term.WaitFor("exit=0")

	eventually(t, "pods in the cache of the API server", func() error {
		if out, err := c.KubectlCommand("get", "--raw", "/api/v1/pods?resourceVersion=0").Output(); err != nil || !bytes.Contains(out, []byte("web-ddd")) {
			return fmt.Errorf("not yet: %v", err)
		}
		return nil
	})
	for i := range 3 {
		c.Run(t, "kill", fmt.Sprint("etcd-", i+1))
	}
	eventually(t, "the API server notices", func() error {
		if c.KubectlCommand("get", "--raw", "/livez").Run() == nil {
			return errors.New("it is still live")
		}
		return nil
	})
	testcluster.Open(t, 120, 30, onNode, args).WaitFor("web-ddd", "stale", "showing cached data")
}
