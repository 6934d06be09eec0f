package logs

import (
	"cmp"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/logline"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/ui/text"
	"fathom/views"
)

// fieldSample is how many of the newest lines offer their keys for completion.
const fieldSample = 200

// workloadOf goes by the pod's name, so that it is the same for a pod's log and for its workload's, and needs no request.
func (p *logsPane) workloadOf(l *text.Line) string {
	writer := p.names.full(l.Prefix)
	workload, _ := p.names.short(cmp.Or(writer.pod, p.opts.Pod))

	return cmp.Or(writer.namespace, p.opts.Namespace) + "/" + workload
}

func (p *logsPane) fieldsOf(l *text.Line) []string {
	if len(p.fields) == 0 {
		return nil
	}

	return p.fields[p.workloadOf(l)]
}

// keepFields narrows a line to the fields with some keys, in their order, and reports whether it has any.
func keepFields(r *logline.Record, keys []string) bool {
	var kept []logline.Field
	for _, key := range keys {
		if field, ok := r.Field(key); ok {
			kept = append(kept, field)
		}
	}

	if saysSomething := len(kept) > 0 || r.Message != ""; len(keys) > 0 && saysSomething {
		r.Fields = kept
	}
	return len(kept) > 0
}

// offeredFields returns the workload of the chosen line or else of the newest structured one, and the keys that it logs.
func (p *logsPane) offeredFields() (workload string, keys []string) {
	sample := p.view.ChosenRecord()
	if len(sample) > 0 {
		workload = p.workloadOf(sample[0])
	}
	for i := p.ring.End(); i > p.ring.First() && len(sample) < fieldSample; i-- {
		sample = append(sample, p.ring.At(i-1))
	}

	for _, line := range sample {
		parsed, ok := logline.Parse(line.Text)
		if !ok || line.Marker {
			continue
		}
		if workload = cmp.Or(workload, p.workloadOf(line)); workload != p.workloadOf(line) {
			continue
		}

		for _, field := range parsed.Fields {
			keys = append(keys, field.Key)
		}
	}

	slices.Sort(keys)
	return workload, slices.Compact(keys)
}

func splitKeys(typed string) []string { return strings.Fields(strings.ReplaceAll(typed, ",", " ")) }

func (p *logsPane) chooseFields() tea.Cmd {
	workload, offered := p.offeredFields()
	if len(offered) == 0 {
		return views.Toast("no fields to choose: the newest lines of this workload are not structured", false)
	}

	return views.Send(pane.AskMsg{
		Label: safe.Sprintf("fields of %s", workload),
		Value: strings.Join(p.fields[workload], " "),
		Hint:  safe.Sprintf("empty for all: %s", strings.Join(offered, " ")),
		Complete: func(typed string) (lines []string) {
			before := typed[:strings.LastIndexAny(typed, " ,")+1]
			for _, key := range offered {
				if strings.HasPrefix(before+key, typed) && !slices.Contains(splitKeys(before), key) {
					lines = append(lines, before+key)
				}
			}
			return lines
		},
		Answer: func(typed string) tea.Cmd {
			p.fields[workload], p.raw = splitKeys(typed), false
			p.env.Memory.SetLogFields(workload, p.fields[workload])
			p.view.Repaint()
			return nil
		},
	})
}

// saidFields says that the newest line lacks some fields, because a choice from weeks ago is easy to forget.
func (p *logsPane) saidFields() string {
	if newest := p.ring.At(p.ring.End() - 1); newest != nil && !p.raw && len(p.fieldsOf(newest)) > 0 {
		return "chosen fields (F)"
	}

	return ""
}
