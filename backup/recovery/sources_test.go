package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/util/cert"

	"fathom/analysis/outage"
	"fathom/cluster"
	"fathom/test/kit/testsnapshot"
	"fathom/watchers/host"
)

// backupDir is a backup directory on a node that has lost etcd's data.
type backupDir struct {
	t       *testing.T
	node    Node
	request Request
	ca      []byte
	now     time.Time
	copies  int
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCA(t *testing.T) []byte {
	ca, _, err := cert.GenerateSelfSignedCertKey("kubernetes", nil, nil)
	must(t, err)
	return ca
}

func newBackupDir(t *testing.T) *backupDir {
	d := &backupDir{t: t, request: Request{BackupDir: t.TempDir()}, ca: newCA(t), now: time.Now().Truncate(time.Second)}

	root := t.TempDir()
	for file, content := range map[string][]byte{"pki/ca.crt": d.ca, "manifests/etcd.yaml": nil} {
		path := filepath.Join(root, "etc/kubernetes", file)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, content, 0o600))
	}

	c, err := cluster.OpenEtcd(cluster.EtcdOptions{Endpoints: []string{"unix://" + root + "/none"}, HostRoot: root})
	must(t, err)
	t.Cleanup(c.Close)

	d.node = Node{Host: host.Find(c), WorkDir: t.TempDir()}
	return d
}

// snapshot is one of the cluster with a CA. Its file is newer than the one before, as cp leaves them.
func (d *backupDir) snapshot(ca []byte, daysAgo, revision int) testsnapshot.Snapshot {
	const rootCA = `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"kube-root-ca.crt"},"data":{"ca.crt":%q}}`

	d.copies++
	return testsnapshot.Snapshot{
		Revision: revision,
		PeerURL:  "https://a:2380",
		Modified: d.now.Add(time.Duration(d.copies) * time.Second),
		Writes: []testsnapshot.Write{
			{Key: "/registry/namespaces/kube-system", Value: `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system"}}`},
			{Key: "/registry/configmaps/kube-system/kube-root-ca.crt", Value: fmt.Sprintf(rootCA, ca)},
			testsnapshot.ConfigMap("kubeadm-config", d.now.AddDate(0, 0, -daysAgo)),
		},
	}
}

func (d *backupDir) save(name string, s testsnapshot.Snapshot) string {
	return s.Save(d.t, filepath.Join(d.request.BackupDir, name))
}

// copyWeek copies in the order of the names, so Friday's snapshot, which is the newest, has the oldest file.
func (d *backupDir) copyWeek(extension string) {
	daysAgo := map[string]int{"sat": 7, "sun": 6, "mon": 5, "tue": 4, "wed": 3, "thu": 2, "fri": 1}
	for _, day := range []string{"fri", "mon", "sat", "sun", "thu", "tue", "wed"} {
		d.save(day+extension, d.snapshot(d.ca, daysAgo[day], 100-daysAgo[day]))
	}
}

func (d *backupDir) survey() *survey {
	evidence := &host.Evidence{At: d.now, Files: []host.Manifest{{Component: host.Etcd, Image: "etcd:3.6.4-0"}}}

	sources, err := d.node.findSources(d.t.Context(), evidence, d.request)
	must(d.t, err)
	return &survey{Report: &outage.Report{Evidence: evidence}, request: d.request, sources: sources}
}

// expect checks the choice, how many backups were read whole, and what the plan says about the sources.
func (d *backupDir) expect(s *survey, name string, verified int, texts ...string) {
	d.t.Helper()

	chosen, err := s.chooseSource()
	must(d.t, err)

	p := &Plan{Way: Restore, source: chosen}
	p.rankSources(s)
	ranking := strings.ReplaceAll(strings.Join(p.Ranking, "\n"), d.request.BackupDir+"/", "")

	read := slices.DeleteFunc(slices.Clone(s.sources), func(c *source) bool { return c.pending || c.kind == ownDatabase })
	if filepath.Base(chosen.path) != name || len(read) != verified {
		d.t.Errorf("chose %s after reading %d files, want %s after %d:\n%s", chosen.path, len(read), name, verified, ranking)
	}

	for _, text := range texts {
		if !strings.Contains(ranking, text) {
			d.t.Errorf("no %q in:\n%s", text, ranking)
		}
	}
}

func TestCopiedSnapshotsAreRankedByTheirData(t *testing.T) {
	d := newBackupDir(t)
	d.copyWeek(".db")

	s := d.survey()
	d.expect(s, "fri.db", 1, "[passed over] snapshot thu.db: revision 98, data from ", "not newer than fri.db", "sat.db")

	s.sources[0].rejected = errDrillFailed
	d.node.verifyBest(t.Context(), s.Evidence, s.sources, s.request)
	d.expect(s, "thu.db", 2, "[rejected] snapshot fri.db: restore drill failed", "not newer than thu.db")
}

func TestCopiedArchivesAreAllUnpacked(t *testing.T) {
	d := newBackupDir(t)
	d.copyWeek(".db.gz")

	d.expect(d.survey(), "fri.db.gz", 7)
}

func TestAnOldArchiveIsNotUnpacked(t *testing.T) {
	d := newBackupDir(t)
	d.save("new.db.gz", d.snapshot(d.ca, 1, 20))

	old := d.snapshot(d.ca, 2, 10)
	old.Modified = d.now.AddDate(0, 0, -2)
	d.save("old.db.gz", old)

	d.expect(d.survey(), "new.db.gz", 1, "[passed over] snapshot old.db.gz: file time ")
}

func TestDamagedAndForeignFilesDoNotHideTheBest(t *testing.T) {
	d := newBackupDir(t)
	d.save("ours.db", d.snapshot(d.ca, 30, 50))
	d.save("before-restore.db", d.snapshot(d.ca, 31, 9000))

	other := newCA(t)
	for i := range 25 {
		d.save(fmt.Sprintf("staging-%d.db", i), d.snapshot(other, i, 5000-i))
	}

	cut := d.save("cut.db", d.snapshot(d.ca, 1, 60))
	must(t, os.Truncate(cut, int64(2*os.Getpagesize())))

	d.expect(d.survey(), "ours.db", 27, "[rejected] snapshot cut.db", "[from another cluster, unverified] snapshot staging-0.db",
		"older than ours.db, so its higher revision is from before a restore")
}

func TestAFileOfUnknownOwnershipDoesNotHideTheBest(t *testing.T) {
	d := newBackupDir(t)
	d.save("ours.db", d.snapshot(d.ca, 2, 50))

	unproved := d.snapshot(nil, 1, 5000)
	unproved.PeerURL = "https://x:2380"
	d.save("unproved.db", unproved)

	d.expect(d.survey(), "ours.db", 2, "no member in common with this cluster")
}

func TestManyOlderSnapshotsAreCounted(t *testing.T) {
	d := newBackupDir(t)
	for i := range maxListedOlder + 6 {
		d.save(fmt.Sprintf("%d.db", i), d.snapshot(d.ca, i, 100-i))
	}

	d.expect(d.survey(), "0.db", 1, "snapshot 10.db", "5 older files, back to 15.db")
}

func TestANamedSnapshotLimitsTheReading(t *testing.T) {
	d := newBackupDir(t)
	d.copyWeek(".db.gz")
	d.request.Snapshot = filepath.Join(d.request.BackupDir, "sat.db.gz")

	d.expect(d.survey(), "sat.db.gz", 1+maxVerifiedBesideNamed, "you have named another snapshot")
}
