package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/analysis/history"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/safe"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// SaveFormats implements views.Saver.
func (p *faultList) SaveFormats() safe.Text { return safe.Lit(".md (hand-over) .txt .csv .json .yaml") }

// SaveAs implements views.Saver.
func (p *faultList) SaveAs(extension string) (_ views.FileContent, ok bool) {
	view, isOpen := p.Search.(withEnded)
	if extension != ".md" || !isOpen {
		return views.FileContent{}, false
	}

	h := &handover{env: p.Env, namespace: p.Opened.Namespace, state: p.State(), notes: []string{p.doubt.Text}}
	marked, what := list.Marked[*diagnosis.Entry](p.Pane), "a hand-over of all incidents"
	if len(marked) > 0 {
		what, h.notes = "a hand-over of the marked incidents", append(h.notes, "Only the marked incidents are listed.")
	}

	return views.FileContent{What: what, Write: func(ctx context.Context, w io.Writer) error { return h.write(ctx, w, view.All(marked...)) }}, true
}

// handover is what the next person on call needs to know of some incidents, in Markdown.
type handover struct {
	env       *views.Env
	namespace string
	state     feed.State
	notes     []string // on what is missing

	masker  *mask.Exporter
	journal []history.JournalRecord
	page    strings.Builder
}

func (h *handover) write(ctx context.Context, w io.Writer, incidents []diagnosis.Incident) error {
	ctx, cancel := context.WithTimeout(ctx, 3*views.ReadTimeout)
	defer cancel()

	h.readJournal(ctx)
	h.learnSecrets(ctx, incidents)

	h.writeHeader(incidents)
	for i, incident := range incidents {
		h.writeIncident(i+1, incident)
		h.writeChanges(ctx, incident)
	}

	_, err := io.WriteString(w, h.page.String())
	return err
}

func (h *handover) readJournal(ctx context.Context) {
	read := h.env.History().Journal
	if read == nil {
		return
	}

	var err error
	if h.journal, err = read(ctx); err != nil {
		h.notes = append(h.notes, "The journal could not be read: "+err.Error()+".")
	}
}

// line writes fathom's own markup, and then an untrusted text. It writes nothing if that is empty.
func (h *handover) line(markup, text string) {
	if text != "" {
		h.page.WriteString(markup + views.EscapeMarkdown(h.masker.Text(text)) + "\n")
	}
}

func stamp(t time.Time) string {
	if t.IsZero() {
		return "unknown"
	}

	return t.UTC().Format(time.DateTime + " MST")
}

func (h *handover) writeHeader(incidents []diagnosis.Incident) {
	open := 0
	for _, incident := range incidents {
		if incident.Row.IsOpen() {
			open++
		}
	}

	id := h.env.Cluster.Identity()
	source := cmp.Or(id.Context, id.Server, "the cluster")
	if h.env != h.env.Present() { // a file may be of another cluster
		source = "a saved state"
	}

	h.line("# Hand-over: ", source)
	h.line("\n- As of: ", stamp(h.env.AsOf()))
	h.line("- Namespaces: ", cmp.Or(strings.Join(h.state.ReadIn.Names(), ", "), h.namespace, "all"))
	h.line("- Incidents: ", fmt.Sprintf("%d, of which %d open", len(incidents), open))

	switch {
	case h.state.Phase == feed.Stale:
		h.line("- Stale since: ", stamp(h.state.Since)+" ("+h.state.Why+")")
	case h.state.Partial || h.state.Phase != feed.Live || h.state.Doing != "":
		h.line("- Incomplete: ", cmp.Or(h.state.Why, "still loading"))
	}
	for _, note := range h.notes {
		h.line("- Note: ", note)
	}
}

func (h *handover) writeIncident(number int, incident diagnosis.Incident) {
	row, root := incident.Row, incident.Members[0]

	h.line(fmt.Sprintf("\n## %d. ", number), diagnosis.Describe(row.ObjectName())+": "+row.Summary)
	h.line("\n- State: ", cmp.Or(row.Ending.State, "open, "+root.Impact().Health.String()))
	h.line("- Began: ", stamp(root.Since))

	switch {
	case row.Ending.State == diagnosis.Resolved:
		h.line("- Seen resolved: ", stamp(row.Ending.At))
	case row.Ending.State == diagnosis.Starting:
	case !row.IsOpen():
		h.line("- Last seen: ", stamp(row.Ending.LastSeen))
	case !root.Since.IsZero():
		h.line("- Open for: ", figure.Age(max(0, h.env.AsOf().Sub(root.Since))))
	}
	h.writeFault(root)

	for _, victim := range incident.Members[1:] {
		h.line("\n### Also affected: ", diagnosis.Describe(victim.ObjectName()))
		h.line("\n- Began: ", stamp(victim.Since))
		h.writeFault(victim)
	}
}

func (h *handover) writeFault(e *diagnosis.Entry) {
	h.line("- Fault: ", e.Reason())
	h.line("- Evidence: ", e.Setting)
	h.line("- Last change: ", e.Suspect)
	h.line("- Next step: ", e.Step)

	if e.Excerpt == "" {
		return
	}

	h.line("\nLog of pod ", e.PodRow.Name+":")
	h.page.WriteString("\n")
	for _, line := range e.QuoteExcerpt(h.masker) { // indented, because a log can close a fence
		h.page.WriteString("    " + safe.String(strings.ReplaceAll(line, "\t", "    ")).String() + "\n")
	}
}

// writeChanges lists what was done with fathom to the incident's objects, from an hour before it began.
func (h *handover) writeChanges(ctx context.Context, incident diagnosis.Incident) {
	since, objects := cmp.Or(incident.Row.Since, h.env.AsOf()).Add(-time.Hour), incident.Objects()
	heading := "\n### Changes in the journal\n\n"

	for _, record := range slices.Backward(h.journal) {
		isAbout := func(name kinds.ObjectName) bool {
			if name.Namespace != record.Namespace || name.Name != record.Name {
				return false
			}

			of, ok := watchers.ResourceNamed(ctx, h.env.Hub, name)
			return !ok || of.GVR.GroupResource() == record.Resource.GroupResource()
		}
		if record.At.Before(since) || record.Name == "" || !slices.ContainsFunc(objects, isAbout) {
			continue
		}

		message, _, _ := strings.Cut(h.masker.Text(record.Message), "\n")
		h.line(heading+"- ", stamp(record.At)+", "+record.User+": "+record.Title+": "+message)
		heading = ""
	}
}
