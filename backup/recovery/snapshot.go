package recovery

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	etcdversion "go.etcd.io/etcd/api/v3/version"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/util/cert"

	"fathom/backup/snapfile"
	"fathom/watchers"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

// snapshotFacts are what a plan needs to know of a snapshot.
type snapshotFacts struct {
	file    string
	size    int64
	saved   time.Time
	storage string // its storage version; empty before etcd 3.6
	members []host.Member
	foreign string // see [Plan.Foreign]
	another bool   // it is known to be another cluster's
	named   bool   // by the user
	err     error  // why it cannot be used; that only matters to a restore
}

func (n Node) examine(ctx context.Context, file string) *snapshotFacts {
	s := &snapshotFacts{}
	if s.file, s.err = filepath.Abs(file); s.err != nil {
		return s
	}
	o, err := stored.OfFile(ctx, s.file, stored.FileOptions{WorkDir: n.WorkDir})
	if s.err = err; err != nil {
		return s
	}
	defer o.Close()
	h, _ := snapfile.ReadHeader(o.Database()) // it has just been read
	s.size, s.saved, s.members = h.Size, o.Saved, membersIn(ctx, o.Database())
	s.foreign, s.another = n.whose(ctx, o)
	s.err = snapfile.Bucket(ctx, o.Database(), h, "meta", func(r snapfile.Record) error {
		if string(r.Key) == "storageVersion" {
			s.storage = string(r.Value)
		}
		return nil
	})
	return s
}

// whose compares the CA that a snapshot's cluster has published with this node's. The UID of kube-system would not do: after a total
// loss, it is new.
func (n Node) whose(ctx context.Context, o *stored.Origin) (foreign string, another bool) {
	own, err := cert.CertsFromFile(n.Path(n.CA))
	if err != nil {
		return "It is not known whose snapshot this is: " + n.CA + " cannot be read.", false
	}
	data, err := o.Get(ctx, watchers.GVR("", "v1", "configmaps"), "kube-system", "kube-root-ca.crt")
	var theirs []*x509.Certificate
	if u, failed := watchers.Unstructured(data); err == nil && failed == nil {
		theirs, _ = cert.ParseCertsPEM([]byte(watchers.TextAt(u.Object, "data", "ca.crt")))
	}
	for _, ca := range theirs {
		if slices.ContainsFunc(own, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubjectPublicKeyInfo, ca.RawSubjectPublicKeyInfo)
		}) {
			return "", false
		}
	}
	if len(theirs) == 0 {
		return "It is not known whose snapshot this is: it has no ConfigMap kube-root-ca.crt that can be read.", false
	}
	return "This is another cluster's snapshot: its CA is not the one in " + n.CA + ".", true
}

var imageVersion = regexp.MustCompile(`:v?(\d+\.\d+)[^/]*$`)

// readable says why the etcd of an image could not read what is restored from a snapshot. A member refuses a newer storage version
// than its own. The library's output has been tried with no older etcd than 3.5.
func readable(image, storage string) error {
	image, _, _ = strings.Cut(image, "@")
	tag := imageVersion.FindStringSubmatch(image)
	if tag == nil {
		return fmt.Errorf("the image %s does not say which version of etcd it has, so it may not read what fathom writes: restore with its own etcdutl", image)
	}
	node, library := version.MustParseGeneric(tag[1]), version.MustParseGeneric(etcdversion.Version)
	if node.LessThan(version.MajorMinor(3, 5)) || library.LessThan(node) {
		return fmt.Errorf("fathom writes data for etcd 3.5 to %d.%d, and this node has %s: restore with the etcdutl of that version", library.Major(), library.Minor(), tag[1])
	}
	if saved, err := version.ParseGeneric(storage); err == nil && node.LessThan(version.MajorMinor(saved.Major(), saved.Minor())) {
		return fmt.Errorf("the snapshot is from etcd %s, which this node's etcd %s cannot read: name an older snapshot, or give etcd.yaml the newer image", storage, tag[1])
	}
	return nil
}
