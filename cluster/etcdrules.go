package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"k8s.io/apimachinery/pkg/util/version"
)

// Majority returns how many of n voters form a quorum.
func Majority(n int) int { return n/2 + 1 }

// Alarm is an active alarm of etcd. Its member may be 0 or no longer exist: alarms outlive members (etcd #14379), and
// it may be unknown which member is corrupt.
type Alarm struct {
	Member uint64
	Kind   pb.AlarmType // NONE if it is of a kind that is not known here
}

var alarmText = regexp.MustCompile(`(?:memberID:\s*(\d+)\s*)?alarm:\s*([A-Z]*)`)

// ParseAlarm reads one of the errors in a member's status, such as "memberID:10276657743932975437 alarm:NOSPACE". The
// Alarm RPC goes through Raft, so it is not suitable for just looking.
func ParseAlarm(text string) (a Alarm, ok bool) {
	m := alarmText.FindStringSubmatch(text)
	if m == nil {
		return a, false
	}
	id, _ := strconv.ParseUint(m[1], 10, 64) // these are digits; if there are too many, no member has this ID
	return Alarm{id, pb.AlarmType(pb.AlarmType_value[m[2]])}, true
}

// Release is a parsed version of etcd.
type Release struct {
	*version.Version
	Line string // "3.5"
	// Build is the suffix of a distribution's build, or "" if there is none. Such a build is treated like the release
	// on which it is based.
	Build string
	Pre   bool // a pre-release, such as a release candidate
}

// ParseRelease parses versions such as "3.5.21", "3.7.0-rc.1", "3.5.9-k3s1" and "3.6.4+build".
func ParseRelease(s string) (Release, error) {
	v, err := version.ParseSemantic(s)
	if err != nil {
		return Release{}, err
	}
	r := Release{Version: v, Line: fmt.Sprintf("%d.%d", v.Major(), v.Minor()), Build: v.BuildMetadata()}
	switch pre := v.PreRelease(); {
	case pre == "":
	case slices.ContainsFunc([]string{"alpha", "beta", "rc", "pre", "dev"}, func(s string) bool { return strings.HasPrefix(pre, s) }):
		r.Pre = true
	default: // in semantic versioning, 3.5.9-k3s1 would be older than 3.5.9
		r.Build = pre
		r.Version = version.MustParseSemantic(fmt.Sprintf("%d.%d.%d", v.Major(), v.Minor(), v.Patch()))
	}
	return r, nil
}

// Contains reports whether a release has a change that came with the given patch releases, oldest minor version first.
// Later minor versions have it too.
func (r Release) Contains(in ...string) bool {
	own := slices.IndexFunc(in, func(v string) bool { return strings.HasPrefix(v, r.Line+".") })
	if own < 0 {
		own = len(in) - 1
	}
	return r.AtLeast(version.MustParseSemantic(in[own]))
}

// LearnerUpdateFix are the first releases in which changing the peer URLs of a learner gives it no vote (etcd #21694).
var LearnerUpdateFix = []string{"3.5.31", "3.6.12"}
