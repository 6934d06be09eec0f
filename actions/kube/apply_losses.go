package kube

import (
	"context"
	"errors"
	"maps"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/actions/loss"
)

// loses says what data is destroyed with the objects that the latest preview has tried.
func (p *Apply) loses(ctx context.Context, s *loss.Survey, _ actions.Target, _ string) (lines []string, err error) {
	for i, o := range p.Objects() {
		if !loss.PossibleByChange(o.Target) {
			continue
		}
		e := p.expected(i)
		if e.Before == nil {
			continue
		}
		t, before := o.Target, &unstructured.Unstructured{Object: e.Before}
		t.UID = string(before.GetUID())
		lost, failed := s.ByChange(ctx, t, before, &unstructured.Unstructured{Object: e.Stored})
		lines, err = append(lines, actions.Headed(t, lost)...), errors.Join(err, failed)
	}
	return lines, err
}

// expected is [Apply.Effect], except that an object that could not be tried keeps what its file leaves out.
func (p *Apply) expected(i int) actions.Effect {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.tried[i].unpack().Effect
	if p.tried[i].untried && e.Before != nil {
		e.Stored = overlaid(e.Before, e.Stored)
	}
	return e
}

func overlaid(object, fields map[string]any) map[string]any {
	out := maps.Clone(object)
	for name, v := range fields {
		below, isMap := out[name].(map[string]any)
		if over, ok := v.(map[string]any); ok && isMap {
			v = overlaid(below, over)
		}
		out[name] = v
	}
	return out
}
