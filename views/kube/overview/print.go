package overview

import (
	"cmp"
	"errors"
	"slices"

	"fathom/theme"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/summary"
)

// Print implements Printer. It prints an object for each line, with complete lists. status is the state as text, and level is one of ok,
// info, pending, warning, bad and unknown. value and total are numbers in unit, if there are any.
func (p *overview) Print(bool) (views.Printed, bool, error) {
	d := &p.data
	if !d.api && d.etcd == nil {
		return views.Printed{}, false, errors.New(d.state().Why)
	}
	if !d.answered() {
		return views.Printed{}, false, nil
	}
	now := p.env.Now()
	out := views.Printed{
		Titles: []string{"SECTION", "NAME", "LEVEL", "STATUS", "DETAIL"},
		Keys:   []string{"section", "name", "level", "status", "detail", "namespace", "kind", "value", "total", "unit", "at", "stale"},
	}
	secs := d.sections(p.env.Theme, now)
	for i := range secs {
		s := &secs[i]
		for _, l := range append(s.head, s.list...) {
			out.Rows = append(out.Rows, []string{s.key, l.name, levelWord(l.level), l.status, kube.JoinWith(l.detail, " · ", l.stale)})
			out.Values = append(out.Values, []any{s.key, l.name, levelWord(l.level), l.status, l.detail, l.namespace, l.kind, number64(l.value),
				number64(l.total), l.unit, list.TimeValue(l.at), l.stale != ""})
		}
	}
	return out, true, nil
}

func number64(n *int64) any {
	if n == nil {
		return nil
	}
	return *n
}

func levelWord(s theme.Style) string {
	words := [theme.NumRoles]string{theme.Good: "ok", theme.Info: "info", theme.Gone: "info", theme.Pending: "pending", theme.Warn: "warning", theme.Bad: "bad"}
	return cmp.Or(words[s.Role()], "unknown")
}

// answered reports whether every part has its data, or a reason why there is none.
func (d *overviewData) answered() bool {
	if d.etcd != nil && !d.etcd.Polled && d.etcd.State.Phase == feed.Connecting {
		return false
	}
	if !d.api {
		return true
	}
	if d.pic == nil || d.pic.Gen == 0 || d.plane == nil || d.plane.Livez.At.IsZero() || d.plane.Readyz.At.IsZero() {
		return false
	}
	if slices.ContainsFunc(d.plane.Leases, func(l summary.Lease) bool { return !l.Found && l.Err == "" }) {
		return false
	}
	if d.pic.State.Phase != feed.Connecting {
		for _, st := range d.pic.States {
			if st.Phase == feed.Connecting {
				return false
			}
		}
		return true
	}
	return d.health.Down && d.plane.Livez.Code == 0 // no API server answers
}
