//go:build proof && linux

package raftfaults

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/test/kit/testraft"
)

// cure is what a user does who follows the right advice on a fault.
type cure struct {
	advice string // a pattern that the finding's next step must match
	do     func(*stage)
}

var (
	startProcess = cure{`etcd process`, func(s *stage) { s.must(s.target.start()) }}
	switchOn     = cure{`power and the network`, func(s *stage) {
		s.plugIn(s.target.name)
		s.must(s.target.start())
	}}
	restartProcess = cure{`(?i)restart the member`, func(s *stage) {
		s.target.stop(syscall.SIGKILL)
		s.must(s.target.start())
	}}
	startMajority = cure{`Bring .* back`, func(s *stage) {
		for _, m := range s.majority() {
			s.must(m.start())
		}
	}}

	repairDisk       = cure{`Check m\d's disk`, func(s *stage) { s.target.stopDelayingSyncs() }}
	openFirewall     = cure{`firewalls and routes for the peer port`, func(s *stage) { s.stopDropping(s.target) }}
	renewCertificate = cure{`Renew the certificate`, func(s *stage) { s.issue(s.target.name+"-peer", s.target.address, year) }}
	restartClient    = cure{`client that leaks watches`, func(s *stage) { s.end() }}

	promote = cure{`^Promote`, func(s *stage) {
		id := s.target.id()
		s.await("the promotion", func() error {
			_, err := call(pb.NewClusterClient(s.third.conn).MemberPromote, &pb.MemberPromoteRequest{ID: id})
			return err
		})
	}}
	freeSpace = cure{`^Compact, defragment each member, then disarm`, compactDefragmentDisarm}
)

func compactDefragmentDisarm(s *stage) {
	status, err := s.third.status()
	s.must(err)
	_, err = pb.NewKVClient(s.third.conn).Compact(s.Context(), &pb.CompactionRequest{Revision: status.Header.Revision, Physical: true})
	s.must(err)

	for _, m := range s.members {
		if m.read() == nil { // the other fault may have taken it
			_, err := pb.NewMaintenanceClient(m.conn).Defragment(s.Context(), &pb.DefragmentRequest{})
			s.must(err)
		}
	}

	maintenance := pb.NewMaintenanceClient(s.third.conn)
	active, err := maintenance.Alarm(s.Context(), &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	s.must(err)
	for _, alarm := range active.Alarms {
		_, err := maintenance.Alarm(s.Context(), &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: alarm.MemberID, Alarm: alarm.Alarm})
		s.must(err)
	}
}

// followAdvice takes the step of a fault's finding. It returns an error unless the finding then ends, and no key has changed.
func (w *watch) followAdvice(s *stage, c *cure, truth testraft.Truth) error {
	find := func() (testraft.Finding, bool) {
		findings := testraft.FindingsOf(w.monitor.Report())
		if i := slices.IndexFunc(findings, truth.IsNamedBy); i >= 0 {
			return findings[i], true
		}
		return testraft.Finding{}, false
	}

	found, _ := find()
	if !regexp.MustCompile(c.advice).MatchString(found.Next) {
		return fmt.Errorf("the advice on %s is %q, which does not match %q", truth.Fault, found.Next, c.advice)
	}

	before := s.third.storedKeys(true)
	if found.Step == "members.move-leader" {
		s.moveLeader(s.members[slices.IndexFunc(s.members, func(m *member) bool { return m.name == found.StepMember })])
	}
	c.do(s)

	err := retry(s.Context(), func() error {
		shown, isReadable := w.findings()
		if _, lasts := find(); lasts || !isReadable || slices.ContainsFunc(shown, truth.IsNamedBy) {
			return fmt.Errorf("%s is still reported after its advice was followed", found)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if after := s.target.storedKeys(false); len(before) == 0 || !maps.Equal(before, after) {
		return fmt.Errorf("%s has %d keys, which differ from the %d before", s.target, len(after), len(before))
	}
	return nil
}

func (l *lab) putSampleKeys() {
	for n := range 20 {
		l.await("a sample key", func() error { return l.members[0].put(fmt.Sprint("/app/sample/", n), fmt.Append(nil, "value ", n)) })
	}
}

// storedKeys leaves out those that the writer and the API server keep changing.
func (m *member) storedKeys(serializable bool) map[string]string {
	stored := map[string]string{}

	m.lab.await("the keys of "+m.name, func() error {
		all, err := call(pb.NewKVClient(m.conn).Range, &pb.RangeRequest{Key: []byte("/app/"), RangeEnd: []byte("/app0"), Serializable: serializable})
		for _, kv := range all.GetKvs() {
			if !strings.HasPrefix(string(kv.Key), heartbeats) {
				stored[string(kv.Key)] = string(kv.Value)
			}
		}
		return err
	})

	return stored
}
