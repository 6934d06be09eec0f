// Package recovery brings etcd back on a kubeadm node. It chooses the way that loses least, lists its steps, carries out those of this
// node, and waits for the others. A record on the node lets it go on, or back, after it was killed.
package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/outage"
	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers/host"
)

// Way is a way back.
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
	Worker  backup.Worker
	WorkDir string // for drills and unpacked snapshots; the folder for temporary files if empty
}

// Plan is a way back with all that its steps need. It is also the record on the node.
type Plan struct {
	Format int `json:"format"`
	host.Recovery
	Way   Way    `json:"way"`
	Why   string `json:"why"`   // what is wrong
	Does  string `json:"does"`  // about it
	Loses string `json:"loses"` // by that
	// Foreign says why the snapshot may not be this cluster's. It is empty if it is.
	Foreign  string `json:"foreign,omitempty"`
	Careful  string `json:"careful,omitempty"`
	Snapshot string `json:"snapshot,omitempty"`

	Node      string        `json:"node"`
	Self      host.Member   `json:"self"`
	Stay      []host.Member `json:"stay,omitempty"` // members that keep the quorum
	Lost      []host.Member `json:"lost,omitempty"` // members that join again without their data
	DataDir   string        `json:"dataDir"`
	HadData   bool          `json:"hadData"`
	Manifests []string      `json:"manifests"` // of this node's components, etcd's first
	APIPort   string        `json:"apiPort"`
	CA        string        `json:"ca"` // and Cert: for etcdctl
	Cert      string        `json:"cert"`

	Begun   string   `json:"begun,omitempty"`   // the last step that was
	Stuck   bool     `json:"stuck,omitempty"`   // that step has had no effect
	Done    []string `json:"done,omitempty"`    // steps
	LeftOut []string `json:"leftOut,omitempty"` // members that are not to join again
	Back    bool     `json:"back,omitempty"`    // the steps take the recovery back

	read []byte // the record as it was found; nil for a new plan
}

// ErrNothing is wrapped by the error that says why there is nothing to recover.
var ErrNothing = errors.New("there is nothing to recover")

// mundane are the causes that no recovery cures, and that would make it fail.
var mundane = []string{outage.DiskFull, outage.Expired, outage.Shadowed, outage.BadManifest, outage.NoManifest, outage.BadFlag, outage.NoFile,
	outage.PortTaken, outage.Frozen, outage.RuntimeDown, outage.KubeletDown, outage.NoSpace, outage.Webhook}

// Choose looks at the node, and returns the way back that loses least. snapshot is the file that the user has named, and newest the
// one to take otherwise. Both may be empty. It changes nothing, and starts no process but journalctl.
func (n Node) Choose(ctx context.Context, snapshot, newest string) (*Plan, error) {
	r := outage.Explain(n.Look(ctx))
	if err := n.hindrance(r); err != nil {
		return nil, err
	}
	var saved *snapshotFacts
	if file := cmp.Or(snapshot, newest); file != "" {
		saved = n.examine(ctx, file)
		saved.named = snapshot != ""
	}
	former := n.formerMembers(ctx, r, saved)
	if len(former) > 0 { // they may still have a quorum
		n.reach(former)
		r = outage.Explain(n.Look(ctx))
	}
	p := n.newPlan(r)
	if err := p.decide(r, former, saved); err != nil {
		return nil, err
	}
	return p, n.room(p, saved)
}

// decide chooses the way. former are members that etcd may no longer list, and saved may be nil.
func (p *Plan) decide(r *outage.Report, former []host.Member, saved *snapshotFacts) error {
	listed := slices.DeleteFunc(slices.Clone(r.Store.Members), r.IsLocal)
	othersLead := slices.ContainsFunc(listed, func(m host.Member) bool { return m.Leader != 0 })
	own, broken := r.Local(), r.Has(outage.DataLost, outage.DataDamaged, outage.Removed)
	if exits := r.Has(outage.Exits); broken == nil && exits != nil && exits.Part == host.Etcd && (saved != nil && saved.named || othersLead) {
		broken = exits
	}
	switch {
	case broken != nil && broken.Cause != outage.DataLost && own != nil && own.Answers: // an alarm, which does not say who is wrong
		return fmt.Errorf("%s %s", broken.Why, broken.Next)
	case broken != nil && othersLead:
		p.replace(broken.Why, listed, p.Self)
		return nil
	case broken == nil && r.Store.Quorum():
		return p.replaceOthers(r)
	case broken == nil && r.Has(outage.NoQuorum) == nil:
		return errors.New("fathom does not know what is wrong with etcd, so it offers no recovery. " + first(r) + " If its data is damaged, name a snapshot: fathom recover FILE")
	}
	if err := newer(listed, own, broken != nil); err != nil {
		return err
	}
	p.Lost = slices.DeleteFunc(merged(listed, former), func(m host.Member) bool { return m.Name == "" }) // one that was never started has no name
	if len(p.Lost) == 0 {
		p.Careful = "fathom knows of no other member. If this cluster has more control-plane nodes, run fathom recover on one of those first."
	}
	if broken == nil {
		p.newCluster(r.Has(outage.NoQuorum).Why)
		return nil
	}
	if broken.Cause == outage.Exits {
		p.Careful = strings.TrimSpace("No damage of the data was seen, so a restore may lose writes without curing anything. " + p.Careful)
	}
	return p.restore(r, broken.Why, saved)
}

func first(r *outage.Report) string {
	if len(r.Causes) == 0 {
		return "It has found no cause."
	}
	return r.Causes[0].Why
}

// hindrance says why no recovery can be planned here.
func (n Node) hindrance(r *outage.Report) error {
	for _, c := range r.Causes {
		if c.Down() && slices.Contains(mundane, c.Cause) {
			return fmt.Errorf("a recovery would not help with this. %s %s", c.Why, c.Next)
		}
	}
	switch m := r.Manifest(host.Etcd); {
	case n.Distribution != host.Kubeadm:
		return fmt.Errorf("fathom recovers only kubeadm's nodes. %s has its own way: stop it on all servers, then run %s server --cluster-reset, "+
			"with --cluster-reset-restore-path=FILE for a snapshot", n.Distribution, n.KubeletProgram())
	case r.Unknown[host.OfManifests] != "":
		return errors.New(r.Unknown[host.OfManifests])
	case m == nil || m.Flags["name"] == "" || !n.editable(m.File) || m.Flags["wal-dir"] != "":
		return errors.New("etcd does not run here as kubeadm sets it up: as a static pod with --name, --initial-cluster and all its data in --data-dir")
	case !n.HasEtcd():
		return errors.New("fathom is not connected to this node's etcd: start it without --no-etcd, --etcd-endpoints and ETCDCTL_ENDPOINTS")
	}
	return nil
}

// editable reports whether a manifest has the two lines that the steps edit with sed.
func (n Node) editable(manifest string) bool {
	text, _ := os.ReadFile(n.Path(manifest))
	return len(regexp.MustCompile(`(?m)^ *- .?--(data-dir|initial-cluster)=`).FindAll(text, -1)) == 2
}

func (n Node) newPlan(r *outage.Report) *Plan {
	m := r.Manifest(host.Etcd)
	p := &Plan{Format: format, Recovery: host.Recovery{Began: time.Now()}, Node: r.Name, DataDir: r.DataDir(), HadData: n.Exists(r.DataDir() + "/member"),
		Self:    host.Member{Name: m.Flags["name"], PeerURLs: m.URLs("initial-advertise-peer-urls"), ClientURLs: m.URLs("advertise-client-urls")},
		APIPort: "6443", CA: m.Paths["trusted-ca-file"], Cert: r.Credentials.Etcd}
	for _, c := range host.Components {
		if m := r.Manifest(c); m != nil {
			p.Manifests = append(p.Manifests, m.File)
		}
	}
	if api := r.Manifest(host.APIServer); api != nil {
		p.APIPort = api.Ports()[0]
	}
	return p
}

func (p *Plan) replace(why string, stay []host.Member, lost ...host.Member) {
	p.Way, p.Why, p.Stay, p.Lost = Replace, why, stay, lost
	p.Does = fmt.Sprintf("Replace %s: it leaves the cluster, joins again as a learner, and gets the data from %s.", names(lost), names(stay))
	p.Loses = "Nothing: the other members have a quorum, and all data."
}

// replaceOthers plans for a cluster with a quorum, whose member on this node is not broken.
func (p *Plan) replaceOthers(r *outage.Report) error {
	var stay, lost []host.Member
	for _, m := range r.Store.Members {
		if m.Answers {
			stay = append(stay, m)
		} else if !r.IsLocal(m) && m.Name != "" {
			lost = append(lost, m)
		}
	}
	if len(lost) == 0 {
		return fmt.Errorf("%w: etcd has a quorum. To get deleted objects back from a snapshot, open it: fathom --source FILE", ErrNothing)
	}
	p.replace("No answer comes from "+names(lost)+". If it can be started again with its data, do that instead.", stay, lost...)
	return nil
}

// newer refuses to go on here if another member has more.
func newer(others []host.Member, own *host.Member, broken bool) error {
	for _, m := range others {
		if m.Answers && (broken || own != nil && m.Applied > own.Applied) {
			return fmt.Errorf("%s has newer data than this node: run fathom recover there, which loses less", m.Name)
		}
	}
	return nil
}

func (p *Plan) newCluster(why string) {
	p.Way, p.Why = NewCluster, why+" If "+cmp.Or(names(p.Lost), "the others")+" can be started again, do that instead: it loses nothing."
	p.Does = "Make a new cluster from a copy of " + p.Self.Name + "'s data, which the others then join."
	p.Loses = "Writes that only the other members had received. A write that had not been confirmed to its client may take effect."
}

func (p *Plan) restore(r *outage.Report, why string, s *snapshotFacts) error {
	if s == nil {
		return errors.New(why + " No other member is known to answer. If there are more control-plane nodes, run fathom recover on one of those. " +
			"Otherwise the way back is a snapshot. Name one: fathom recover FILE")
	}
	if err := cmp.Or(s.err, readable(r.Manifest(host.Etcd).Image, s.storage)); err != nil {
		return err
	}
	p.Way, p.Why, p.Snapshot, p.Foreign = Restore, why, s.file, s.foreign
	if len(p.Lost) > 0 {
		p.Why += " If " + names(p.Lost) + " still has its data, fathom recover on that node loses less."
	}
	p.Does = "Restore " + s.file + ", after a drill of it."
	p.Loses = fmt.Sprintf("Everything that was written after %s, which is %s before this plan. Pods that were made since then are stopped.",
		s.saved.Local().Format("2006-01-02 15:04:05 MST"), figure.Age(max(0, r.At.Sub(s.saved))))
	return nil
}

// logRoom is what a member needs besides its database: two files of its log, and some to spare.
const logRoom = 160 << 20

// room checks that the new data fits beside the old.
func (n Node) room(p *Plan, s *snapshotFacts) error {
	need := int64(logRoom)
	if p.Way == Restore {
		need += s.size
	} else {
		_ = filepath.WalkDir(n.Path(p.member()), func(file string, d fs.DirEntry, _ error) error { // what cannot be read makes the copy fail
			if d != nil && (p.Way == NewCluster || d.Name() == "db") {
				if info, err := d.Info(); err == nil {
					need += info.Size()
				}
			}
			return nil
		})
	}
	free, err := snapfile.Free(n.Path(p.DataDir))
	if err != nil {
		free, err = snapfile.Free(n.Path(path.Dir(p.DataDir)))
	}
	if err == nil && free < need {
		return fmt.Errorf("%s has %s free, and the recovery needs %s, because it keeps the old data: free some space there", p.DataDir, figure.Bytes(free), figure.Bytes(need))
	}
	return err
}

func names(members []host.Member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.Name)
	}
	return strings.Join(all, " and ")
}
