package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

const notAsked = "Secret values were not read (use --read-secrets)."

// HistoryCheck is the ID of the check of old revisions.
const HistoryCheck = "history-in-clear"

// storedChecks are about encryption at rest. All but the first are what only etcd shows.
var storedChecks = []*Check{
	{ID: "encryption", Title: "Encryption at rest is configured for Secrets", Severity: finding.Critical, CIS: "1.2.27", scope: ownPlane,
		Problem: "Secrets are not encrypted at rest",
		Fix:     "Start kube-apiserver with --encryption-provider-config, listing an encryption provider (not identity) first for secrets. Then rewrite all Secrets.",
		run:     encryption},
	{ID: "stored-in-clear", Title: "etcd stores no unencrypted Secrets", Severity: finding.Critical, scope: ownPlane, needs: []part{census},
		Problem: "etcd stores Secrets or other sensitive objects unencrypted",
		Fix:     "Enable encryption at rest, then rewrite the objects: kubectl get secrets -A -o json | kubectl replace -f -",
		run: byResource(func(_ *judge, _ schema.GroupResource, s *stored.Values) remark {
			return ofTally(s.Seals[stored.Clear], "unencrypted", s)
		})},
	{ID: "stored-under-old-key", Title: "All encrypted values use the current key", Severity: finding.Warning, scope: ownPlane, needs: []part{census},
		Problem: "Values in etcd are not encrypted with the current key",
		Fix:     "Rewrite the objects before removing the old key: kubectl get RESOURCE -A -o json | kubectl replace -f -", run: byResource(oldKeys)},
	{ID: HistoryCheck, Title: "etcd's history contains no unencrypted Secrets", Severity: finding.Critical, scope: ownPlane, needs: []part{census},
		Problem: "etcd's history contains unencrypted sensitive data",
		Fix:     "Compact etcd, then defragment every member (etcdctl, or :members in fathom).", run: history},
	{ID: "backups-in-clear", Title: "No known backup contains unencrypted Secrets", Severity: finding.Critical, scope: ownPlane, needs: []part{census},
		Problem: "Backups contain unencrypted sensitive data",
		Fix:     "Once etcd is fully encrypted, save a new snapshot and destroy the old ones. Rotate the Secrets if anyone else had access to the old snapshots.", run: backupsInClear},
}

const encryptionFlag = "encryption-provider-config"

func encryption(j *judge) {
	if len(j.remarks["encryption"]) > 0 {
		noted("encryption", "operator condition")(j)
		return
	}

	byFlags(func(j *judge, s *server) remark { _, m := j.writesWith(s); return m }, host.APIServer)(j)
}

// writesWith returns the seal with which a server writes Secrets, if it is that of a static key. The keys themselves are not decoded.
func (j *judge) writesWith(s *server) (seal string, m remark) {
	if s.flags[encryptionFlag] == "" {
		return "", failure("--"+encryptionFlag, "The flag is not set, so Secrets are stored unencrypted in etcd and its backups.")
	}
	config, m := parsed[struct {
		Resources []struct {
			Resources []string
			Providers []map[string]struct{ Keys []struct{ Name string } }
		}
	}](j, s, encryptionFlag)
	if m.why != "" {
		return "", m
	}
	for _, r := range config.Resources { // the first that matches counts
		if len(r.Providers) == 0 || !slices.ContainsFunc(r.Resources, func(name string) bool { return slices.Contains([]string{"secrets", "secrets.", "*.", "*.*"}, name) }) {
			continue
		}
		for provider, p := range r.Providers[0] {
			if len(p.Keys) > 0 {
				seal = stored.Seal(provider, p.Keys[0].Name)
			}
			return seal, unless(provider != "identity", "--"+encryptionFlag, "The first provider for secrets is identity, which does not encrypt.")
		}
	}
	return "", failure("--"+encryptionFlag, "%s does not list secrets under resources.", s.flags[encryptionFlag])
}

type backupCensus struct {
	Backup
	*stored.Census // nil after an error
	err            error
}

// mostBackups is how many are opened: the oldest, and the newest ones.
const mostBackups = 10

func (e *evidence) readStored(ctx context.Context) {
	if e.Backups != nil {
		e.backups, e.backupsErr = e.Backups(ctx)
	}
	from := e.Source.Choice().From
	if from == nil && e.etcd != nil && e.Source != nil {
		from = e.Source.Running()
	}
	switch {
	case from == nil || !from.Offers().Has(watchers.EtcdKeys):
		e.unread[census] = "Not connected to this cluster's etcd. Run the audit on a control-plane node, or on a snapshot with --source FILE."
		return
	case !e.Secrets:
		e.unread[census] = notAsked
		return
	}
	count := func(o *stored.Origin) (*stored.Census, error) {
		return o.Census(ctx, func(n int) { e.doing("reading " + o.Name + ": " + counted(n, "value")) })
	}
	var err error
	e.census, err = count(from)
	e.failedInEtcd(census, "read "+from.Name, err)
	for i, b := range e.backups {
		if i < mostBackups-1 || i == len(e.backups)-1 {
			e.doing("opening " + b.Path)
			c := backupCensus{Backup: b}
			var file *stored.Origin
			if file, c.err = e.Source.Open(ctx, b.Path); c.err == nil {
				e.backups[i].Date = cmp.Or(file.Date, b.Date) // an archive has been unpacked now
				c.Census, c.err = count(file)
				file.Close()
			}
			e.warn(someBackup, "read "+b.Path, c.err)
			e.inBackup = append(e.inBackup, c)
		}
	}
}

// confidential returns the resources that are to be encrypted, and have or had values.
func confidential(c *stored.Census) []schema.GroupResource {
	all := slices.SortedFunc(maps.Keys(c.Resources), func(a, b schema.GroupResource) int { return cmp.Compare(a.String(), b.String()) })
	return slices.DeleteFunc(all, func(r schema.GroupResource) bool { return !c.Resources[r].Confidential() })
}

func (e *evidence) inEtcd(r schema.GroupResource) object {
	o := object{kind: "etcd", name: r.String(), source: e.origin}
	if e.isLive() {
		o.source, o.place = "etcd", Place{View: "keys"}
	}
	return o
}

func byResource(look func(*judge, schema.GroupResource, *stored.Values) remark) func(*judge) {
	return func(j *judge) {
		var seen []string
		for _, r := range confidential(j.census) {
			s := j.census.Resources[r]
			j.say(j.inEtcd(r), look(j, r, s))
			for _, seal := range slices.Sorted(maps.Keys(s.Seals)) {
				seen = append(seen, fmt.Sprintf("%s %s (%s)", figure.Count(s.Seals[seal].Count), r, seal))
			}
		}
		j.pass(j.inEtcd(schema.GroupResource{}).source, "Stored: %s.", cmp.Or(figure.Some(seen, 6), "no Secrets"))
	}
}

func ofTally(t *stored.Tally, how string, s *stored.Values) remark {
	if t == nil {
		return remark{}
	}
	all := 0
	for _, other := range s.Seals {
		all += other.Count
	}
	return failure("", "%s of %s stored %s: %s.", figure.Count(t.Count), counted(all, "value"), how, examples(*t))
}

func examples(t stored.Tally) string {
	if len(t.Names) < 3 || t.Count == len(t.Names) {
		return strings.Join(t.Names, ", ")
	}
	return strings.Join(t.Names, ", ") + " and others"
}

// oldKeys takes for the current key that of the configuration or, where that cannot be read, that of the newest value.
func oldKeys(j *judge, r schema.GroupResource, s *stored.Values) remark {
	current, known, whys := s.Newest, false, []string(nil)
	for _, server := range j.serversOf(host.APIServer) {
		if seal, _ := j.writesWith(server); seal != "" && r.String() == "secrets" {
			current, known = seal, true
		}
	}
	for _, seal := range slices.Sorted(maps.Keys(s.Seals)) {
		if seal != current && seal != stored.Clear {
			whys = append(whys, ofTally(s.Seals[seal], "with "+seal, s).why)
		}
	}
	if len(s.Seals) == 0 || len(s.Seals) == 1 && s.Seals[stored.Clear] != nil {
		return remark{status: NotApplicable, why: "No values are encrypted."}
	}
	if len(whys) == 0 && !known {
		return doubt("", "All encrypted values use %s. The current key could not be determined from the API server's configuration.", current)
	}
	return unless(len(whys) == 0, "", strings.Join(whys, " ")+" New writes use "+current+".")
}

func history(j *judge) {
	for _, r := range confidential(j.census) {
		former := j.census.Resources[r].OldRevisions
		j.say(j.inEtcd(r), unless(former.Count == 0, "old revisions", figure.IsAre(former.Count, "old revision")+" still stored unencrypted: "+examples(former)+"."))
	}
	o := j.inEtcd(resources[secrets].GVR.GroupResource())
	j.say(o, unless(j.census.FreedSecrets <= 0, "free pages", figure.IsAre(j.census.FreedSecrets, "Secret")+" still unencrypted in database pages freed by compaction."))
	also := "."
	if j.census.FreedSecrets < 0 {
		also = ". They may also remain in free pages until the member is defragmented."
	}
	j.pass(o.source, "No unencrypted old revisions found. A member's WAL and older backups may still contain some%s", also)
}

func backupsInClear(j *judge) {
	if len(j.inBackup) == 0 {
		j.unknown(j.noBackup())
	}
	each(j, "backup", j.inBackup, func(b backupCensus) (object, remark) {
		if b.err != nil {
			return b.object(), doubt("", "Cannot read the snapshot: %v.", b.err)
		}
		present, old := 0, b.FreedSecrets
		for _, r := range confidential(b.Census) {
			s := b.Resources[r]
			if old += s.OldRevisions.Count; s.Seals[stored.Clear] != nil {
				present += s.Seals[stored.Clear].Count
			}
		}
		return b.object(), unless(present+old == 0, "", fmt.Sprintf("The snapshot contains unencrypted data: %s and %s.", counted(present, "value"), counted(old, "old revision")))
	})

	if len(j.inBackup) < len(j.backups) {
		j.markIncomplete(fmt.Sprintf("Only %d of %d backups were checked. Audit the others with --source FILE.", len(j.inBackup), len(j.backups)))
	} else if len(j.backups) > 0 && j.backupsErr != nil {
		j.markIncomplete(j.noBackup())
	}
}

func (e *evidence) noBackup() string {
	if !e.isLive() {
		return "Backups cannot be checked when auditing a snapshot or dump."
	}
	if e.backupsErr != nil {
		return fmt.Sprintf("The backups could not be listed: %v.", e.backupsErr)
	}
	return "No snapshot found. Only snapshots saved by fathom or stored in --backup-dir are counted."
}

func (b Backup) object() object {
	return object{kind: "snapshot", name: b.Path[strings.LastIndexByte(b.Path, '/')+1:], source: b.Path, place: Place{View: "backups"}}
}
