package views

import (
	"context"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/ui/pane"
)

// Progressor is a pane that reads for long.
type Progressor interface {
	// Progress says how far it is, in fathom's own words. It is empty unless the pane is reading.
	Progress() string
}

type progressKey struct{}

// WithProgress makes [Print] report a pane's progress, and "" before it writes or fails.
func WithProgress(ctx context.Context, report func(text string)) context.Context {
	return context.WithValue(ctx, progressKey{}, report)
}

func reportProgress(ctx context.Context, p pane.Pane, done bool) {
	report, wanted := ctx.Value(progressKey{}).(func(string))
	progressor, able := p.(Progressor)

	switch {
	case !wanted:
	case done:
		report("")
	case able:
		report(progressor.Progress())
	case p.State().Loaded > 0 && p.State().Loading():
		report("loading: " + figure.Plural(p.State().Loaded, "object"))
	default:
		report(safe.String(p.State().Doing).String())
	}
}
