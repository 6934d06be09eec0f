package host

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/watchers"
)

// Store is what etcd says.
type Store struct {
	Members []Member // as the member with the newest data lists them; empty if none answers
	// LargestDatabase is the size that a joining member may receive, in bytes.
	LargestDatabase int64 `json:",omitempty"`
	// Read is whether this node's member, or without one any, has said what follows.
	Read    bool
	Created time.Time // of the namespace kube-system; zero if there is none
	Empty   bool      // it has no workloads, and nothing that kubeadm writes
	// Webhook is the one that the API server cannot call, and Configuration the object that has it: "validatingwebhookconfiguration policy".
	Webhook, Configuration string
}

// Member is a member of etcd.
type Member struct {
	ID                   uint64
	Name                 string
	PeerURLs, ClientURLs []string
	IsLearner            bool

	Answers  bool     `json:",omitempty"`
	Leader   uint64   `json:",omitempty"` // 0 if it knows none
	Applied  uint64   `json:",omitempty"`
	Revision int64    `json:",omitempty"`
	Errors   []string `json:",omitempty"` // that it reports, alarms among them
}

// Label returns how a member is shown and confirmed: by its name or, without one, by its peer URL.
func (m Member) Label() string {
	switch {
	case m.Name != "":
		return m.Name
	case len(m.PeerURLs) > 0:
		return m.PeerURLs[0]
	default:
		return fmt.Sprintf("member %x", m.ID)
	}
}

// SharesPeerURL reports whether two descriptions are of one member. etcd keeps peer URLs unique, but not names.
func (m Member) SharesPeerURL(other Member) bool { return shares(m.PeerURLs, other.PeerURLs) }

// IsLocal reports whether a member is the one of this node. The name only counts if no member has this node's peer URL,
// as after a restore without --initial-advertise-peer-urls.
func (e *Evidence) IsLocal(m Member) bool {
	manifest := e.settingsOf(Etcd)
	if manifest == nil {
		return false
	}

	own := Member{PeerURLs: manifest.URLs("initial-advertise-peer-urls")}
	if own.SharesPeerURL(m) {
		return true
	}

	return m.Name != "" && m.Name == manifest.Flags["name"] && !slices.ContainsFunc(e.Store.Members, own.SharesPeerURL)
}

// Local returns the member of this node, or nil if no member has listed it.
func (e *Evidence) Local() *Member {
	if i := slices.IndexFunc(e.Store.Members, e.IsLocal); i >= 0 {
		return &e.Store.Members[i]
	}
	return nil
}

// Quorum reports whether a member knows a leader.
func (s Store) Quorum() bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool { return m.Leader != 0 })
}

// HasAlarm reports whether a member reports an alarm.
func (s Store) HasAlarm(alarm pb.AlarmType) bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool { return strings.Contains(strings.Join(m.Errors, " "), alarm.String()) })
}

// Corrupt reports whether a member reports the CORRUPT alarm.
func (s Store) Corrupt() bool { return s.HasAlarm(pb.AlarmType_CORRUPT) }

func shares(a, b []string) bool {
	return slices.ContainsFunc(a, func(x string) bool { return slices.ContainsFunc(b, func(y string) bool { return discover.Same(x, y) }) })
}

type said = cluster.Answer[*pb.StatusResponse]

// etcd asks all members. None of the requests goes through Raft.
func (l *looking) etcd(ctx context.Context) {
	e := l.cluster.Etcd()
	if !l.HasEtcd() {
		return
	}
	asked := e.Members()
	answers := statuses(ctx, asked)
	if len(answers) == 0 {
		return
	}
	voter := max(0, slices.IndexFunc(answers, func(a said) bool { return !a.Said.IsLearner })) // a learner refuses MemberList
	list, err := answers[voter].From.Client().MemberList(ctx, clientv3.WithSerializable())
	if err != nil {
		return
	}
	for _, m := range list.Members {
		if len(list.Members) > 1 {
			_, _ = e.AddEndpoints(m.ClientURLs...) // a member with a URL that cannot be used does not answer
		}
	}
	answers = append(answers, statuses(ctx, slices.DeleteFunc(slices.Clone(e.Members()), func(m *cluster.Member) bool { return slices.Contains(asked, m) }))...)
	from := answers[0].From
	for _, listed := range list.Members {
		m := Member{ID: listed.ID, Name: listed.Name, PeerURLs: listed.PeerURLs, ClientURLs: listed.ClientURLs, IsLearner: listed.IsLearner}
		if i := slices.IndexFunc(answers, func(a said) bool { return a.Said.Header.GetMemberId() == m.ID }); i >= 0 {
			s := answers[i].Said
			m.Answers, m.Leader, m.Applied, m.Revision, m.Errors = true, s.Leader, s.RaftAppliedIndex, s.Header.GetRevision(), s.Errors
			l.Store.LargestDatabase = max(l.Store.LargestDatabase, s.DbSize)
			if l.IsLocal(m) {
				from = answers[i].From
			}
		}
		l.Store.Members = append(l.Store.Members, m)
	}
	slices.SortFunc(l.Store.Members, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	l.contents(ctx, from)
}

// statuses returns the answers of the members that give one soon, that with the newest data first.
func statuses(ctx context.Context, members []*cluster.Member) (answers []said) {
	ctx, cancel := context.WithTimeout(ctx, patience*2/5)
	defer cancel()
	for a := range cluster.Statuses(ctx, members) {
		if a.Err == nil && a.Said.Header.GetMemberId() != 0 { // kine has no members
			answers = append(answers, a)
		}
	}
	slices.SortFunc(answers, func(a, b said) int { return cmp.Compare(b.Said.Header.GetRevision(), a.Said.Header.GetRevision()) })
	return answers
}

func (l *looking) get(ctx context.Context, from *cluster.Member, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return from.Client().Get(ctx, l.cluster.Etcd().Prefix()+key, append(opts, clientv3.WithSerializable())...)
}

// contents finds out how old the cluster in etcd is, and whether anything runs in it.
func (l *looking) contents(ctx context.Context, from *cluster.Member) {
	r, err := l.get(ctx, from, "/namespaces/kube-system")
	if err != nil {
		return
	}
	if len(r.Kvs) > 0 {
		ns, err := watchers.Unstructured(r.Kvs[0].Value)
		if err != nil { // it is encrypted
			return
		}
		l.Store.Created = ns.GetCreationTimestamp().Time
	}
	for _, key := range []string{"/configmaps/kube-system/kubeadm-config", "/deployments/", "/daemonsets/"} {
		if r, err := l.get(ctx, from, key, clientv3.WithPrefix(), clientv3.WithCountOnly()); err != nil || r.Count > 0 {
			l.Store.Read = err == nil
			return
		}
	}
	l.Store.Read, l.Store.Empty = true, true
}
