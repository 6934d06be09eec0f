package fleet

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/views"
	"fathom/watchers/feed"
)

// Phase is the state of one cluster in a merged view.
type Phase string

// The phases.
const (
	Connecting  Phase = "connecting"
	Login       Phase = "waiting for login"
	LoginNeeded Phase = Phase(cluster.LoginNeeded)
	Live        Phase = "live"
	Stale       Phase = "stale"
	Forbidden   Phase = "forbidden"
	Unreachable Phase = "unreachable"
	NotServed   Phase = "kind not served"
)

// Style returns the style of a phase's name.
func (p Phase) Style() theme.Style {
	switch p {
	case Live:
		return theme.Good
	case Connecting:
		return theme.Pending
	case Login, Stale:
		return theme.Warn
	case NotServed:
		return theme.Dim
	default:
		return theme.Bad
	}
}

// Answered reports whether a cluster's rows are known to be current. Where a kind is not served, there are none.
func (p Phase) Answered() bool { return p == Live || p == NotServed }

// Status is a phase with its reason.
type Status struct {
	Phase Phase
	Why   string    // untrusted text; if Live, what the rows lack
	Since time.Time // if Stale: when the rows were last known to be true

	failure  string // see [watchers.Health.Name]
	silent   bool   // the server may only be slow
	rejected bool   // the server answers 401, which open watches outlive
}

// isPending reports whether waiting may bring an answer.
func (s Status) isPending() bool { return s.Phase == Connecting || s.Phase == Login || s.silent }

// Name is the status in a word or two. For a cluster that has not answered, it says how the connection fails.
func (s Status) Name() string {
	if s.Phase == Unreachable && s.failure != "" {
		return s.failure
	}

	return string(s.Phase)
}

// Describe returns "stale 40s: connection refused".
func (s Status) Describe(now time.Time) string {
	text := s.Name()
	if s.Phase == Stale && !s.Since.IsZero() {
		text += " " + figure.Age(now.Sub(s.Since))
	}
	if s.Why != "" {
		text += ": " + s.Why
	}

	return text
}

// afterLogin is how long a failed heartbeat may still be one that waited for the login.
const afterLogin = 5 * time.Second

// ConnectionOf returns the status of a member's API server. It does not block.
func ConnectionOf(member *views.Member) Status {
	if member.Err != nil {
		return Status{Phase: Unreachable, Why: member.Err.Error()}
	}

	if why, waiting := member.Env.Cluster.Login(); waiting {
		return Status{Phase: Login, Why: why}
	}

	switch health := member.Env.Hub.APIHealth(); {
	case member.Env.Hub.API() == nil: // its objects come from elsewhere, and their feeds have the state
		return Status{Phase: Live}
	case health.Down && time.Since(member.Env.Cluster.LoggedInAt()) < afterLogin:
		return Status{Phase: Connecting}
	case health.Down && health.Failure == cluster.LoginNeeded:
		return Status{Phase: LoginNeeded, Why: health.Cause}
	case health.Down && health.LastOK.IsZero():
		return Status{Phase: Unreachable, Why: health.Cause, failure: health.Name(), silent: health.Silent}
	case health.Down:
		return Status{Phase: Stale, Why: health.Cause, Since: health.LastOK, failure: health.Name(), silent: health.Silent}
	case health.LastOK.IsZero(), health.Rejections == 1:
		return Status{Phase: Connecting}
	case health.Failure == cluster.LoginNeeded:
		return Status{Phase: LoginNeeded, Why: "401 Unauthorized: " + health.Failure.NextStep(), rejected: true}
	default:
		return Status{Phase: Live}
	}
}

// StatusOf returns the status of a member's rows, which are in a state.
func StatusOf(member *views.Member, rows feed.State) Status {
	return combine(ConnectionOf(member), rows)
}

func combine(connection Status, rows feed.State) Status {
	switch {
	case connection.Phase == Login, connection.Phase == LoginNeeded && !connection.rejected, connection.Phase == Unreachable:
		return connection
	case connection.Phase == Connecting && rows.Phase == feed.Stale:
		return connection
	case connection.Phase == Stale && rows.Phase == feed.Stale:
		connection.Since = rows.Since
		return connection
	case rows.Phase == feed.Stale:
		return Status{Phase: Stale, Why: rows.Why, Since: rows.Since}
	case connection.Phase == Stale && rows.Phase == feed.Connecting:
		return Status{Phase: Unreachable, Why: connection.Why, failure: connection.failure, silent: connection.silent}
	case connection.Phase == Stale, connection.rejected && (rows.Phase == feed.Connecting || rows.Phase == feed.Denied):
		return connection
	case rows.Phase == feed.Denied:
		return Status{Phase: Forbidden, Why: fmt.Sprintf("cannot %s %s", rows.Verb, rows.Resource)}
	case rows.Phase == feed.Unsupported:
		return Status{Phase: NotServed, Why: rows.Why}
	case rows.Phase == feed.Connecting:
		return Status{Phase: Connecting, Why: rows.Why}
	case rows.Partial:
		return Status{Phase: Live, Why: rows.Why}
	default:
		return Status{Phase: Live}
	}
}

// DescribeCount returns "9 clusters", or "7 of 9 clusters".
func DescribeCount(answered, all int) string {
	if answered == all {
		return figure.Plural(all, "cluster")
	}

	return fmt.Sprintf("%d of %s", answered, figure.Plural(all, "cluster"))
}

// Summary is the status of each member.
type Summary struct {
	Members  []*views.Member
	Statuses []Status
}

// Count returns how many clusters have answered, as in [DescribeCount].
func (s Summary) Count() string {
	return DescribeCount(len(s.Members)-len(s.Missing()), len(s.Members))
}

// CountStale returns how many members have rows that are no longer current.
func (s Summary) CountStale() (stale int) {
	for _, status := range s.Statuses {
		if status.Phase == Stale {
			stale++
		}
	}

	return stale
}

// Missing returns the positions of the members that have not answered.
func (s Summary) Missing() (positions []int) {
	for i, status := range s.Statuses {
		if !status.Phase.Answered() {
			positions = append(positions, i)
		}
	}

	return positions
}

// State returns the state of the whole. With a cluster missing, printing fails after it has written the rows.
func (s Summary) State() feed.State {
	var names []string
	var since time.Time
	connecting := 0

	for _, i := range s.Missing() {
		status := s.Statuses[i]
		names = append(names, s.Members[i].Name+" ("+status.Name()+")")

		if status.Phase == Connecting {
			connecting++
		}
		if status.Phase == Stale && (since.IsZero() || status.Since.Before(since)) {
			since = status.Since
		}
	}

	why := "without " + strings.Join(names, ", ")
	switch {
	case len(names) == 0:
		return feed.State{Phase: feed.Live}
	case len(names) < len(s.Members):
		return feed.State{Phase: feed.Live, Doing: s.Count(), Partial: true, Lacks: coverage.Failed, Why: why}
	case connecting > 0:
		return feed.State{Phase: feed.Connecting, Why: why}
	case !since.IsZero():
		return feed.State{Phase: feed.Stale, Since: since, Partial: true, Lacks: coverage.Failed, Why: why}
	default:
		return feed.State{Phase: feed.Live, Doing: s.Count(), Partial: true, Lacks: coverage.Failed, Why: why}
	}
}

// Duplicates returns a sentence for each cluster that several members lead to. A restored copy has the same UID, so
// nothing is left out.
func Duplicates(members []*views.Member) (sentences []string) {
	byIdentity := map[string][]string{}
	var identities []string

	// A user who cannot read the UID is recognized by the server's URL.
	uidByServer := map[string]string{}
	for _, member := range members {
		if member.Err == nil && member.Env.Cluster.Recognition().Kube.UID != "" {
			uidByServer[member.Env.Cluster.Identity().Server] = member.Env.Cluster.Recognition().Kube.UID
		}
	}

	for _, member := range members {
		if member.Err != nil {
			continue
		}

		server := member.Env.Cluster.Identity().Server
		identity := cmp.Or(member.Env.Cluster.Recognition().Kube.UID, uidByServer[server], server)
		if byIdentity[identity] == nil {
			identities = append(identities, identity)
		}
		byIdentity[identity] = append(byIdentity[identity], member.Name)
	}

	for _, identity := range identities {
		if names := byIdentity[identity]; len(names) > 1 {
			sentences = append(sentences, "same cluster or restored copies, listed once for each: "+figure.Some(names, 4))
		}
	}

	return sentences
}
