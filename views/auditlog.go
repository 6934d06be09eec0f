package views

import (
	"errors"
	"strings"

	"fathom/watchers/auditlog"
)

// HasNamedAuditLog reports whether --audit-log was given, which applies to the first context.
func (e *Env) HasNamedAuditLog() bool {
	return e.Cluster != nil && len(e.Cluster.Options().AuditLogs) > 0
}

// LacksAuditLog says why there is no audit log to look for, or returns nil.
func (e *Env) LacksAuditLog() error {
	present := e.Present()

	switch {
	case e.HasNamedAuditLog():
		return nil
	case !present.OfHost || e != present && e.Past() == nil: // a file may be of another cluster
		return errors.New("this requires the API server's audit log: pass --audit-log FILE, or run fathom on a control-plane node")
	case strings.Contains(e.Cluster.Identity().User, " as "):
		return errors.New("with --as, the node's audit log is not read, because it bypasses RBAC; name it with --audit-log")
	default:
		return nil
	}
}

// AuditLog finds the files of the cluster's audit log.
func (e *Env) AuditLog() (auditlog.Log, error) {
	if err := e.LacksAuditLog(); err != nil {
		return auditlog.Log{}, err
	}
	if e.HasNamedAuditLog() {
		return auditlog.Named(e.Cluster.Options().AuditLogs...)
	}

	return e.Present().Host.AuditLog()
}
