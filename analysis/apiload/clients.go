package apiload

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"fathom/internal/mask"
	"fathom/watchers/auditlog"
)

// ClientKey is what requests are grouped by. All of it is untrusted, and clients choose their Agent.
type ClientKey struct{ User, Agent, Verb, Resource string }

// Client is a group of requests.
type Client struct {
	ClientKey
	Time                                  time.Duration // without streams, such as watches
	Forbidden, Throttled, Failed, Unpaged int64
	Deprecated                            bool
	RemovedIn                             string // the release; empty if none is planned
	Last                                  time.Time

	Slowest time.Duration
	Example string // the masked URL of the slowest request
	Source  string // its address

	started, completed int64
}

// Requests counts each once. An open watch has only started, and a policy may omit that stage.
func (c *Client) Requests() int64 { return max(c.started, c.completed) }

// mostClients bounds the memory for a log in which each request has another user or path.
const mostClients = 20_000

// Others is the user of the group into which small ones are folded.
const Others = "(others)"

// Clients groups the events of an audit log. The zero value is ready.
type Clients struct {
	groups map[ClientKey]*Client
}

// Add takes an event of any stage.
func (all *Clients) Add(e *auditlog.Event) {
	if e.Stage == auditlog.RequestReceived {
		return
	}

	c := all.groupOf(e)
	if e.At.After(c.Last) {
		c.Last = e.At
	}
	if removedIn, deprecated := e.Deprecation(); deprecated && c.RemovedIn == "" {
		c.Deprecated, c.RemovedIn = true, bounded(removedIn)
	}

	var took time.Duration
	if !e.IsStream() {
		took = max(0, e.At.Sub(e.Received))
	}
	if took > c.Slowest || c.Example == "" {
		c.Slowest, c.Example, c.Source = took, bounded(e.MaskedURL()), bounded(e.SourceIP())
	}

	if e.Stage == auditlog.ResponseStarted {
		c.started++
		return
	}

	c.completed++
	c.Time += took

	switch {
	case e.Code == http.StatusForbidden:
		c.Forbidden++
	case e.Code == http.StatusTooManyRequests:
		c.Throttled++
	case e.Code >= http.StatusInternalServerError:
		c.Failed++
	case e.Code == http.StatusOK && e.Verb == "list" && e.Object.Name == "" && !isPaged(e):
		c.Unpaged++
	}
}

// isPaged follows computeListLimit of the watch cache, which ignores the limit with resourceVersion=0. Events have no
// such cache, and a continued list has already had a page.
func isPaged(list *auditlog.Event) bool {
	hasLimit := cmp.Or(list.Parameter("limit"), "0") != "0"
	isLimitIgnored := list.Parameter("resourceVersion") == "0" && list.Parameter("continue") == "" && list.Object.Resource != "events"

	return hasLimit && !isLimitIgnored
}

const longestText = 256

func cut(text string) string {
	if len(text) > longestText { // what is left of a secret would not be recognised
		text = mask.Message(text, longestText)
	}

	return text[:min(len(text), longestText)]
}

// bounded also copies, because the texts of an event keep its whole line in memory.
func bounded(text string) string { return strings.Clone(cut(text)) }

func (all *Clients) groupOf(e *auditlog.Event) *Client {
	agent, _, _ := strings.Cut(e.Agent, " (") // the platform and the commit follow
	key := ClientKey{User: cut(e.User), Agent: cut(agent), Verb: cut(e.Verb), Resource: cut(e.Target())}
	if strings.HasPrefix(key.User, auditlog.NodePrefix) {
		key.User = auditlog.NodePrefix + "*"
	}

	if c := all.groups[key]; c != nil {
		return c
	}

	if all.groups == nil {
		all.groups = map[ClientKey]*Client{}
	}
	if len(all.groups) >= mostClients {
		all.foldSmallerHalf()
	}

	key = ClientKey{bounded(key.User), bounded(key.Agent), bounded(key.Verb), bounded(key.Resource)}
	all.groups[key] = &Client{ClientKey: key}
	return all.groups[key]
}

// foldSmallerHalf makes room, so that a heavy client that appears late still gets its own row.
func (all *Clients) foldSmallerHalf() {
	key := ClientKey{User: Others}
	others := cmp.Or(all.groups[key], &Client{ClientKey: key})
	delete(all.groups, key)

	for _, c := range all.Sorted()[mostClients/2:] {
		others.completed += c.Requests()
		others.Time += c.Time
		others.Forbidden += c.Forbidden
		others.Throttled += c.Throttled
		others.Failed += c.Failed
		others.Unpaged += c.Unpaged
		delete(all.groups, c.ClientKey)
	}

	all.groups[key] = others
}

// IsOwnScrape reports whether the requests are those of :apiserver itself, which are slow.
func (c *Client) IsOwnScrape() bool {
	return c.Resource == "/metrics" && strings.HasPrefix(c.Agent, "fathom")
}

// cost does not blame the engineer who is looking.
func (c *Client) cost() time.Duration {
	if c.IsOwnScrape() {
		return 0
	}

	return c.Time
}

// Sorted returns the groups, those that took the most time first.
func (all *Clients) Sorted() []*Client {
	return slices.SortedFunc(maps.Values(all.groups), func(a, b *Client) int {
		return cmp.Or(cmp.Compare(b.cost(), a.cost()), cmp.Compare(b.Requests(), a.Requests()),
			cmp.Compare(a.User, b.User), cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Verb, b.Verb), cmp.Compare(a.Agent, b.Agent))
	})
}
