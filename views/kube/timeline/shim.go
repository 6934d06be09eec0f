package timeline

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/views"
)

func openAtShim(*views.Env, int64, time.Time, string) tea.Cmd { return nil }
