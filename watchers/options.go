package watchers

import (
	"cmp"
	"net/http"
	"time"

	"k8s.io/client-go/rest"

	"fathom/watchers/feed"
	"fathom/watchers/thrift"
)

// Options configures a Hub. Zero fields have defaults.
type Options struct {
	// MinPublish is the shortest time between two snapshots of a feed. Default: 100 ms, or 250 ms over SSH.
	MinPublish time.Duration
	// Grace is how long a source keeps running after its last feed was closed. Default: 30 s.
	Grace time.Duration
	// Beat is the time between two heartbeats. Default: 1 s.
	Beat time.Duration
	// BeatTimeout is the deadline of one heartbeat. Default: 1.5 s.
	BeatTimeout time.Duration
	// Poll is how often a resource without the watch verb is listed. Default: 10 s.
	Poll time.Duration
	// PageSize is the number of objects in a page of a list. Default: 500.
	PageSize int64
	// BackoffMin and BackoffMax limit the time between two attempts of a source. Defaults: 0.5 s and 5 s, with jitter.
	BackoffMin, BackoffMax time.Duration
	// DeniedRetry is the time between two attempts after the server has denied access or does not know the resource.
	// Default: 30 s.
	DeniedRetry time.Duration
	// Stall is how long a list may receive nothing before it is aborted and retried later. Default: 30 s. A streamed
	// list that has started is read in pages instead if nothing arrives for a third of that time.
	Stall time.Duration
	// Silence is how long a watch may receive nothing before it is reopened. Default: 2.5 minutes, because the API
	// server sends a bookmark every minute.
	Silence time.Duration
	// FallbackNamespaces are tried first if listing all namespaces together is denied: the kubeconfig's namespace.
	// See also [Hub.SetRemembered].
	FallbackNamespaces []string
	// Client creates the HTTP client for a configuration, such as cluster.Kube.ClientFor. Default: rest.HTTPClientFor,
	// which does not support credential plugins.
	Client func(*rest.Config) (*http.Client, error)
	// Reviewer is asked before further requests once one was forbidden. It may be nil.
	Reviewer Reviewer
	// DistantFrom is the round trip from which on lists are read compressed, and not streamed. Default: never.
	DistantFrom time.Duration
	// Deleted is called with each deletion in an open list, from any goroutine. It may be nil.
	Deleted func(Deletion)
	// Saved is the time of the objects if they are a state of the past.
	Saved time.Time
	// DeferHeartbeat sends no heartbeat before [Hub.StartHeartbeat].
	DeferHeartbeat bool
	// Thrift is shared by the hubs of a process, which has only one garbage collector. Default: a new one.
	Thrift *thrift.Keeper
}

func (o Options) withDefaults() Options {
	o.MinPublish = cmp.Or(o.MinPublish, feed.MinPublish)
	o.Grace = cmp.Or(o.Grace, 30*time.Second)
	o.Beat = cmp.Or(o.Beat, time.Second)
	o.BeatTimeout = cmp.Or(o.BeatTimeout, 1500*time.Millisecond)
	o.Poll = cmp.Or(o.Poll, 10*time.Second)
	o.PageSize = cmp.Or(o.PageSize, 500)
	o.BackoffMin = cmp.Or(o.BackoffMin, 500*time.Millisecond)
	o.BackoffMax = cmp.Or(o.BackoffMax, 5*time.Second)
	o.DeniedRetry = cmp.Or(o.DeniedRetry, 30*time.Second)
	o.Stall = cmp.Or(o.Stall, 30*time.Second)
	o.Silence = cmp.Or(o.Silence, 150*time.Second)
	o.Thrift = cmp.Or(o.Thrift, &thrift.Keeper{})
	if o.Client == nil {
		o.Client = rest.HTTPClientFor
	}
	return o
}
