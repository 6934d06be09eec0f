package document

import (
	"context"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/keymap"
	"fathom/views"
)

// NextContainerIntent is that of [Document.NextContainer].
const NextContainerIntent keymap.Intent = "describe.container"

type containerKey struct{}

// Container tells a function that reads which container the user wants to see. It is empty for the default one.
func Container(ctx context.Context) string {
	name, _ := ctx.Value(containerKey{}).(string)
	return name
}

// NextContainer reads the text for the next of [Page.Containers], and after the last for the first.
func (d *Document) NextContainer() tea.Cmd {
	switch len(d.containers) {
	case 0:
		return views.Toast("the pod has not been read yet", true)
	case 1:
		return views.Toast("the pod has no other container", false)
	}

	current := max(0, slices.Index(d.containers, d.Opened.Object.Container))
	d.Opened.Object.Container = d.containers[(current+1)%len(d.containers)]
	d.view.Top()

	return d.Refresh()
}
