package views

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/ui/pane"
)

// Save asks for the name of a new file and writes it. It offers a name with the time in it. Only the user can read the file. what is saved is
// said afterwards: "12 lines". write masks and sanitises: whoever reads the file has a terminal, too.
func (e *Env) Save(name, format, what string, write func(ctx context.Context, w io.Writer) error) tea.Cmd {
	if format != "yaml" {
		format = "txt"
	}
	ask := pane.AskMsg{Label: safe.Lit("save to"), Value: name + e.Now().Format("-20060102-150405.") + format, Whole: true, Hint: safe.Lit("the name of a new file; Esc cancels"),
		Complete: CompletePath, Answer: func(path string) tea.Cmd {
			if strings.TrimSpace(path) == "" {
				return Toast("not saved: no file name was given", true)
			}
			return e.Go(Job{What: "saving " + what}, func(ctx context.Context) tea.Msg {
				full, err := writeNew(ctx, path, write)
				if err != nil {
					return Failed(err)
				}
				return pane.ToastMsg{Text: safe.Sprintf("saved %s to %s, readable by you only", what, full)}
			})
		}}
	return Send(ask)
}

// writeNew writes a new file. One that exists is not touched, and none is left half written.
func writeNew(ctx context.Context, path string, write func(context.Context, io.Writer) error) (full string, err error) {
	if path, err = private.Path(path); err != nil {
		return "", fmt.Errorf("saving to %w", err)
	}
	if full, err = filepath.Abs(path); err != nil {
		full = path
	}
	f, err := os.OpenFile(full, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return full, fmt.Errorf("saving to %s: there is a file of this name already; give another one", full)
	case err != nil:
		return full, fmt.Errorf("saving: %w", err)
	}
	b := bufio.NewWriter(f)
	err = write(ctx, b)
	if err = errors.Join(err, b.Flush(), f.Sync(), f.Close()); err != nil {
		_ = os.Remove(full)
		return full, fmt.Errorf("saving to %s: %w; nothing was left there", full, err)
	}
	return full, nil
}
