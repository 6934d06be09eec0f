// Package actions changes the cluster. Each action is one record that declares what it does and to what, how risky it
// is, which permissions it needs, what it will do (preview), and how to do it. The records are in the packages kube, etcd
// and exec below this one, and package registry lists them. No other package changes anything.
//
// An action goes through these steps on a [Runner]:
//
//	Preflight  is it allowed?               -> Decision, with the missing permissions
//	Examine    what will happen?            -> for each target, its impact and its facts, or a *Refusal
//	Confirm    the user has confirmed it    -> *Confirmation, good for one run
//	Run        compare the facts, and write -> one Outcome per target, in the journal
//
// An action that takes several requests has Steps. Each is journalled, performed and verified separately, and the first
// one that fails ends the action. See [Step].
package actions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/internal/diff/edits"
	"fathom/internal/kube/impact"
	"fathom/keymap"
)

// Risk determines how an action is confirmed.
type Risk uint8

// The risks.
const (
	Reversible Risk = iota // it can be undone, or comes back by itself: confirmed by typing "y"
	Critical               // it destroys data: confirmed by typing the name
)

// The kinds of targets that stand for several objects: those in some files, and those that are restored.
const (
	KindFiles   = "Files"
	KindObjects = "Objects"
)

// RestoreID is the ID of the action that restores objects.
const RestoreID = "objects.restore"

// StandingFor returns a target for an object together with all that it needs. The journal records it as that object.
func StandingFor(t Target, title, source string) Target {
	detail := map[string]string{"what": title, "group": t.Group, "resource": t.Resource, "namespace": t.Namespace}
	return Target{Kind: KindObjects, Resource: "files", Name: t.Name, UID: source, Detail: detail}
}

// Several reports whether the target stands for several objects.
func (t Target) Several() bool { return t.Resource == "files" }

// Target identifies the object of an action. Its UID (or member ID) is a precondition, so an object that was replaced
// under the same name is not changed. A Target without one is refused.
//
// For an action on a whole etcd cluster, such as compaction, the target has Kind "Etcd", Resource "etcd", and the
// cluster ID in hex as its UID.
type Target struct {
	Kind            string // "Pod", "Node", "Deployment", "Member", "Etcd"
	Group           string // API group, empty for core and for etcd
	Version         string // "v1"; empty for etcd
	Resource        string // plural, "pods"; "members", "keys", "leases" for etcd
	Namespace, Name string
	UID             string // metadata.uid; empty for Kind "Member"
	// ResourceVersion is that of the selected row. It is recorded in the journal. It is not a precondition, because
	// every status update of a busy object changes it. Actions that replace a value read the object again, compare the
	// UID and the facts, and send the resourceVersion that they have just read.
	ResourceVersion string
	Member          uint64 // etcd member ID, for Kind "Member"
	Endpoint        string // etcd client URL of the member; for information only, because members are found by ID
	// Detail contains what the selected row knew. "replicas" is spec.replicas.
	// "dbSize" is the size of a member's database in bytes, which shows after a lost answer whether it was
	// defragmented, and "dbSizeInUse" how much of it is in use. "peerURLs" are a
	// member's peer URLs, separated by commas, and "nextName" a name for a new member.
	Detail map[string]string
	// of identifies the cluster to which the target belongs, if that is known from the journal.
	of cluster.Namespace
}

// targetID tells the targets of one confirmation apart. Several keys can have one revision, and a member has no UID.
type targetID struct {
	object impact.Object
	uid    string
}

func (t Target) id() targetID { return targetID{t.Object(), t.UID} }

// String returns the target as it appears in sentences: "Pod shop/cart-0", "Node node-1", "Member etcd-2
// (8e9e05c52164694d)". It is untrusted text.
func (t Target) String() string {
	switch t.Kind {
	case "Member":
		return MemberName(t.Name, t.Member)
	case KindObjects:
		return t.Detail["what"]
	case "Key":
		if noun := t.Detail["noun"]; noun != "" { // it stands for several keys
			return noun + " " + t.Name
		}
	case "Etcd":
		return "etcd cluster" // a dialog and the journal name it beside the target
	}
	return t.Object().String()
}

// Object returns the target for a note.
func (t Target) Object() impact.Object {
	if t.Kind == "Member" || t.Kind == KindObjects || t.Kind == "Etcd" {
		return impact.Object{Name: t.String()}
	}

	return impact.ObjectOf(t.Group, t.Kind, t.Namespace, t.Name)
}

// Input is a value that an action asks for before it is confirmed, such as the number of replicas.
type Input struct {
	Prompt  string
	Example string                     // a valid value, which the field shows while it is empty
	Initial func(Target) string        // the value with which the field starts; may be nil
	Check   func(Target, string) error // returns nil if the value is acceptable
	// Current reads the present value, with which the field starts, and returns a note about what to write. If it is nil,
	// the field starts with Initial. A *Refusal means that there is nothing to ask for.
	Current func(ctx context.Context, c *cluster.Cluster, t Target) (value, note string, err error)
	// Complete reads what can be typed and returns a function that completes a word, the likeliest first. That function
	// does no I/O. Complete may be nil.
	Complete func(ctx context.Context, c *cluster.Cluster, t Target) func(word string) []string
	// Means says what some of the words do, in a few words. It may be nil.
	Means map[string]string
	// Optional means that an empty value will do for most. The question is asked at once, and a value can be typed there
	// first, in place of the answer.
	Optional bool
	Whole    bool // the value of Current is replaced, not edited: the first character typed takes its place
	Exact    bool // the value is used as typed, including surrounding spaces
	Hidden   bool // the value may be secret or large, so the journal only contains its size
}

// Words returns a function that completes one of these words.
func Words(all ...string) func(string) []string {
	return func(typed string) (out []string) {
		for _, w := range all {
			if strings.HasPrefix(w, typed) && !slices.Contains(out, w) {
				out = append(out, w)
			}
		}
		return out
	}
}

// Permission is something that the API server must allow (SelfSubjectAccessReview).
type Permission = cluster.Access

// Request is the execution of an action on one target.
type Request struct {
	Target Target
	Input  string
	// AuditID identifies this request in fathom's journal. It is also sent as the Audit-ID header, so it appears in the
	// audit log of the API server, which accepts Audit-IDs of up to 64 bytes from clients (k8s.io/apiserver/pkg/audit).
	AuditID string
	At      time.Time // when it was begun
	// Override is the phrase that the user typed to override a [Refusal].
	Override string
	Shown    *cluster.Recognition // the cluster that the question named

	elsewhere bool // the user has confirmed that it goes to another cluster's etcd
	named     bool // the user has typed the name of the target
	allowed   bool // it belongs to something that the user's configuration has allowed as a whole
	tell      func(doing string, done, total int64)
	stopping  func() bool
	dryRun    bool
	keeper    *keeper
	rollsOut  *bool // see [Request.NoteWrite]
	facts     shownFacts
	busy      Busy
	rereads   bool // see [Action.Rereads]
	rules     func(context.Context, Loss) error
	sent      *[]edits.Edit
	verifier  *Verifier

	hasSecretInput bool // see [Preview]
}

// NoteEdits records the edits that Do is about to send, for Verify.
func (r Request) NoteEdits(all []edits.Edit) {
	if r.sent != nil {
		*r.sent = all
	}
}

// SentEdits returns what Do has last passed to [Request.NoteEdits].
func (r Request) SentEdits() []edits.Edit { return ptr.Deref(r.sent, nil) }

// Verifier finds out what became of one write. Its results are those of [Action.Verify].
type Verifier func(context.Context, *cluster.Cluster) (Status, string, error)

// NoteVerifier records how to verify the write that Do is about to send, for [VerifyAsNoted].
func (r Request) NoteVerifier(verify Verifier) {
	if r.verifier != nil {
		*r.verifier = verify
	}
}

// VerifyAsNoted is the Verify of an action whose Do calls [Request.NoteVerifier] before each write.
func VerifyAsNoted(ctx context.Context, c *cluster.Cluster, r Request) (Status, string, error) {
	verify := ptr.Deref(r.verifier, nil)
	if verify == nil {
		return Failed, "nothing was sent", nil
	}

	return verify(ctx, c)
}

// Stopping reports whether the user has asked to stop. A Do that waits before it sends something returns a [StoppedError] then.
func (r Request) Stopping() bool { return r.stopping != nil && r.stopping() }

// Tell reports the progress of Do: what it is doing, as untrusted text, and how many bytes are done out of how many. It
// never blocks.
func (r Request) Tell(doing string, done, total int64) {
	if r.tell != nil {
		r.tell(doing, done, total)
	}
}

// Action is a way to change the cluster.
type Action struct {
	ID        string     // also the intent to which the keymap binds a key: "objects.delete"
	Title     string     // in the imperative: "Delete pod"
	Verb      string     // of the audit event: "delete", "patch"; for etcd the RPC's name in lower case
	Resources []string   // what it applies to, as plural resources; for etcd "members", "keys", "leases", and "etcd" for the whole cluster
	Key       keymap.Key // the default key, which works wherever such an object is selected
	KeyOn     string     // the view in which the key works, if not on Resources: a snapshot is taken of a member, but in the list of snapshots
	Risk      Risk
	// RiskOf raises Risk for some targets. It may be nil. See [Runner.Risk].
	RiskOf func(c *cluster.Cluster, t Target) Risk
	// Loses says what data the action destroys with this input. It may read. If there is any, the question names it and is
	// confirmed with the name, whatever Risk says. An action on objects gets it from package loss. For others it may be nil;
	// see also [Preview.Loss].
	Loses LossCheck
	// AmountsTo returns another action whose rules apply too with this input, or nil. It may be nil.
	AmountsTo func(input string) *Action
	// ChangesNothing allows the action in a locked context, and on another cluster's etcd.
	ChangesNothing bool
	// CleansUp means that the action removes what fathom has started, which no rule forbids.
	CleansUp bool
	// Etcd means that the action changes etcd itself, past the API server.
	Etcd       bool
	Permission func(Target) []Permission // nil if nobody can be asked for permissions, as for etcd
	// Namespace is where the action creates something, if that is not the namespace of the target.
	Namespace string
	// Unasked actions begin without a question, so no name can be typed for them.
	Unasked bool
	Input   *Input // nil if the action needs no input
	// Preview says what will happen: the plan, and what only this action knows. It may read and ask for dry runs, but never
	// write. It returns a *Refusal if fathom will not perform the action now.
	Preview func(ctx context.Context, c *cluster.Cluster, t Target, input string) (impact.Notes, error)
	// PreviewTimeout is how long the preview may take; 0 means a few seconds.
	PreviewTimeout time.Duration
	// Do performs the action and says what was done. Without WritesInParts, it sends at most one request that changes
	// anything. It never repeats one. If the error is ambiguous (a timeout, or a connection that was lost after sending), the runner calls
	// Verify. The first line of the message says what was done. Further lines are text that the user will need, such as
	// a command line, and stay on screen until they are dismissed.
	Do func(ctx context.Context, c *cluster.Cluster, r Request) (message string, err error)
	// Verify reads the object again and reports what it found, in a sentence: Done, Failed (it did not happen and no
	// longer can) or Unknown.
	Verify  func(ctx context.Context, c *cluster.Cluster, r Request) (Status, string, error)
	Timeout time.Duration // of Do; 0 means 15 s
	// Try takes the place of Preview for an action that has more to report than notes, such as its edits or its facts. It may be nil.
	Try func(ctx context.Context, c *cluster.Cluster, t Target, input string) (Preview, error)
	// Follow returns a function that says how far the cluster is with what the action has begun, and is called until that is done. It may be nil.
	Follow func(c *cluster.Cluster) func(context.Context, Target) (Course, error)
	// Steps returns the requests of an action that needs several, in order, after reading the current state. It changes
	// nothing. Such an action has no Do and Verify, and only one target.
	Steps func(ctx context.Context, c *cluster.Cluster, r Request) ([]Step, error)
	// Freeze returns the one of the Steps that keeps new facts from arising, or nil if it is not needed. It is sent even if the
	// confirmation is out of date, or the next one might be too. It may be nil.
	Freeze func(ctx context.Context, c *cluster.Cluster, t Target) *Step
	// Expect returns how long the action will take, as far as the row shows. It is nil or returns 0 if that is short or
	// unknown. It does no I/O.
	Expect func(Target) time.Duration
	// Subresource is the subresource that is written, such as "scale", for the journal.
	Subresource string
	// Back is the ID of the action that takes back the first step. The dialog offers it if the action did not get to its end. It may be empty.
	Back string
	// Undoable means that the action writes undo records.
	Undoable bool
	// WritesInParts means that Do sends several writes, and keeps one undo record for those that were made, however it ends.
	WritesInParts bool
	// Rereads means that Do reads what it overwrites again, records that for undo, and writes against that version. Only then
	// can the user [Include] a target whose values keep changing.
	Rereads bool
	// Undoes is the change that this takes back; it is empty for others.
	Undoes Undone
	// MustFinish means that Do starts a process that keeps running if fathom quits.
	MustFinish bool
	// Exclusive actions do not run at the same time in one fathom (etcd maintenance).
	Exclusive bool

	withoutUndo string // see [Action.UndoWarning]
	busy        Busy
}

// Undone names a change that is taken back.
type Undone struct {
	Action  string // the ID of the action that made the change
	AuditID string
}

// Applies reports whether the action is available for a resource, given by its plural name.
func (a Action) Applies(resource string) bool { return slices.Contains(a.Resources, resource) }

// AppliesTo reports whether the action is available for a target.
func (a Action) AppliesTo(t Target) bool {
	return a.Applies(t.Resource) || t.Version != "" && a.Applies(AnyObject)
}

// Course is how far the cluster is with what an action has begun. Its texts are untrusted.
type Course struct {
	Text    string // "2 of 3 new pods are ready"
	Done    bool
	Problem string // what keeps it from getting on or, if it is done, why it has failed
}

// Set is a list of actions.
type Set []Action

// Lookup returns the action with an ID.
func (s Set) Lookup(id string) (Action, bool) {
	if i := slices.IndexFunc(s, func(a Action) bool { return a.ID == id }); i >= 0 {
		return s[i], true
	}
	return Action{}, false
}

// Status is the result of an action.
type Status uint8

// The statuses of an outcome.
const (
	Done     Status = iota
	Failed          // answered with an error, or never sent
	Denied          // read-only mode, RBAC, or the journal could not be written
	Conflict        // a precondition failed: the object is no longer the one that was confirmed
	Unknown         // it timed out or the connection was lost, and reading again did not show what happened
	Refused         // fathom did not send it, because it would do harm now; the message says why
	Stopped         // the user stopped it between two steps
)

// String returns the word for the status in messages, the journal and tests.
func (s Status) String() string {
	return [...]string{"done", "failed", "denied", "conflict", "unknown", "refused", "stopped"}[s]
}

// Outcome is the result of an action on one target. Message is untrusted text.
type Outcome struct {
	Action  string // Action.ID
	Target  Target
	Status  Status
	Message string
	Took    time.Duration
	AuditID string // in the journal, and in the API server's audit log; empty if nothing was attempted
	// Steps are the outcomes of the steps that were started, for an action with steps.
	Steps []Outcome

	cause     error // the literal error of the server or the connection, for the journal
	rollsOut  bool  // see [Rollouts]
	unwritten bool  // the journal could not be written, so nothing more may be done
}

// Decision is the result of a preflight check.
type Decision struct {
	Allowed bool
	// Reason is a sentence that says why the action is not allowed: "You may not delete pods in shop (user dev)." It is
	// untrusted text.
	Reason string
	// Missing are the missing permissions. It is empty if there is another reason, such as read-only mode or the
	// journal.
	Missing []Permission
}

// Refusal is the error of an action that fathom will not perform now, although it is permitted. If there can be good
// reasons to perform it anyway, Override is the phrase that the user must type (see Request.Override).
type Refusal struct {
	Reason, Override string
	// Causes are what the API server does not accept in an object, one line each. It is empty for other refusals.
	Causes []string
	// Already is set if there is nothing to do, and completes a sentence about the target: "already uses this image".
	Already string
}

func (r *Refusal) Error() string { return r.Reason }

// Refuse returns a [Refusal] that cannot be overridden.
func Refuse(format string, args ...any) error {
	return &Refusal{Reason: fmt.Sprintf(format, args...)}
}

// StoppedError means that Do ended before it sent anything, because it was stopped while it waited.
type StoppedError struct{ Reason string }

func (e *StoppedError) Error() string { return e.Reason }

// ConflictError means that fathom found a precondition violated before it sent anything.
type ConflictError struct{ Reason string }

func (e *ConflictError) Error() string { return e.Reason }

// MemberName returns a member of etcd as it appears in sentences. One that has never started has only an ID.
func MemberName(name string, id uint64) string {
	if name == "" {
		return fmt.Sprintf("Member %x", id)
	}
	return "Member " + name
}
