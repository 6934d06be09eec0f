package backup

import (
	"os/exec"
	"syscall"
)

// ownGroup keeps the terminal's signals from a worker. The parent handles Ctrl-C, and the worker ends with it.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
