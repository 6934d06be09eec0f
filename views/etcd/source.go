package etcd

import (
	"fmt"

	tea "charm.land/bubbletea/v2"

	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/stored"
)

// SavedState returns the file or the earlier revision that a pane shows, or nil if it shows the present.
func SavedState(env *views.Env) *stored.Origin {
	if from := env.Source.Choice().From; from != nil && !from.Offers().Has(views.Watch) {
		return from
	}
	return nil
}

// KeyReader returns a new reader of the keys in a pane's source, or nil if that has none.
func KeyReader(env *views.Env) *keys.Reader { return env.History().KeyReader() }

// WithKeyIn gives an object the key that it has for a reader, since each source may have another --etcd-prefix.
func WithKeyIn(reader *keys.Reader, o pane.Object) pane.Object {
	if reader != nil && o.Name != "" && o.GVR.Resource != "" {
		id := codec.ObjectID{Group: o.GVR.Group, Resource: o.GVR.Resource, Namespace: o.Namespace, Name: o.Name}
		o.Key, o.OtherKey = codec.KeyOf(reader.Prefix(), id)
	}

	return o
}

// OpenWatch opens the live changes of a key or a prefix.
func OpenWatch(reader *keys.Reader, key string) tea.Cmd {
	if reader.Saved() {
		return views.Toast(fmt.Sprintf("%s is a saved state and cannot be watched", reader), true)
	}
	return OpenKey("watch", key)
}
