package keymap

// The scopes that do not belong to a view. Those of a pane are active together with Global while the pane has the
// focus. Dialog and Prompt receive every key.
const (
	Global  Scope = "global"
	Objects Scope = "objects" // everything that has a name, YAML and a description
	Changes Scope = "changes" // what can be changed or deleted on its own, unlike a container
	Table   Scope = "table"   // moving, marking and sorting in tables
	Text    Scope = "text"    // YAML, descriptions, values
	Scroll  Scope = "scroll"  // moving in text
	Dialog  Scope = "dialog"
	Prompt  Scope = "prompt" // the command and the filter line
	// Terminal is active instead of all others while a program in a terminal receives the keys.
	Terminal Scope = "terminal"
)

// The intents of tables and texts. Enter, Down, ... are the same in both.
const (
	Up          Intent = "table.up"
	Down        Intent = "table.down"
	Top         Intent = "table.top"
	Bottom      Intent = "table.bottom"
	PageUp      Intent = "table.page-up"
	PageDown    Intent = "table.page-down"
	ScrollLeft  Intent = "table.scroll-left"
	ScrollRight Intent = "table.scroll-right"
	Enter       Intent = "table.enter"
	Mark        Intent = "table.mark"
	MarkDown    Intent = "table.mark-down"
	MarkRange   Intent = "table.mark-range"
	MarkClear   Intent = "table.mark-clear"
	SortNext    Intent = "table.sort-next"
	SortPrev    Intent = "table.sort-prev"
	SortReverse Intent = "table.sort-reverse"
	SortName    Intent = "table.sort-name"
	SortAge     Intent = "table.sort-age"
	SortStatus  Intent = "table.sort-status"
	Wide        Intent = "table.wide"
	Faults      Intent = "table.faults"
	SaveTable   Intent = "table.save"
)

// The intents of dialogs and of the prompt.
const (
	DialogAnswer   Intent = "dialog.answer"
	DialogCancel   Intent = "dialog.cancel"
	DialogStop     Intent = "dialog.stop"
	DialogCopy     Intent = "dialog.copy"
	DialogForecast Intent = "dialog.forecast"
	DialogRetry    Intent = "dialog.retry"
	DialogRestart  Intent = "dialog.restart"
	DialogSelect   Intent = "dialog.select"
	DialogBack     Intent = "dialog.back"
	TerminalLeave  Intent = "terminal.leave"
	PromptAccept   Intent = "prompt.accept"
	PromptCancel   Intent = "prompt.cancel"
	PromptComplete Intent = "prompt.complete"
	PromptPrev     Intent = "prompt.previous"
	PromptNext     Intent = "prompt.next"
)

// Default returns the keys of tables, texts, the prompt and dialogs. They are the same as in k9s. Where tmux or screen
// take a control key for themselves (ctrl+b, ctrl+a), there is an alternative.
func Default() []Binding {
	var out []Binding
	scope, group := Table, "Table"
	bind := func(in Intent, keys, help string, hint bool) {
		b := Key{Keys: keys, Help: help, Hint: hint}.Bind(in)
		b.Scope, b.Group = scope, group
		out = append(out, b)
	}
	bind(Enter, "enter", "open", true)
	bind(Down, "j down", "down", false)
	bind(Up, "k up", "up", false)
	bind(Top, "g home", "first row", false)
	bind(Bottom, "G end", "last row", false)
	bind(PageDown, "ctrl+f pgdown", "page down", false)
	bind(PageUp, "ctrl+b pgup", "page up", false)
	bind(ScrollLeft, "left h", "scroll left", false)
	bind(ScrollRight, "right", "scroll right", false)
	bind(Mark, "space", "mark", false)
	bind(MarkDown, "", "mark and move down", false)
	bind(MarkRange, "ctrl+space *", "mark a range", false)
	bind(MarkClear, `ctrl+\`, "clear marks", false)
	bind(SortNext, "shift+right", "sort by the next column", false)
	bind(SortPrev, "shift+left", "sort by the previous column", false)
	bind(SortReverse, "O", "reverse the sort order", false)
	bind(SortName, "N", "sort by name", false)
	bind(SortAge, "A", "sort by age", false)
	bind(SortStatus, "S", "sort by status", false)
	bind(Wide, "ctrl+w", "toggle wide columns", false)
	bind(Faults, "Z", "show only unhealthy rows", false)
	bind(SaveTable, "ctrl+s", "save the rows to a file", false)

	scope, group = Scroll, "Scrolling"
	bind(Down, "j down", "down", false)
	bind(Up, "k up", "up", false)
	bind(Top, "g home", "top", false)
	bind(Bottom, "G end", "bottom", false)
	bind(PageDown, "ctrl+f pgdown space", "page down", false)
	bind(PageUp, "ctrl+b pgup", "page up", false)
	bind(ScrollLeft, "left h", "scroll left", false)
	bind(ScrollRight, "right l", "scroll right", false)

	scope, group = Terminal, "Shell"
	bind(TerminalLeave, "ctrl+]", "then Esc: back, ?: more keys", true)

	scope, group = Prompt, "Command and filter line"
	bind(PromptAccept, "enter", "accept", false)
	bind(PromptCancel, "esc", "cancel", false)
	bind(PromptComplete, "tab", "complete", false)
	bind(PromptPrev, "up", "previous history entry", false)
	bind(PromptNext, "down", "next history entry", false)

	scope, group = Dialog, "Confirmation"
	bind(DialogAnswer, "enter", "confirm, after typing y or the required name", false)
	bind(DialogCancel, "esc q", "cancel or close (q only outside text fields)", false)
	bind(DialogSelect, "space", "select or deselect an object to restore", false)
	bind(DialogForecast, "ctrl+f", "show or hide the details: all names, the options, the whole diff", false)
	bind(DialogRetry, "ctrl+r", "repeat the checks", false)
	bind(DialogRestart, "r", "restart the workloads that keep an old value", false)
	bind(DialogStop, "s", "stop after the current step", false)
	bind(DialogCopy, "c", "copy the displayed text", false)
	bind(DialogBack, "u", "undo the completed steps", false)
	bind(Up, "up k", "up", false)
	bind(Down, "down j", "down", false)
	bind(PageUp, "pgup", "page up", false)
	bind(PageDown, "pgdown", "page down", false)
	return out
}
