package keys

import (
	"fathom/internal/safe"
	"fathom/watchers/etcd/keys"
)

// origin is the tree's last read, and how far a watch has followed it. The watch may be on another member.
type origin struct {
	read       keys.Source
	followedTo int64
}

func (o origin) revision() int64 { return max(o.read.Revision, o.followedTo) }

func (o origin) describe() safe.Text {
	if o.followedTo > o.read.Revision {
		return safe.Sprintf("revision %d; read from %s at %d", o.followedTo, o.read.Member, o.read.Revision)
	}

	return safe.Sprintf("read from %s at revision %d", o.read.Member, o.read.Revision)
}
