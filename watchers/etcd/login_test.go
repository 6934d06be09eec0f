package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// loggedIn watches the fake as user jane with a password.
func (f *fakeCluster) loggedIn(t *testing.T, password string) (*Watcher, *Keys) {
	t.Helper()
	var endpoints []string
	for _, m := range f.members {
		endpoints = append(endpoints, "http://"+m.addr)
	}
	env := map[string]string{"ETCDCTL_USER": "jane", "ETCDCTL_PASSWORD": password}
	c, err := cluster.Open(cluster.Options{Etcd: cluster.EtcdOptions{Endpoints: endpoints, Env: func(k string) string { return env[k] }}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	g := run.NewGroup(context.Background(), func(p run.Panic) { t.Errorf("panic in %s: %v\n%s", p.Name, p.Value, p.Stack) })
	t.Cleanup(g.Stop)
	return newWatcher(g, c.Etcd(), f.timing), NewKeys(c.Etcd())
}

// A wrong password counts as an answer, not as a lost quorum. It is only sent once, because checking it takes etcd a
// tenth of a second of processor time.
func TestRefusedPassword(t *testing.T) {
	f := newFake(t, 3)
	f.accounts = map[string]string{"jane": "right"}
	w, keys := f.loggedIn(t, "wrong")
	s := eventually(t, w, "the members are denied for a while", func(s *Snapshot) string {
		if s.State.Phase != feed.Denied || len(s.Members) != 3 || s.Gen < 50 {
			return fmt.Sprintf("%d members, state %+v", len(s.Members), s.State)
		}
		return ""
	})
	const says = "etcd does not take this user or password"
	if !strings.Contains(s.State.Why, says) {
		t.Errorf("the state says %q", s.State.Why)
	}
	for _, m := range s.Members {
		if m.Role != Denied || !strings.Contains(strings.Join(m.Errors, " "), says) {
			t.Errorf("member %s is %s: %q", m.ID(), m.Role, m.Errors)
		}
	}
	if s.Quorum.Has || found(s, FoundNoQuorum) != nil || found(s, FoundUnreachable) != nil {
		t.Errorf("quorum %+v, findings %+v", s.Quorum, s.Findings)
	}
	if _, _, err := keys.Count(t.Context(), ""); err == nil || !strings.Contains(err.Error(), says) || !errors.Is(err, rpctypes.ErrAuthFailed) {
		t.Errorf("keys: %v", err)
	}
	f.change(func() {
		if f.logins != 1 {
			t.Errorf("etcd had to check the password %d times", f.logins)
		}
	})
}

func TestAcceptedPassword(t *testing.T) {
	f := newFake(t, 3)
	f.accounts = map[string]string{"jane": "right"}
	w, keys := f.loggedIn(t, "right")
	eventually(t, w, "three members", allUp(3))
	if _, _, err := keys.Count(t.Context(), ""); err != nil {
		t.Error(err)
	}
	f.change(func() {
		if f.logins != 3 {
			t.Errorf("%d logins, want one for each member", f.logins)
		}
	})
}

// UserList and RoleList implement pb.AuthServer as etcd 3.4 does, which has no AuthStatus.
func (s *fakeServer) UserList(context.Context, *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	return &pb.AuthUserListResponse{Users: []string{"root", "jane"}}, nil
}

func (s *fakeServer) RoleList(context.Context, *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	return &pb.AuthRoleListResponse{Roles: []string{"root"}}, nil
}

func TestUsersOfEtcd34(t *testing.T) {
	f := newFake(t, 1)
	f.accounts = map[string]string{"jane": "right"}
	_, keys := f.loggedIn(t, "right")
	a, err := keys.Auth(t.Context())
	if err != nil || !slices.Equal(a.Users, []string{"jane", "root"}) || !slices.Equal(a.Roles, []string{"root"}) {
		t.Errorf("%+v, %v", a, err)
	}
	if g, err := keys.AuthGuess(t.Context()); err != nil || !g.On {
		t.Errorf("we are logged in, and authentication is %+v, %v", g, err)
	}
}
