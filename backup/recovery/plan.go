// Package recovery recovers etcd on a kubeadm node. It surveys the evidence, decides on the plan that loses least,
// checks it against etcd's preconditions, runs the steps of this node, and waits for those of the others.
// A record on the node lets it resume or roll back after an interruption.
package recovery

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/cluster"
	"fathom/cluster/discover"
	"fathom/watchers/host"
)

// Way is the method of a recovery.
type Way string

// The ways, from the one that loses least.
const (
	Replace    Way = "replace"
	NewCluster Way = "new-cluster"
	Restore    Way = "restore"
)

// Node is the node on which a recovery runs.
type Node struct {
	*host.Host
	Cluster *cluster.Cluster
	Raft    *raft.Monitor // of Cluster; nil if that has no etcd
	Worker  backup.Worker
	WorkDir string // for drills and unpacked snapshots; the directory for temporary files if empty
}

// Request is what the operator has said about a recovery. Every field is optional.
type Request struct {
	Snapshot       string
	PreferSnapshot bool // over this member's own database
	Overwrite      bool // restore Snapshot although etcd has a quorum; it implies PreferSnapshot
	BackupDir      string
	OtherMembers   string // "NAME=PEER-URL,..." or "none"
	Drill          bool   // verify the source of a restore, which starts a process
	Progress       func(step string, done, total int64)
}

// Plan is a recovery with all that its steps need. It is also the record on the node. Its texts are untrusted.
type Plan struct {
	Format int `json:"format"`
	host.Recovery
	Way     Way      `json:"way"`
	Why     string   `json:"why"`   // what is wrong
	Does    string   `json:"does"`  // about it
	Loses   string   `json:"loses"` // by that
	Careful string   `json:"careful,omitempty"`
	Members []string `json:"members,omitempty"` // each other member, with the evidence for it
	Ranking []string `json:"ranking,omitempty"` // the sources of data, the one that loses least first

	// MembershipDoubt says why there may be more members. Such a plan can be printed, but not run.
	MembershipDoubt string `json:"-"`
	// Unverified says why the source of a restore has not passed a drill. Such a plan cannot be run either.
	Unverified string `json:"-"`

	Snapshot       string           `json:"snapshot,omitempty"` // the source of a restore, as a path of this process
	SnapshotOnNode string           `json:"snapshotOnNode,omitempty"`
	Named          string           `json:"named,omitempty"`   // the file that the operator named
	Foreign        string           `json:"foreign,omitempty"` // why the source may not be this cluster's
	Archive        snapfile.Archive `json:"archive,omitzero"`
	NoChecksum     bool             `json:"noChecksum,omitempty"`
	Bump           int64            `json:"bump,omitempty"`
	Revision       int64            `json:"revision,omitempty"` // after the bump
	Disarm         bool             `json:"disarm,omitempty"`   // the CORRUPT alarm

	// SaveFrom is set if the restore overwrites a cluster that has a quorum. That member's snapshot is saved first.
	SaveFrom *host.Member `json:"saveFrom,omitempty"`

	Node      string        `json:"node"`
	Self      host.Member   `json:"self"`
	Stay      []host.Member `json:"stay,omitempty"`    // members that keep the quorum
	Lost      []host.Member `json:"lost,omitempty"`    // members that rejoin without their data
	Dropped   []host.Member `json:"dropped,omitempty"` // members that must be stopped, and do not rejoin
	DataDir   string        `json:"dataDir"`
	Owner     string        `json:"owner,omitempty"` // UID:GID of the data, unless root
	HadData   bool          `json:"hadData"`
	Manifests []string      `json:"manifests"` // of this node's components, etcd's first
	APIPort   string        `json:"apiPort"`
	CA        string        `json:"ca"` // with Cert and Key: for etcdctl
	Cert      string        `json:"cert"`
	Key       string        `json:"key,omitempty"`

	Begun     string   `json:"begun,omitempty"`     // the last step that was
	Stuck     bool     `json:"stuck,omitempty"`     // that step has had no effect
	Done      []string `json:"done,omitempty"`      // steps
	LeftOut   []string `json:"leftOut,omitempty"`   // members that are not to join again
	Back      bool     `json:"back,omitempty"`      // the steps take the recovery back
	Abandoned bool     `json:"abandoned,omitempty"` // see [Node.Abandon]

	request Request
	source  *source // of a new restore
	read    []byte  // the record as it was found; nil for a new plan

	uncompared string // the warning of the latest [checkSameData]
}

// ErrNothing is wrapped by the error that says why there is nothing to recover.
var ErrNothing = errors.New("there is nothing to recover")

// Choose returns the plan that loses least. It changes nothing on the node.
func (n Node) Choose(ctx context.Context, request Request) (*Plan, error) {
	request.PreferSnapshot = request.PreferSnapshot || request.Overwrite

	s, err := n.takeSurvey(ctx, request)
	if err != nil {
		return nil, err
	}

	p, err := n.decideAndDrill(ctx, s)
	if err != nil {
		return nil, err
	}

	p.request = request
	p.SnapshotOnNode = n.pathOnNode(p.Snapshot)
	if request.Snapshot != "" {
		p.Named, _ = filepath.Abs(request.Snapshot) // only compared with the argument of a later run
	}
	p.describeEvidence(s)

	if err := p.checkPreconditions(s); err != nil {
		return nil, err
	}

	// A rejoining member copies from whichever member leads.
	if !p.Disarm {
		if p.uncompared, err = checkSameData(ctx, p.Stay, n.readHashes); err != nil {
			return nil, err
		}
	}

	return p, n.checkRoom(p, s)
}

// decideAndDrill decides again whenever a drill rejects the chosen source.
func (n Node) decideAndDrill(ctx context.Context, s *survey) (*Plan, error) {
	for {
		p := n.newPlan(s.Report)
		if err := p.decide(s); err != nil || p.source == nil {
			return p, err
		}

		if !s.request.Drill {
			p.Unverified = "fathom recover will run a restore drill before changing anything"
		} else if err := n.drillSource(ctx, p.source, s.request); err != nil {
			p.Unverified = err.Error()
		}

		if p.source.usable() {
			return p, context.Cause(ctx)
		}

		n.verifyBest(ctx, s.Evidence, s.sources, s.request)
		s.revision = n.findHighestRevision(ctx, s)
	}
}

func (n Node) newPlan(r *outage.Report) *Plan {
	etcd := r.Manifest(host.Etcd)
	p := &Plan{
		Format:   format,
		Recovery: host.Recovery{Began: time.Now()},
		Node:     r.Name,
		Self:     memberOfManifest(etcd),
		DataDir:  r.DataDir(),
		HadData:  true, // etcd creates the directory at its next start; Run looks once it is stopped
		Owner:    n.findDataOwner(r.DataDir()),
		APIPort:  "6443",
	}

	// The printed etcdctl commands use the credentials with which fathom has connected.
	given := n.Cluster.Options().Etcd
	found, _, _ := discover.Find(discover.Options{
		Endpoints: given.Endpoints, CACert: given.CACert, Cert: given.Cert, Key: given.Key, HostRoot: given.HostRoot, Env: given.Env,
	})
	if found != nil {
		p.CA = n.pathOnNode(found.CACert)
		p.Cert = n.pathOnNode(found.Cert)
		p.Key = n.pathOnNode(found.Key)
	}

	for _, component := range host.Components {
		if manifest := r.Manifest(component); manifest != nil {
			p.Manifests = append(p.Manifests, manifest.File)
		}
	}
	if apiServer := r.Manifest(host.APIServer); apiServer != nil {
		p.APIPort = apiServer.Ports()[0]
	}

	return p
}

// pathOnNode returns the absolute path by which a shell on the node finds a file of this process.
func (n Node) pathOnNode(path string) string {
	root, rootErr := filepath.Abs(n.Path("/"))
	absolute, err := filepath.Abs(path)
	if path == "" || rootErr != nil || err != nil {
		return path
	}

	if within, err := filepath.Rel(root, absolute); err == nil && filepath.IsLocal(within) {
		return "/" + within
	}

	return absolute
}

// leaving returns the members that have to be stopped. Those that do not rejoin come first: etcd counts a member that
// never started against the removal of any other.
func (p *Plan) leaving() []host.Member { return slices.Concat(p.Dropped, p.Lost) }

func (p *Plan) isSelf(member host.Member) bool { return member.SharesPeerURL(p.Self) }

func (p *Plan) overwrites() bool { return p.SaveFrom != nil }

func (p *Plan) isDone(stepID string) bool { return slices.Contains(p.Done, stepID) }
