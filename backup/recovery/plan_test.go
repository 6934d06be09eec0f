package recovery

import (
	"strings"
	"testing"

	"fathom/analysis/finding"
	"fathom/analysis/outage"
	"fathom/watchers/host"
)

func TestTheWayThatLosesLeast(t *testing.T) {
	in := func(name string, leader, applied uint64) host.Member {
		m := member(name)
		m.Answers, m.Leader, m.Applied = applied > 0, leader, applied
		return m
	}
	type members = []host.Member
	saved := &snapshotFacts{file: "/s.db"}
	for name, x := range map[string]struct {
		cause          string
		listed, former members
		saved          *snapshotFacts
		want           string
	}{
		"all is well":                  {"", members{in("a", 1, 9), in("b", 1, 9)}, nil, saved, "nothing to recover"},
		"another is silent":            {outage.MemberDown, members{in("a", 1, 9), in("b", 1, 9), in("c", 0, 0)}, nil, saved, "replace c"},
		"damaged, with a quorum":       {outage.DataDamaged, members{in("a", 0, 0), in("b", 2, 9), in("c", 2, 9)}, nil, saved, "replace a"},
		"empty, beside a quorum":       {outage.DataLost, members{in("a", 1, 3), in("b", 2, 9), in("c", 2, 9)}, nil, saved, "replace a"},
		"the survivor":                 {outage.NoQuorum, members{in("a", 0, 9), in("b", 0, 0), in("c", 0, 0)}, nil, saved, "new-cluster b and c"},
		"a survivor with more":         {outage.NoQuorum, members{in("a", 0, 8), in("b", 0, 9)}, nil, saved, "b has newer data"},
		"damaged, beside a survivor":   {outage.DataDamaged, members{in("a", 0, 0), in("b", 0, 9)}, nil, saved, "b has newer data"},
		"damaged, and all are silent":  {outage.DataDamaged, nil, members{member("b")}, saved, "restore b"},
		"damaged, without a snapshot":  {outage.DataDamaged, nil, nil, nil, "Name one"},
		"an alarm":                     {outage.DataDamaged, members{in("a", 1, 9), in("b", 1, 9)}, nil, saved, "why"},
		"an exit that is not known":    {outage.Exits, nil, nil, saved, "offers no recovery"},
		"the same, with a file named":  {outage.Exits, nil, nil, &snapshotFacts{named: true}, "restore "},
		"a snapshot from a newer etcd": {outage.DataLost, nil, nil, &snapshotFacts{storage: "3.7.0"}, "cannot read"},
	} {
		e := &host.Evidence{Store: host.Store{Members: x.listed}, Files: []host.Manifest{{Component: host.Etcd, Image: "etcd:3.6.4-0", Flags: map[string]string{"name": "a"}}}}
		r := &outage.Report{Evidence: e, Causes: []outage.Cause{{Finding: finding.Finding{Cause: x.cause, Why: "why"}, Part: host.Etcd}}}
		p := plan("")
		err := p.decide(r, x.former, x.saved)
		if got := string(p.Way) + " " + names(p.Lost); err == nil && got != x.want || err != nil && !strings.Contains(err.Error(), x.want) {
			t.Errorf("%s: %s, %v; want %s", name, got, err, x.want)
		}
	}
}
