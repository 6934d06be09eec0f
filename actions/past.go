package actions

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/internal/diff/edits"
)

// Past is a change that was made with fathom, as the journal records it. Its texts are untrusted.
type Past struct {
	AuditID string
	At      time.Time
	Action  string // title of the action, or its ID if there is no such action any more
	Status  string // see [Status], or UnderWay
	Message string
	Who     string // the user of the cluster, and that of the operating system if it has another name
	Object  *journal.ObjectRef
	Input   string // what was typed for it, unless that may be secret
	Cluster string // the name of the cluster
	UID     string // of the cluster's namespace kube-system; empty if it is not known
	// Undoable means that [Runner.Undo] can take it back.
	Undoable bool
	// Undone means that it was taken back, and that this was not.
	Undone bool
	// Parts means that it had several steps, and that those which can be taken back are listed too.
	Parts bool
	of    cluster.Namespace // by which to recognize the cluster
	did   part              // what is taken back
	open  bool              // no outcome is recorded
}

// part is a request that changed an object: a change, or a step of one.
type part struct {
	id  string // the audit ID, under which is kept how to take it back
	uid string // of the object
	ref *journal.ObjectRef
}

// UnderWay is the status of a change that has not ended yet.
const UnderWay = "running"

// Past returns the changes that were made with fathom to any cluster, the latest first, but no more than most.
// Of the steps of a change, it returns those that can be taken back, if there are several. If there is only one, taking back the change takes
// back that one.
func (r *Runner) Past(ctx context.Context, most int) ([]Past, error) {
	changes := 0
	all, err := r.pastUntil(ctx, func(e *journal.Event) bool {
		if e.Annotations[annotationRun] == "" {
			changes++
		}
		return changes >= most
	})
	return all[:min(len(all), most)], err
}

// PastOrUndoable is [Runner.Past], followed by all older changes that can still be undone. more reports whether any
// change is left out.
func (r *Runner) PastOrUndoable(ctx context.Context, most int) (changes []Past, more bool, err error) {
	oldest := time.Now()
	if records := r.journal.UndoRecords(); len(records) > 0 {
		oldest = records[0].Written
	}

	read := 0
	all, err := r.pastUntil(ctx, func(e *journal.Event) bool {
		if e.Annotations[annotationRun] == "" {
			read++
		}
		return read > most && e.StageTimestamp.Before(oldest) // a change ends after its record is written
	})

	for i, p := range all {
		if i < most || p.Undoable {
			changes = append(changes, p)
		}
	}

	return changes, len(changes) < len(all), err
}

// Since returns the change with an audit ID and those after it, the latest first, or none if the journal does not have it.
func (r *Runner) Since(ctx context.Context, auditID string) ([]Past, error) {
	all, err := r.pastUntil(ctx, func(e *journal.Event) bool { return e.AuditID == auditID })
	return all[:slices.IndexFunc(all, func(p Past) bool { return p.AuditID == auditID })+1], err
}

// latest returns the last record of each change, the latest first, up to the one for which last is true, and the steps
// that can be taken back, by the audit ID of their change. It reads the journal only back to where these changes began.
func (r *Runner) latest(ctx context.Context, kept map[string]bool, last func(*journal.Event) bool) (events []journal.Event, parts map[string][]part, err error) {
	parts = map[string][]part{}
	unbegun := map[string]bool{} // changes whose intent has not been read; true if their outcome has
	full := false
	read := func(l journal.Line) {
		id, intent, step := l.AuditID(), l.Intent(), l.Annotated(annotationRun)
		ended := unbegun[id]
		if intent {
			delete(unbegun, id)
		}
		if step && (intent || !kept[id]) || !step && (full || intent && ended) {
			return
		}
		e, ok := l.Event()
		run := e.Annotations[annotationRun]
		if !ok || e.ObjectRef == nil || e.Annotations[AnnotationAction] == "" || step && e.Annotations[annotationOutcome] != Done.String() {
			return
		}
		if step {
			parts[run] = append(parts[run], part{id, e.ObjectRef.UID, e.ObjectRef})
		}
		if full {
			return
		}
		if _, known := unbegun[run]; step && !known {
			unbegun[run] = false
		} else if !step && !intent {
			unbegun[id] = true
		}
		events, full = append(events, e), last(&e)
	}
	err = r.journal.Backward(ctx, func(l journal.Line) bool { read(l); return !full || len(unbegun) > 0 })
	return events, parts, err
}

// pastUntil returns the changes, the latest first, up to the one for whose record last is true.
func (r *Runner) pastUntil(ctx context.Context, last func(*journal.Event) bool) ([]Past, error) {
	r.mu.Lock()
	running := maps.Clone(r.underWay) // before the journal is read, or one that ends meanwhile would be unknown
	r.mu.Unlock()
	kept := r.journal.Keeps()
	events, parts, err := r.latest(ctx, kept, last)
	if err != nil {
		return nil, err
	}
	var out []Past
	undone := map[string]bool{} // by audit ID
	for _, e := range events {
		a := e.Annotations
		if len(parts[a[annotationRun]]) == 1 {
			continue
		}
		p := Past{
			AuditID: e.AuditID, At: e.RequestReceivedTimestamp.Time, Action: r.titleOf(a[AnnotationAction]), Status: a[annotationOutcome], Who: e.User.Username,
			Object: e.ObjectRef, Input: a[annotationInput], Cluster: cmp.Or(a[annotationContext], a[annotationCluster]), UID: a[annotationUID],
			Parts: len(parts[e.AuditID]) > 1, did: part{e.AuditID, e.ObjectRef.UID, e.ObjectRef},
		}
		if len(parts[e.AuditID]) == 1 {
			p.did = parts[e.AuditID][0]
		}
		if a[AnnotationAction] == RestoreID { // the one object that was changed need not be the one that was picked
			p.Object = p.did.ref
		}
		if p.of = (cluster.Namespace{Name: metav1.NamespaceSystem, UID: p.UID}); p.UID == "" {
			p.of.Name, p.of.UID, _ = strings.Cut(a[annotationNear], " ")
		}
		if os := a[annotationOSUser]; os != "" && os != p.Who {
			p.Who += " (" + os + ")"
		}
		if e.ResponseStatus != nil {
			p.Message = e.ResponseStatus.Message
		}
		switch {
		case e.Stage != journal.RequestReceived:
		case running[e.AuditID]:
			p.Status = UnderWay
		default:
			p.open = true
			p.Status, p.Message = Unknown.String(), "No outcome recorded: still running in another fathom process, or interrupted."
			if kept[e.AuditID] && a[annotationInParts] != "" {
				p.Message += r.describeProgress(e.AuditID)
			}
		}
		if id := a[annotationUndoes]; id != "" && p.Status == Done.String() && !undone[p.did.id] {
			undone[id] = true
		}
		p.Undone = undone[p.did.id]
		hasWritten := p.Status == Done.String() || p.did.id != e.AuditID || a[annotationInParts] != ""
		p.Undoable = kept[p.did.id] && !p.Undone && p.Status != UnderWay && hasWritten
		out = append(out, p)
	}
	return out, nil
}

func (r *Runner) titleOf(id string) string {
	if strings.HasPrefix(id, "undo.") {
		return "Undo"
	}
	if a, ok := r.known.Lookup(id); ok {
		return a.Title
	}
	_, does, ok := strings.Cut(id, ".") // one that a view has made
	if !ok || does == "" {
		return id
	}
	return strings.ToUpper(does[:1]) + does[1:]
}

// Undo returns what is needed to take back a change of the past, or says why that is not possible.
func (r *Runner) Undo(p Past) (*Undo, error) {
	switch { // first what is so in every cluster, so that nobody is sent elsewhere in vain
	case p.Parts:
		return nil, Refuse("this action changed several objects: select and undo each change separately")
	case p.Undone:
		return nil, Refuse("this change was already undone")
	case p.Status == UnderWay:
		return nil, Refuse("%s is still running: stop it first (press ! to show it)", p.Action)
	case !p.Undoable:
		return nil, Refuse("%s cannot be undone: it has no undo record", p.Action)
	}
	if err := r.checkClusterOf(p); err != nil {
		return nil, err
	}
	u, err := r.Changed(p)
	if err == nil {
		if u.AuditID = p.did.id; p.open {
			u.Unended = p.Action
		}
		u.Target.of = p.of // it may take a while until the question is answered
	}
	return u, err
}

// checkClusterOf refuses a change that was made in another cluster.
func (r *Runner) checkClusterOf(p Past) error {
	if p.Object.Resource == "keys" && p.Object.APIVersion == "" { // see [KeyBatch]; the API server may be down
		return nil
	}

	here := r.cluster.Recognition()
	switch same := p.Cluster == cmp.Or(here.Names.Context, here.Names.Cluster); {
	case p.UID != "" && here.Kube.UID == "":
		return Refuse("cannot undo now: the API server is not responding")
	case !same && (p.UID == "" || p.UID != here.Kube.UID):
		return Refuse("this change was made in %s: switch to that context first", p.Cluster)
	case p.UID != "" && p.UID != here.Kube.UID:
		return Refuse("cannot undo: this change was made in an earlier cluster with the same name")
	case p.of.UID == "" && here.Kube.UID != "":
		return Refuse("cannot undo: the journal does not record which cluster was changed")
	}

	return nil
}

// Again returns the last change after p that set some of the same fields to other values, or nil if there is none. u is
// what is kept of p.
func (r *Runner) Again(ctx context.Context, p Past, u *Undo) (*Past, error) {
	all, err := r.Since(ctx, p.AuditID)
	if err != nil {
		return nil, err
	}
	open := slices.Clone(u.Edits) // the fields for which no later change has been found
	for _, later := range all {
		if later.AuditID == p.AuditID || len(open) == 0 {
			break
		}
		if !later.Undoable || later.did.uid != p.did.uid {
			continue
		}
		did, err := r.Changed(later)
		if err != nil {
			return nil, err
		}
		for _, e := range did.Edits {
			i := slices.IndexFunc(open, func(o edits.Edit) bool { return slices.Equal(o.Path, e.Path) })
			switch {
			case i < 0:
			case !reflect.DeepEqual(open[i].Is, e.Is):
				return &later, nil
			default: // it has this value again
				open = slices.Delete(open, i, i+1)
			}
		}
	}
	return nil, nil
}

// Changed returns what a change of the past did: its edits, or the object that was deleted, without secrets.
func (r *Runner) Changed(p Past) (*Undo, error) {
	if !p.Undoable {
		return nil, nil
	}
	kept, err := r.journal.Kept(p.did.id)
	if err != nil {
		return nil, err
	}

	u, err := decodeUndo(kept)
	if err == nil {
		u.Digests = r.journal.KeptDigests(p.did.id)
	}

	return u, err
}

// Undo is what is kept of a change so that it can be taken back. It contains no secrets.
type Undo struct {
	Format      int          `json:"format"` // see [journal.UndoFormat]
	Action      string       `json:"action"` // the ID of the action that made the change
	Target      Target       `json:"target"`
	Subresource string       `json:"subresource,omitempty"`
	Edits       []edits.Edit `json:"edits,omitempty"`
	// Created means that the change created the target, so that taking it back deletes it.
	Created bool `json:"created,omitempty"`
	// Deleted is the object that was deleted, without what the API server generates.
	Deleted map[string]any `json:"deleted,omitempty"`
	// OneShot means that creating it repeats work. Its status, which shows that, is not kept.
	OneShot bool   `json:"oneShot,omitempty"`
	AuditID string `json:"-"` // of the change
	Unended string `json:"-"` // the title of the action, if it is not recorded that it has ended
	// Lost are the fields whose values are not kept because they are secret.
	Lost []string `json:"lost,omitempty"`

	// Equal masks do not show that a value is unchanged. These can: the resourceVersion and the generation that the change
	// gave the object, each empty unless the change is known to have raised it, and the digests of the values.
	ResourceVersion string  `json:"resourceVersion,omitempty"`
	Generation      int64   `json:"generation,omitempty"`
	Digests         Digests `json:"-"`

	// Batch is set for a change of etcd keys, which has no edits.
	Batch *KeyBatch `json:"batch,omitempty"`
}

// objectFormat is the format of the records of objects, which older versions of fathom can read too.
const objectFormat = 1

// keep stores how to take back what a request is about to do.
func (r *Runner) keep(req Request, a Action, u *Undo) error {
	u.Format, u.Action = objectFormat, a.ID
	if u.IsOfEtcd() {
		u.Format = journal.UndoFormat
	}

	r.journal.KeepDigests(req.AuditID, u.Digests)
	data, err := json.Marshal(u)
	if err != nil {
		return err
	}
	return r.journal.Keep(req.AuditID, data)
}

func decodeUndo(kept []byte) (*Undo, error) {
	var stored struct {
		Undo
		Key *format2Key `json:"key"`
	}
	if err := utiljson.Unmarshal(kept, &stored); err != nil {
		return nil, fmt.Errorf("cannot read the undo record: %w", err)
	}

	if stored.Key != nil {
		stored.Batch = stored.Key.batch()
	}
	if stored.IsOfEtcd() && stored.Format <= 3 {
		stored.completeFormat3()
	}
	return &stored.Undo, nil
}
