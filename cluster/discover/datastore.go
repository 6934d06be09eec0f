package discover

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

const fixNone = "only the Kubernetes views are available on this cluster"

// onNode finds the datastore of a control-plane node.
func (s *search) onNode() *Found {
	node := ReadNode(s.root)
	if found := s.manifests(node); found != nil {
		return found
	}

	d := node.InUse
	switch {
	case d == nil:
	case d.Datastore == SQLite:
		return s.kine(*d)
	case d.Name == microK8s:
		return s.microK8sEtcd()
	case d.hasIdleEtcdCerts:
		why := "this " + d.Name + " cluster has no embedded etcd on this node"
		if d.Datastore == ExternalDatastore {
			why += ": it uses an external datastore (--datastore-endpoint)"
		}
		s.problem(why, "if the datastore is etcd, pass --etcd-endpoints and its certificates; otherwise "+fixNone)
		return nil
	}

	if found := s.service(node); found != nil {
		return found
	}
	return s.byCertificates(node)
}

// kine returns the socket at which kine serves a SQLite database to the API server.
func (s *search) kine(d Distribution) *Found {
	why := "this " + d.Name + " cluster stores objects in SQLite (kine), not in etcd"
	if d.kineSocket == "" {
		s.problem(why+", and fathom cannot use TLS on kine's socket", fixNone)
		return nil
	}

	socket, _ := filepath.Abs(s.host(d.kineSocket)) // fails only without a working directory
	s.tried = append(s.tried, socket)
	switch err := unix.Access(socket, unix.W_OK); {
	case errors.Is(err, fs.ErrPermission):
		s.problem(why+", and access to "+socket+" is denied", "run fathom as root (sudo)")
	case errors.Is(err, fs.ErrNotExist):
		s.problem(why+", and kine's socket "+socket+" does not exist", "check that "+d.Unit+" is running, then restart fathom")
	default:
		return &Found{Source: d.Name + " (kine on SQLite)", Endpoints: []string{"unix://" + socket}}
	}
	return nil
}

// byCertificates finds etcd by the client certificate of a distribution.
func (s *search) byCertificates(node Node) *Found {
	for _, d := range node.all {
		if d.hasIdleEtcdCerts {
			continue
		}

		for _, onNode := range d.etcdClients {
			files := pair{s.host(onNode.ca), s.glob(onNode.cert), s.glob(onNode.key)}
			s.tried = append(s.tried, files.cert)
			if _, err := os.Stat(files.cert); err != nil {
				s.note(files.cert, err) // the directory cannot be read
				continue
			}
			if _, ok := s.firstUsable([]pair{files}); !ok {
				continue
			}

			endpoint := cmp.Or(d.etcdEndpoint, localEtcd)
			return &Found{
				Source: fmt.Sprintf("%s (%s)", d.Name, files.cert), Endpoints: []string{endpoint},
				CACert: files.ca, Cert: files.cert, Key: files.key,
				Metrics: s.configuredMetrics(d.etcdConfig, endpoint),
			}
		}
	}
	return nil
}

// configuredMetrics returns the metrics URLs in etcd's configuration file, for the local endpoint and for those that the
// member advertises.
func (s *search) configuredMetrics(file, endpoint string) []Metrics {
	if file == "" {
		return nil
	}
	p := &staticPod{flags: map[string]string{}}
	s.configFile(s.host(file), p.flags)
	return p.metrics(append(slices.DeleteFunc(p.localURLs(), func(u string) bool { return Same(u, endpoint) }), endpoint))
}
