package recovery

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"sigs.k8s.io/yaml"

	"fathom/analysis/outage"
	"fathom/backup/snapfile"
	"fathom/internal/finding"
	"fathom/watchers/host"
	"fathom/watchers/snapdate"
)

// decisionCase is an entry of testdata/decisions.yaml, which explains the notation.
type decisionCase struct {
	Cause          string
	Listed, WAL    []string
	Flags          map[string]string
	Sources        []sourceCase
	OtherMembers   string
	PreferSnapshot bool
	Overwrite      bool
	QuorumUnknown  string
	Strangers      []string
	Seen           int64

	Want    decision
	Refusal string
}

type sourceCase struct {
	Path, Is       string
	Age, Revision  int64
	Members, Nodes []string
	Storage        string
}

type decision struct {
	Way                         Way
	Rejoin, Drop, Source, Doubt string
	Bump                        int64
	Disarm                      bool
	SaveFrom                    string
}

func TestDecisions(t *testing.T) {
	text, err := os.ReadFile("testdata/decisions.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var cases map[string]decisionCase
	if err := yaml.UnmarshalStrict(text, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got, err := c.decide()
			if (err != nil) != (c.Refusal != "") || err != nil && !strings.Contains(err.Error(), c.Refusal) {
				t.Fatalf("got %+v, %v; want the refusal %q", got, err, c.Refusal)
			}
			if got != c.Want {
				t.Errorf("got  %+v\nwant %+v", got, c.Want)
			}
		})
	}
}

func TestOnlyComparableHashesDiffer(t *testing.T) {
	members := parseMembers([]string{"a", "b", "c"})

	for want, hashes := range map[string]map[uint64]dataHash{
		"":        {'a': {hash: 1}, 'b': {hash: 2, compactRevision: 5}},
		"a and c": {'a': {hash: 1}, 'b': {hash: 1, revision: 9}, 'c': {hash: 2}},
	} {
		if got := labels(findDifferingPair(members, hashes)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func (c decisionCase) decide() (decision, error) {
	s := c.survey()
	if err := s.mergeLists(member("a"), s.storedLists()); err != nil {
		return decision{}, err
	}

	p := plan("")
	if err := p.decide(s); err != nil {
		return decision{}, err
	}
	if err := p.checkPreconditions(s); err != nil {
		return decision{}, err
	}

	var saveFrom string
	if p.overwrites() {
		saveFrom = p.SaveFrom.Name
	}

	return decision{p.Way, labels(p.Lost), labels(p.Dropped), p.Snapshot, p.MembershipDoubt, p.Bump, p.Disarm, saveFrom}, nil
}

func (c decisionCase) survey() *survey {
	flags := map[string]string{"name": "a", "initial-advertise-peer-urls": "https://a:2380"}
	for name, value := range c.Flags {
		flags[name] = value
	}

	evidence := &host.Evidence{
		Store: host.Store{Members: parseMembers(c.Listed), Strangers: parseMembers(c.Strangers), QuorumUnknown: c.QuorumUnknown},
		Files: []host.Manifest{{Component: host.Etcd, Flags: flags}},
	}
	cause := outage.Cause{Finding: finding.Finding{Cause: c.Cause, Why: "Why."}, Part: host.Etcd}

	s := &survey{
		Report:   &outage.Report{Evidence: evidence, Causes: []outage.Cause{cause}},
		request:  Request{OtherMembers: c.OtherMembers, PreferSnapshot: c.PreferSnapshot || c.Overwrite, Overwrite: c.Overwrite},
		log:      raftLog{members: parseMembers(c.WAL), used: len(c.WAL) > 0},
		hashes:   map[uint64]dataHash{},
		revision: c.Seen,
	}

	for i, text := range c.Listed {
		for _, word := range strings.Fields(text) {
			switch key, value, _ := strings.Cut(word, "="); key {
			case "hash", "data":
				s.hashes[uint64(text[0])] = dataHash{hash: uint32(value[0])}
			case "compacted":
				s.hashes[uint64(text[0])] = dataHash{hash: uint32(value[0]), compactRevision: 50}
			case "times-out":
				s.unproved = append(s.unproved, s.Store.Members[i])
			}
		}
	}

	if !slices.ContainsFunc(c.Sources, func(c sourceCase) bool { return c.Path == "own" }) {
		c.Sources = append(c.Sources, sourceCase{Path: "own", Is: "damaged"})
	}
	for _, file := range c.Sources {
		s.sources = append(s.sources, file.source())
	}
	sortByLoss(s.sources)

	return s
}

func (c sourceCase) source() *source {
	is := func(word string) bool { return slices.Contains(strings.Fields(c.Is), word) }

	s := &source{
		kind:     cmp.Or(map[string]sourceKind{"own": ownDatabase, "upgrade": upgradeCopy}[c.Path], snapshotFile),
		path:     c.Path,
		named:    is("named"),
		empty:    is("empty"),
		db:       database{members: parseMembers(c.Members), revision: c.Revision},
		nodes:    parseMembers(c.Nodes),
		date:     snapdate.Date{Data: time.Unix(-c.Age, 0), File: time.Unix(-c.Age, 0)},
		rejected: checkStorageVersion("etcd:3.6.4-0", c.Storage),
	}

	switch {
	case is("damaged"):
		s.rejected = errors.New("damaged")
	case is("truncated"):
		s.rejected = snapfile.ErrCut
	case is("unread"):
		s.unread = errors.New("no room for a copy")
	case is("forbidden"):
		s.unread = os.ErrPermission
	case is("ahead"):
		s.db.appliedIndex = 1
	case is("foreign"):
		s.ownership = otherCluster
	case is("unproved"):
		s.ownership = unknownCluster
	case is("undated"):
		s.date.Data = time.Time{}
	case is("corrupt"):
		s.db.alarms = []pb.AlarmType{pb.AlarmType_CORRUPT}
	}

	return s
}

func parseMembers(texts []string) []host.Member {
	var members []host.Member

	for _, text := range texts {
		words := strings.Fields(text)
		m := member(words[0])
		m.ID = uint64(text[0])
		m.Verdict.Why = m.Name + "'s state is unknown"

		for _, word := range words[1:] {
			switch key, value, _ := strings.Cut(word, "="); key {
			case "hash":
				m.Errors = []string{"memberID:97 alarm:CORRUPT"}
				fallthrough
			case "serves", "data", "compacted":
				m.Leader = 1
				m.Verdict.Healthy = key != "hash" // the alarm may blame any member
				fallthrough
			case "answers":
				m.Answers = true
				m.Revision = 100
			case "cause":
				m.Verdict = host.Verdict{Faulty: true, Cause: value, Why: m.Name + " is " + value, Next: "Cure it."}
			case "degraded":
				m.Verdict = host.Verdict{Healthy: true, Faulty: true, Cause: value, Why: m.Name + " has a " + value, Next: "Cure it."}
			case "version":
				m.Version = value
			case "times-out":
			case "ahead":
				m.Applied = 1
			case "learner":
				m.IsLearner = true
			case "name":
				m.Name = value
			case "id-only":
				m = host.Member{ID: m.ID}
			default:
				panic("unknown word " + word)
			}
		}

		members = append(members, m)
	}

	return members
}
