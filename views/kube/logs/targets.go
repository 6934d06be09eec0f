package logs

import (
	"strings"

	"fathom/ui/pane"
	"fathom/views/kube"
	"fathom/watchers/kinds"
	"fathom/watchers/podlogs"
)

// logsOfTyped resolves ":logs KIND/NAME". Unlike a row, a typed Service has no selector yet.
func logsOfTyped(o pane.Object) (pane.Ref, error) {
	switch o.GVR {
	case kinds.Namespaces():
		return pane.Ref{View: "logs", Namespace: o.Name}, nil
	case kinds.Services():
		return pane.Ref{View: "logs", Namespace: o.Namespace, Object: o, Where: &pane.Where{Label: "service/" + o.Name}}, nil
	default:
		return kube.LogsOfObject(o)
	}
}

// Scope takes a label selector for one of pods, as in ":logs app=web". A filter of another sort is for the lines.
func Scope(r *pane.Ref) {
	if sel, ok := strings.CutPrefix(r.Filter, "-l "); ok && r.Where == nil {
		if of, ok := kube.PodsOf(r.Namespace, sel, sel); ok {
			r.Where, r.Filter = of.Where, ""
		}
	}
}

func (p *logsPane) setOptions() podlogs.SetOptions {
	o := podlogs.SetOptions{
		Namespace: p.opts.Namespace, Container: strings.Join(p.opts.Containers, ""),
		Previous: p.opts.Previous, Since: p.opts.Since, Tail: p.opts.Tail, OnlyNew: p.opts.OnlyNew, Lossless: p.opts.Lossless,
		Masker: &p.masker,
	}
	if w := p.Opened.Where; w != nil {
		o.Within, o.Match = w.Within, w.Match
		o.Workload, _ = kube.WorkloadOf(p.Opened)
		if w.Match == nil && p.Opened.Object.GVR == kinds.Services() {
			o.Service = p.Opened.Object.Name
		}
	}

	return o
}
