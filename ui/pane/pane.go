// Package pane is the interface between the screen and its panes: what a pane is, its optional capabilities, how a view
// is named, and the messages between the two.
package pane

import (
	"context"
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"fathom/actions"
	"fathom/internal/coverage"
	"fathom/internal/kube/impact"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/watchers/feed"
)

// Pane is one view on the screen. All methods are called from the UI goroutine. Sync, Draw and Do do no I/O, and cost
// no more than what is visible.
type Pane interface {
	// Open subscribes to the pane's data. It is called whenever the pane becomes visible, including after Close.
	Open()
	// Close releases everything. What the pane has shown stays until it is opened again.
	Close()
	// Sync fetches the latest snapshots and reports whether the result of Draw has changed.
	Sync() bool
	// Title returns the text in the frame.
	Title() Title
	// State returns the state of the pane's source. The frame always shows it in the same corner.
	State() feed.State
	// Draw draws the pane inside its frame.
	Draw(a draw.Area, focused bool)
	// Do performs an intent that every table or text supports, such as moving. The command that it returns may do I/O.
	Do(in keymap.Intent) tea.Cmd
	// Ref returns how to open the same view again.
	Ref() Ref
}

// Title is the text in a pane's frame.
type Title struct {
	Name   safe.Text // "pods"
	Scope  safe.Text // "shop", "all namespaces", "etcd-2"
	Count  string    // "42", "7 of 42"
	Order  string    // what comes first, if that is not clear from the sorted column: "worst first"
	Reach  string    // how far back the rows go: "diffs since 14:05"; left out if the scope needs the room
	Filter safe.Text // the active filter, as typed
	Marks  int       // number of marked rows
	Caveat coverage.Caveat
}

// Filterer is a pane whose rows can be filtered with "/".
type Filterer interface {
	Filter() string
	// SetFilter applies the expression, also while it is being typed; see [Drafter]. If it is invalid, SetFilter returns an error and
	// changes nothing.
	SetFilter(expr string) error
}

// FilterHinter is a Filterer whose expressions are not those of a list.
type FilterHinter interface{ FilterHint() safe.Text }

// Querier is a pane that filters, sorts or searches in the background. Keys are held until it shows the result.
type Querier interface{ IsQueryPending() bool }

// Judging is a pane whose filter may hide rows only because their verdicts are still to come. Keys wait as for its first rows.
type Judging interface{ AwaitsMatch() bool }

// Drafter is a Filterer that knows which part of an expression is complete. DraftFilter applies that part, like SetFilter,
// while the user types.
type Drafter interface{ DraftFilter(expr string) error }

// Finder is a pane without rows of its own. There, "/" opens another view and filters that.
type Finder interface {
	// Find returns that view, or the zero Ref if it cannot be opened.
	Find() Ref
}

// Actor is a pane whose rows are targets of actions.
type Actor interface {
	// Targets returns the marked rows to which the action applies or, without marks, the selected row. If there are
	// none, why says what is missing.
	Targets(a actions.Action) (t []actions.Target, why string)
	// Unmark clears the marks after an action on them was performed.
	Unmark()
}

// Selector is a pane with a selected row.
type Selector interface {
	// HoldSelection returns that row, or the zero value. The cursor then stays on it while more rows load.
	HoldSelection() Bookmark
}

// Resting is a pane whose cursor may change its row without a key.
type Resting interface {
	// RestingRow returns the ID of the cursor's row, or "" if the cursor stays with it.
	RestingRow() string
	// ReturnTo moves the cursor to a row, unless that is no longer listed.
	ReturnTo(id string) bool
}

// Rows is a pane that may have no selected row. The footer then leaves out the keys that need one.
type Rows interface{ HasSelectedRow() bool }

// Mixed is a pane with rows of several resources. On returns the resource of the selected row.
type Mixed interface{ On() string }

// Updater is a pane that handles the results of its own commands.
type Updater interface {
	// Update receives the Msg of a PaneMsg for this pane.
	Update(msg any) tea.Cmd
}

// Starter is a pane that starts with a command of its own.
type Starter interface{ Start() tea.Cmd }

// Refresher is a pane whose content can be read again on request.
type Refresher interface{ Refresh() tea.Cmd }

// Follower is a pane that reads its content again when that has changed. Follow returns the command for this, or nil. It is
// called at every tick while the pane is visible.
type Follower interface{ Follow() tea.Cmd }

// Idler is a pane in which some keys have nothing to do at times. The footer leaves them out.
type Idler interface{ Idle(keymap.Intent) bool }

// Suggester is a pane that knows which key helps most with the selected row. The footer shows it first. It may be empty.
type Suggester interface{ Suggests() keymap.Intent }

// Aged is a pane whose content is read once. The frame shows how long ago that was. ReadAt returns the zero time while
// it has not been read.
type Aged interface{ ReadAt() time.Time }

// Previewer is a pane for whose selected row the screen can show a preview.
type Previewer interface {
	// Preview returns the view that shows the selected row, or the zero Ref if there is none. A new version means that
	// the row has changed. While previews are shown, it is called after every key and at every tick.
	Preview() (of Ref, version string)
}

// Besides is a Previewer that shares its room with the preview.
type Besides interface {
	// Empty reports whether there are no rows at all, neither hidden by a filter nor still loading. Then there is no preview.
	Empty() bool
	// Width returns how many cells all columns need, whatever is in the rows.
	Width() int
	// Previewed is called before the pane is drawn. If shown, the pane need not repeat what the preview says.
	Previewed(shown bool)
}

// Awaiter is a pane that answers some keys in another goroutine, such as those for filtering and sorting. After every
// key, paste and click, the screen runs the command returned by Await of each visible pane. The command blocks, for a
// limited time, until the source has answered the latest request, and returns a [PullMsg], so that the result appears
// as soon as it is ready instead of at the next tick. Await returns nil if there is nothing to wait for.
type Awaiter interface{ Await() tea.Cmd }

// Trimmer is a pane that can release memory. The screen calls Trim 30 s after the pane was covered by another
// one; next means that Esc leads to it. Its cost must not depend on what the pane holds. The pane may be opened again afterwards.
type Trimmer interface{ Trim(next bool) }

// Bulky is a [Trimmer] that may hold so many rows that it is also trimmed after 3 s, as if Esc led to it.
type Bulky interface {
	Trimmer
	Bulky() bool
}

// PullMsg makes the screen fetch the latest snapshots at once.
type PullMsg struct{}

// Clicker is a pane that handles mouse clicks. Coordinates are relative to the area in which it was last drawn.
type Clicker interface{ Click(x, y int) tea.Cmd }

// Wheeler is a pane in which the mouse wheel does not do the same as the keys up and down.
type Wheeler interface{ Wheel(lines int) tea.Cmd }

// Terminal is a pane in which a program runs. While it is typing and has the focus, the program receives every key,
// except Ctrl-] and the key after it.
type Terminal interface {
	// Typing reports whether there is a program that receives keys.
	Typing() bool
	// Only returns what keys can do while no program receives them, because it has just ended or has not begun: the user
	// may be typing for it without having noticed. It returns nil if every key works as in other panes.
	Only() []keymap.Intent
	// Key, Paste and Mouse pass on what the user does. They do not block. Coordinates are relative to the area in which
	// the pane was last drawn. Mouse returns false if the program does not handle the mouse.
	Key(k tea.KeyPressMsg)
	Paste(text string)
	Mouse(e uv.MouseEvent) bool
	// Cursor returns the position of the program's cursor. ok is false if it is hidden.
	Cursor() (x, y int, ok bool)
}

// OverMsg reports that a pane has nothing more to show, such as a shell that the user has left. If there is a pane below
// it, the screen goes back to that.
type OverMsg struct{ Pane Pane }

// PaneMsg is the result of a command that a pane started.
type PaneMsg struct {
	To  Pane
	Msg any
}

// OpenMsg makes the screen open a view on top of the current one.
type OpenMsg struct{ Ref Ref }

// NamespaceMsg makes a namespace the current one. An empty name means all namespaces.
type NamespaceMsg struct {
	Namespace string
	View      string // the view to open afterwards
}

// ContextMsg switches every pane without a source of its own to another context of the kubeconfig.
type ContextMsg struct {
	Context string
	Typed   bool   // it was typed as a command, rather than chosen in the list
	Command string // the command to run there, as typed after ":"; if empty, the same view opens
}

// BesideMsg runs up to [MaxPanes] commands, and shows what they open side by side.
type BesideMsg struct {
	Commands []string
	Sources  [MaxPanes]SourceName // the views' own, if not zero
}

// GoneMsg reports that a namespace no longer exists. If it is the current one, Instead replaces it.
type GoneMsg struct{ Namespace, Instead string }

// ToastMsg is a short message in the footer.
type ToastMsg struct {
	Text safe.Text
	Bad  bool
	// Style is [theme.Good] for a success and [theme.Warn] for what needs attention, unless the message is Bad.
	Style theme.Style
	// Warning follows in rows of its own. It may be empty.
	Warning safe.Text
}

// WaitMsg reports that the answer to a key takes a while. Until it arrives, keys do not go to the view, and Esc
// cancels.
type WaitMsg struct {
	Text   safe.Text
	Over   func() bool // reports whether the wait is over
	GiveUp func()      // cancels it, unless it is over; there is no answer then
	Then   tea.Cmd     // waits for the answer
}

// ActMsg makes the screen confirm an action and run it on its targets.
type ActMsg struct {
	Action  actions.Action
	Targets []actions.Target
	Input   *string // the action's input, if it was already given; if nil, the dialog asks for it
	Note    string  // a note to show when asking for the input; untrusted text
	Across  bool    // it takes objects from wherever they are shown, and writes them to the API server
	// Detail returns what the action changes, as lines to show unchanged. It may be nil.
	Detail func(ctx context.Context, input string) [][]draw.Span
	// Notes are what the view knows about the change as a whole.
	Notes impact.Notes
	// Checklist lets the user select among the action's objects. It may be nil.
	Checklist actions.Checklist
	// Dialog lets the view that sends the message change the dialog's question. It may be nil.
	Dialog func(*Question)
	// Then continues after the action was done on its first target, with the input that was confirmed. It may be nil.
	Then func(input string, o actions.Outcome) tea.Cmd
	// Detach takes over a confirmed action that has a session of its own: the dialog closes, and the command that
	// Detach returns calls run. It may be nil.
	Detach func(run func() []actions.Outcome) tea.Cmd
}

// Acted is a pane that is told when an action has ended while the pane is visible, whichever pane started it.
type Acted interface {
	Acted(outcomes []actions.Outcome) tea.Cmd
}

// AskMsg asks the user for a line of text at the bottom of the screen. It is not shown over a dialog.
type AskMsg struct {
	Label safe.Text // "save to"
	Value string    // the initial text, which may have any bytes
	Exact bool      // every byte of the answer counts, so a paste that the field would change is rejected
	Whole bool      // the initial text is a complete answer, so the first character typed replaces it
	Hint  safe.Text // shown while the field is empty, and always for a file
	// Complete returns what the text can be completed to with Tab, the likeliest first. It may be nil. It runs in a
	// command, so it may read files.
	Complete func(value string) []string
	// Answer is called with the text when the user presses Enter, and not called after Esc. If the command that it
	// returns ends with an error message, the field opens again.
	Answer func(value string) tea.Cmd
}

// Stopper is a pane that can run something lengthy on request, or open a part of itself. Esc ends that before it does
// anything else.
type Stopper interface {
	// Stop ends it, and reports whether there was anything to end.
	Stop() bool
}

// PromptMsg opens the command prompt, with Line already typed.
type PromptMsg struct{ Line string }

// UnknownError reports that a name is not a resource of the cluster, according to the last discovery. Its CRD may have
// been installed since, or the first discovery is still under way.
type UnknownError struct {
	Msg string
	// Ask asks the API server for its resources again, which takes some seconds at most. The name may be known
	// afterwards.
	Ask func(context.Context)
}

// Error implements error.
func (e *UnknownError) Error() string { return e.Msg }

// Confined is a pane that must not fall back to another namespace if its own does not exist, since that would read too much.
type Confined interface {
	// AdviseInstead says what the user may have meant by the namespace's name.
	AdviseInstead(namespace string) string
}
