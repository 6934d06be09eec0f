package credentials

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// fileStamp is the state of some files at one time. The zero value never changes.
type fileStamp struct {
	files []string
	state string
}

// now returns the current stamp of the same files.
func (s fileStamp) now() fileStamp {
	var state strings.Builder
	for _, file := range s.files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintln(&state, file, info.ModTime().UnixNano(), info.Size())
		}
	}
	return fileStamp{files: s.files, state: state.String()}
}

// hasChanged reports whether one of the files has been written, created or removed since.
func (s fileStamp) hasChanged() bool { return s.now().state != s.state }

// WatchKubeconfig makes a change of these files end the pause after a failure. Call it before the first request.
func (p *Provider) WatchKubeconfig(files []string) { p.kubeconfig = fileStamp{files: files}.now() }

// noticeKubeconfig has a changed kubeconfig read again during a pause. After a cancelled login, only the user starts the
// next one. The caller holds the lock.
func (p *Provider) noticeKubeconfig() {
	isPaused := p.failed != nil || p.logins.failures > 0 || time.Now().Before(p.retry)
	if isPaused && !errors.Is(p.failed, ErrCancelled) && p.kubeconfig.hasChanged() {
		p.kubeconfig, p.again = p.kubeconfig.now(), true
	}
}
