package pane

import (
	"context"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/config/remember"
)

// SourceName names one cluster at one point in time. The zero value names none.
type SourceName struct {
	Context string // for a saved state, the context from which it was opened
	State   string // FILE, FILE@REVISION or a revision of etcd; empty for the present
	Merged  string // instead of both: several contexts
}

// NameOfMerged returns the name of the source that merges some contexts.
func NameOfMerged(contexts []string) SourceName {
	return SourceName{Merged: strings.Join(contexts, ",")}
}

// Source is an open cluster at one point in time. It never becomes another one. The screen closes it when no pane,
// dialog or session uses it any more.
type Source struct {
	Opener
	Name    SourceName
	Label   string  // for frames; untrusted text
	Present *Source // of a saved state's context; nil if this is the present
	Memory  *remember.Memory
	// Namespace is the context's current one. It is only used in the present or if Foreign, and the screen changes it.
	Namespace string
	Foreign   bool      // a saved state that may be another cluster's, and so has its own Memory and Namespace
	Past      bool      // a saved state that time travel has led to
	Members   []*Source // of a merged source, which has no cluster of its own
	Lifecycle Lifecycle // nil if there can be no other source
}

// Lifecycle is how the screen manages a source. Connect and Choose may take seconds, and are called from commands. The
// other methods are called from the UI goroutine, and do not block.
type Lifecycle interface {
	// Connect opens the present of a context. It fails if the cluster does not respond.
	Connect(ctx context.Context, name string) (*Source, error)
	// Choose returns the source for an argument of :source, which is a new saved state or the context's present.
	Choose(ctx context.Context, word string) (to *Source, message string, err error)
	// Adapt returns the view that replaces one of another context. ok is false if that has no meaning here.
	Adapt(r Ref, namespace string) (_ Ref, ok bool)
	// Start is called once, before the source's first pane opens.
	Start() tea.Cmd
	// Focus is called when the header begins to name the source.
	Focus()
	Close()
}

// Pauser is a Lifecycle that polls its cluster only while a pane or an action needs the present. Only AwaitDiscovery blocks.
type Pauser interface {
	// Resume is called before a pane of the present is created. Resume and Pause are idempotent.
	Resume()
	Pause()
	// DiscoveryDeferred reports whether the cluster's resources are unknown until AwaitDiscovery or Resume is called.
	DiscoveryDeferred() bool
	AwaitDiscovery(ctx context.Context)
}

// EtcdForwarder is a Lifecycle whose context may reach etcd through its API server.
type EtcdForwarder interface {
	// CanForwardEtcd says why ForwardEtcd is pointless, or returns nil. It does not block.
	CanForwardEtcd() error
	// ForwardEtcd opens the context's present again, with port-forwards to etcd.
	ForwardEtcd(ctx context.Context) (*Source, error)
}

// SourceMsg switches every pane without a source of its own. Word is an argument of :source.
type SourceMsg struct{ Word string }

// Bookmark identifies a row in another source: by its ID or, failing that, by its name.
type Bookmark struct{ ID, Namespace, Name string }

// Bookmarker is a pane that keeps its cursor when it is opened again in another source.
type Bookmarker interface {
	Bookmark() Bookmark
	// SeekBookmark moves the cursor to a row as soon as that has been read.
	SeekBookmark(Bookmark)
}
