// Package etcd has what the views of etcd in the packages below it share: how they name keys and members, and the
// difference between two revisions of a key.
package etcd

import (
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/codec"
)

// StoredAs describes the version and the format in which an object is stored.
func StoredAs(s codec.Summary) string {
	if s.Kind == "" {
		return string(s.Format)
	}
	return fmt.Sprintf("%s %s, %s", s.APIVersion, s.Kind, s.Format)
}

// KeyArg parses a key or a prefix, which may contain spaces, or an object, such as "deployments shop/web".
func KeyArg(env *views.Env, r *pane.Ref, typed string) error {
	r.Object.Key = typed
	words := strings.Fields(typed)
	if len(words) != 2 && len(words) != 3 || typed[0] == '/' {
		return nil
	}
	o, namespaced, ok := env.Resource(words[0])
	ns, name, whole := strings.Cut(strings.Join(words[1:], "/"), "/")
	switch {
	case env.Hub != nil && env.Resources() == nil && !(ok && whole):
		return fmt.Errorf("%s: the API server has not told its resources yet: try again in a moment, or write the key", words[0])
	case !ok:
		return nil
	case whole:
		o.Namespace, o.Name = ns, name
	case namespaced && watchers.Several(r.Namespace):
		return fmt.Errorf("%s are in namespaces: write %s NAMESPACE/%s", o.GVR.Resource, words[0], ns)
	case namespaced:
		o.Namespace, o.Name = r.Namespace, ns
	default:
		o.Name = ns
	}
	r.Object = env.WithKey(o)
	return nil
}

// OpenKey opens a view of a key or a prefix.
func OpenKey(view, key string) tea.Cmd {
	return views.Open(pane.Ref{View: view, Object: pane.Object{Key: key}})
}

// MemberTarget returns a member as the target of an action.
func MemberTarget(m *etcd.MemberRow) actions.Target {
	return actions.Target{
		Kind: "Member", Resource: "members", Name: m.GetName(), Member: m.MemberID, UID: m.ID(), Endpoint: m.Endpoint,
		Detail: map[string]string{
			"leader": fmt.Sprint(m.Role == etcd.Leader), "dbSize": fmt.Sprint(m.DBSize), "dbSizeInUse": fmt.Sprint(m.DBSizeInUse),
			"peerURLs": strings.Join(m.PeerURLs, ","),
		},
	}
}
