package recovery

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/watchers/host"
)

func TestUnreadHashesAreNoAgreement(t *testing.T) {
	ofA := dataHash{hash: 1, revision: 20, compactRevision: 5}
	answers := func(ofB dataHash) hashReplies { return hashReplies{hashes: map[uint64]dataHash{'a': ofA, 'b': ofB}} }
	fails := func(err error) hashReplies {
		return hashReplies{map[uint64]dataHash{'a': ofA}, map[uint64]error{'b': err}}
	}

	same := answers(ofA)
	different := answers(dataHash{hash: 2, revision: 20, compactRevision: 5})
	ahead := answers(dataHash{hash: 2, revision: 21, compactRevision: 5})
	compacting := answers(dataHash{hash: 2, revision: 20, compactRevision: 8})

	for name, c := range map[string]struct {
		replies []hashReplies // the last one repeats
		asked   []int64
		warning string
		differs bool
	}{
		"agreement":                       {replies: []hashReplies{same}, asked: []int64{10}},
		"a compaction ends":               {replies: []hashReplies{compacting, same}, asked: []int64{10, 0}},
		"a compaction hides a difference": {replies: []hashReplies{compacting, different}, asked: []int64{10, 0}, differs: true},
		"the revision is compacted while writes go on": {
			replies: []hashReplies{fails(rpctypes.ErrCompacted), ahead, same},
			asked:   []int64{10, 0, 20},
		},
		"compact revisions stay apart": {
			replies: []hashReplies{compacting},
			asked:   []int64{10, 0, 0, 0, 0},
			warning: "compact revisions differ (a: 5, b: 8)",
		},
		"a member keeps failing": {
			replies: []hashReplies{fails(rpctypes.ErrTimeout)},
			asked:   []int64{10, 0, 0, 0, 0},
			warning: "no hash from b (etcdserver: request timed out)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				members := parseMembers([]string{"a", "b"})
				for i := range members {
					members[i].Answers = true
					members[i].Revision = int64(11 - i)
				}

				var asked []int64
				warning, err := checkSameData(t.Context(), members, func(_ context.Context, _ []host.Member, revision int64) hashReplies {
					asked = append(asked, revision)
					return c.replies[min(len(asked), len(c.replies))-1]
				})

				if (err != nil) != c.differs || (warning == "") != (c.warning == "") || !strings.Contains(warning, c.warning) {
					t.Errorf("got the warning %q and the error %v", warning, err)
				}
				if !slices.Equal(asked, c.asked) {
					t.Errorf("asked for revisions %v, want %v", asked, c.asked)
				}
			})
		})
	}
}

func TestUncomparedMembersAreReported(t *testing.T) {
	p := plan(Replace)
	p.uncompared = "Not compared."

	if !slices.Contains(p.Cautions(), p.uncompared) || !slices.Contains(p.Afterwards(), p.uncompared) || !p.IsUnverified() {
		t.Errorf("before: %q; afterwards: %q", p.Cautions(), p.Afterwards())
	}
}
