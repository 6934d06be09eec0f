package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// TestNoKeyIgnoresMarksSilently presses every key of every list. If a key's result depends on the selected row, then marks on
// other rows have to change it: the key takes them, or says that it does not.
func TestNoKeyIgnoresMarksSilently(t *testing.T) {
	w := world{rows: 3, text: "web-"}
	cat, env := w.start(t)

	keys, err := app.Keys()
	if err != nil {
		t.Fatal(err)
	}

	rowKeys := 0
	for _, v := range app.Views() {
		t.Run(v.Name, func(t *testing.T) {
			p, err := cat.Pane(w.ref(v))
			if err != nil {
				return // TestEveryView knows which views do not open here
			}
			p.Open()
			defer p.Close()

			h := &visitor{T: t, pane: p, cat: cat, env: env}
			if s, ok := p.(pane.Starter); ok {
				h.settle(s.Start())
			}
			h.until("its rows", func() bool { st := p.State(); return st.Phase != feed.Connecting || st.Why != "" })
			h.frame(118, 36)

			if space, _ := keys.Lookup(cat.Scopes(p), "space"); space.Intent != keymap.Mark {
				return
			}
			if said := h.result(keymap.Mark); p.Title().Marks == 0 && said == "" {
				t.Fatal("Space neither marks a row nor says why")
			}

			h.checkSave()

			for _, group := range keys.Help(cat.Scopes(p)) {
				for _, b := range group.Bindings {
					if b.Scope != keymap.Table && h.checkMarks(b) {
						rowKeys++
					}
				}
			}
		})
	}

	t.Logf("%d keys depend on the selected row", rowKeys)
	if rowKeys < 100 {
		t.Error("too few keys were checked")
	}
}

// checkMarks reports whether the key depends on the selected row.
func (h *visitor) checkMarks(b keymap.Binding) bool {
	after := func(moves ...keymap.Intent) string {
		for _, in := range append([]keymap.Intent{keymap.MarkClear, keymap.Top}, moves...) {
			h.cat.Do(h.pane, in)
		}
		return h.result(b.Intent)
	}

	onFirst := after()
	onLast := after(keymap.Bottom)
	if isToggle := after() != onFirst; isToggle || onFirst == onLast {
		return false
	}

	withMarks := after(keymap.MarkDown, keymap.Mark, keymap.Bottom)
	if h.pane.Title().Marks > 0 && withMarks == onLast {
		h.Errorf("%s ignores the marks silently: %s", b.Intent, withMarks)
	}

	return true
}

// checkSave saves in each format that is offered. The key does not depend on the selected row, and has its effect only after the prompt.
func (h *visitor) checkSave() {
	save := h.cat.Do(h.pane, keymap.SaveTable)
	if save == nil || h.pane.Title().Marks == 0 {
		return
	}

	prompt, asks := save().(pane.AskMsg)
	if !asks {
		return
	}

	for word := range strings.FieldsSeq(prompt.Hint.String()) {
		if !strings.HasPrefix(word, ".") {
			continue
		}

		file := filepath.Join(h.TempDir(), "saved"+word)
		if said, _, _ := strings.Cut(h.describe(prompt.Answer(file)), file); !strings.Contains(said, "marked") {
			h.Errorf("saving as %s ignores the marks: %s", word, said)
		}
	}
}

// result describes what a key asks of the screen.
func (h *visitor) result(in keymap.Intent) string { return h.describe(h.cat.Do(h.pane, in)) }

func (h *visitor) describe(cmd tea.Cmd) (text string) {
	if cmd == nil {
		return ""
	}

	h.endRollouts()

	switch m := cmd().(type) {
	case tea.BatchMsg:
		for _, c := range m {
			text += h.describe(c)
		}
		return text
	case pane.WaitMsg:
		return h.describe(m.Then)
	case pane.OpenMsg:
		if m.Ref.Where != nil {
			text = m.Ref.Where.Label
		}
		return fmt.Sprintln("open", m.Ref.View, m.Ref.Namespace, m.Ref.Object, m.Ref.Compared, m.Ref.Command, text)
	case pane.ActMsg:
		return fmt.Sprintln("confirm", m.Action.ID, m.Targets)
	case pane.AskMsg:
		return fmt.Sprintln("ask", m.Label, m.Value)
	case pane.ToastMsg:
		return fmt.Sprintln("say", m.Text)
	default:
		return fmt.Sprintf("%T\n", m)
	}
}
