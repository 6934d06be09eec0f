package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/analysis/outage"
)

// objection says why a source is not restored unless the operator names it. It is nil for a good one.
func (s *survey) objection(c *source) error {
	switch {
	case c.pending:
		return errors.New("not verified")
	case !c.usable():
		return cmp.Or(c.rejected, c.unread)
	case c.named:
		return nil
	case c.hasAlarm(pb.AlarmType_CORRUPT):
		return errors.New("has a CORRUPT alarm")
	case c.empty || c.kind == ownDatabase && s.Has(outage.DataLost) != nil:
		return errors.New("contains an empty cluster")
	default:
		return nil
	}
}

// chooseSource returns the best source. A named one yields only to this member's own database.
func (s *survey) chooseSource() (*source, error) {
	named := s.namedSource()
	if named != nil && (s.request.PreferSnapshot || !named.usable()) {
		return named, nil
	}

	own := s.ownSource()
	if errors.Is(own.unread, fs.ErrPermission) {
		return nil, fmt.Errorf("%s cannot be read by this user; run fathom with sudo", own.path)
	}
	if own.unread != nil && s.Has(outage.DataLost) == nil {
		return nil, fmt.Errorf("%s may be intact, but could not be read: %w. "+
			"To continue without it: fathom recover --prefer-snapshot FILE", own.path, own.unread)
	}

	var reasons []string
	for _, c := range s.sources {
		if err := s.objection(c); err != nil {
			reasons = append(reasons, c.path+": "+c.withoutPath(err))
		} else if c.named || c.kind == ownDatabase {
			return c, nil
		} else if named == nil {
			return s.chooseBackup(c)
		}
	}
	if s.backupDirErr != nil {
		reasons = append(reasons, s.backupDirErr.Error())
	}

	others := "If there are other control-plane nodes, list them with --other-members"
	if peers := s.peersToContact(); len(peers) > 0 {
		others = "If the data is intact on " + labels(peers) + ", run fathom recover there"
	}

	return nil, SnapshotNeeded(fmt.Sprintf("fathom found nothing to restore (%s). %s. "+
		"Otherwise specify a snapshot", strings.Join(reasons, "; "), others))
}

// chooseBackup returns the best backup, unless the files do not show which one that is.
func (s *survey) chooseBackup(best *source) (*source, error) {
	if rival := s.findRival(best); rival != nil {
		return nil, describeRivals(best, rival)
	}

	return best, nil
}

func describeRivals(best, rival *source) SnapshotNeeded {
	return SnapshotNeeded(fmt.Sprintf("fathom cannot tell which backup is the newest. %s (revision %d) was modified last, "+
		"but its data gives no reliable time. %s has revision %d, and is newer unless etcd was restored between the two. "+
		"Specify a snapshot", best.path, best.db.revision, rival.path, rival.db.revision))
}

// SnapshotNeeded is a problem that the user can solve by naming a snapshot. Its text ends by asking for one.
type SnapshotNeeded string

func (e SnapshotNeeded) Error() string { return e.WithCommand("fathom recover") }

// WithCommand returns the message for a place where the command is typed differently.
func (e SnapshotNeeded) WithCommand(command string) string {
	return string(e) + ": " + command + " FILE"
}

func (p *Plan) restore(s *survey, why string, chosen *source) error {
	if s.objection(chosen) != nil {
		return s.refuseSource(chosen)
	}

	p.Way = Restore
	p.Why = why
	p.Does = fmt.Sprintf("Restore %s %s.", chosen.kind, chosen.path)
	p.Loses = capitalize(s.describeLoss(chosen)) + "."
	if chosen.kind != ownDatabase {
		p.Loses += " Pods created since then will be stopped."
	}

	p.source = chosen
	p.Snapshot = chosen.path
	p.Foreign = chosen.foreign
	p.Archive = chosen.archive
	p.NoChecksum = !chosen.hasChecksum
	p.Disarm = chosen.hasAlarm(pb.AlarmType_CORRUPT)
	p.Revision = max(s.revision, chosen.db.revision, chosen.db.compacted) + revisionMargin
	p.Bump = p.Revision - chosen.db.revision

	if named := s.namedSource(); named != nil && named != chosen {
		p.caution(named.path + " will not be used, because restoring it would lose more data. To restore it anyway, add --prefer-snapshot.")
	}
	if chosen.empty {
		p.caution(chosen.path + " contains no Deployments or DaemonSets. It may have been saved after the data was lost.")
	}
	if p.Disarm {
		p.caution(chosen.path + " has a CORRUPT alarm, so its data may be corrupt.")
	}
	for _, other := range s.sources {
		if other.db.revision > chosen.db.revision && other.ownership != otherCluster && !other.date.At().IsZero() {
			p.caution(fmt.Sprintf("%s has a higher revision (%d), but will not be used; see Sources.", other.path, other.db.revision))
			break
		}
	}
	p.cautionIfKeysAreMissing(chosen)
	p.cautionIfFull(chosen)
	p.leavePeers(s)

	return nil
}

func (p *Plan) cautionIfFull(c *source) {
	if c.hasAlarm(pb.AlarmType_NOSPACE) {
		p.caution("The database has a NOSPACE alarm. Writes will fail until you compact and defragment etcd, then disarm the alarm in :members.")
	}
}

func (s *survey) refuseSource(c *source) error {
	problem := c.path + " cannot be restored: " + c.withoutPath(s.objection(c))
	if provesUnusable(c.rejected) || errors.Is(c.rejected, errDrillFailed) {
		return SnapshotNeeded(problem + ". Specify another snapshot")
	}

	return errors.New(problem)
}
