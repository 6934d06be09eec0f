package pane

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/internal/safe"
	"fathom/ui/draw"
)

// Identity is the content of the screen's first line. It changes as sources come and go.
type Identity struct {
	Context, Cluster, User, Server safe.Text
	// Others are the names of the other contexts. Context must be distinguishable from them even if there is little
	// room.
	Others []safe.Text
	// Known says whether these names have been verified: "not verified", "last seen 3h ago". It is empty if they have
	// been.
	Known safe.Text
	// Alert says that etcd belongs to another cluster, in a longer and a shorter version. It is empty if that is not
	// the case as far as is known.
	Alert []safe.Text
	// Source says where the objects come from, in a longer and perhaps a shorter version. It is empty for the API server.
	Source []safe.Text
	// News is a message to show once, when it changes.
	News       safe.Text
	ReadOnly   bool
	Locked     bool        // the user's configuration allows no changes until :unlock
	NeedsLogin bool        // the first span of Health says so, and the screen adds the key
	Health     []draw.Span // API server and etcd, in that order
	// WithoutKubernetes means that the source has only etcd keys, and so no namespaces.
	WithoutKubernetes bool
	Gen               uint64 // increases whenever a field above changes
}

// Question is an action on its targets that waits for confirmation. Prepare and Run do I/O, so call them from commands
// and never from Update.
type Question struct {
	ActMsg
	Where   Destination
	Name    string // what to type to confirm a critical action
	Value   string // the value for the action's Input, which the dialog stores here
	Prepare func(input string) Prepared
	// Examined returns how many targets Prepare has previewed so far. Abandon ends Prepare for good. Neither blocks.
	// Either may be nil.
	Examined func() int
	Abandon  func()
	// Refused finds out whether the action is impossible whatever is typed for its input, and why. It returns "" if it
	// is possible. It is nil if Current does that, or if nothing is typed.
	Refused func() string
	// Current reads the value with which the field for the input starts, and a note about it. Denied says why there is
	// nothing to ask for. It is nil if nothing has to be read.
	Current func() (value, note, denied string)
	// Complete reads what can be typed for the input, and returns a function that completes a word without I/O. It may
	// be nil.
	Complete func() func(word string) []string
	// Alternative may be nil.
	Alternative *Alternative
	// Run performs the action. override is the phrase that was typed to override a refusal, or "".
	Run func(input, override string) []actions.Outcome
	// Ran follows what Run has begun in the cluster. It does not block, and may be nil.
	Ran func([]actions.Outcome) tea.Cmd
	// Progress returns how far Run has come. Stop makes Run end after the current request. Neither blocks. Either may
	// be nil.
	Progress func() actions.Progress
	Stop     func()
	// Copy asks the terminal to copy a text. It is nil if that is not possible.
	Copy func(text string) tea.Cmd
	// Kept says how to get back to the user's text while it is kept, and returns "" otherwise. Left is called when the
	// dialog was closed without confirmation; typing means that a line had been typed in it. It returns what to tell
	// the user. Neither blocks. Both are nil if no text is ever kept.
	Kept func() string
	Left func(typing bool) tea.Cmd
	// Again opens the editor with the user's text again, if the action was refused. It may be nil.
	Again func() tea.Cmd
	// Afterwards is added to the message that reports success, to say what to press next. It may be empty.
	Afterwards string
}

// Destination is the cluster that an action changes.
type Destination struct {
	Name        safe.Text // for the title
	Description safe.Text // empty if the name says enough
}

// Yes reports whether a typed line agrees to a question that does not take a name.
func Yes(typed string) bool {
	return strings.EqualFold(typed, "y") || strings.EqualFold(strings.TrimSpace(typed), "yes")
}

// Prepared is what was found out before the user is asked.
type Prepared struct {
	Where  *Destination   // read again; nil if the Question's is still right
	Report impact.Report  // of what is known without a forecast
	Detail [][]draw.Span  // a diff
	Items  []actions.Item // of the Checklist
	Denied string         // why the action is not possible; empty if it is
	// HasFailed means that Denied is a failed read, which may succeed the next time.
	HasFailed bool
	// Override is what the user can type to do it in spite of Denied. It is empty if that is not possible.
	Override string
	// ByName means that the name has to be typed, as for a critical action.
	ByName bool
	// Forecast says what the change will break. It is nil for an action that writes no objects.
	Forecast *Forecaster
	// Busy has the choices for what has changed since the targets were selected or first confirmed. BusyNames are some of
	// those, as untrusted text, or "".
	Busy      actions.Busy
	BusyNames string
}

// IsRefused reports whether no answer can confirm the action.
func (p Prepared) IsRefused() bool { return p.Denied != "" && p.Override == "" }

// Alternative is another action to which some inputs of a [Question] belong, as a range belongs to a workload's autoscaler.
type Alternative struct {
	Takes func(input string) bool // does no I/O
	Find  func() Offer            // reads
}

// Offer is what an [Alternative] has found. Its texts are untrusted.
type Offer struct {
	Action actions.Action
	Target actions.Target
	Note   string // is shown above the field
	Denied string // why there is none
}
