package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"fathom/actions"
	"fathom/internal/private"
)

// runDetached runs a program that neither a hangup nor fathom's exit interrupts, and returns the end of its output.
// If ctx ends first, the program keeps running, and the error is an [actions.StillRunningError].
func runDetached(ctx context.Context, argv, env []string) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}

	output, err := newUnlinkedFile() // with a pipe, the first write after fathom's exit would kill it
	if err != nil {
		return "", err
	}
	defer output.Close()

	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return "", err
	}

	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }() // ends with the program, which would otherwise remain a zombie

	select {
	case err := <-exited:
		return readTail(output), err
	case <-ctx.Done():
		return "", &actions.StillRunningError{Command: argv[0], PID: cmd.Process.Pid}
	}
}

// newUnlinkedFile returns a file for output that may quote secrets. It has no name, and is in memory if possible.
func newUnlinkedFile() (*os.File, error) {
	dir, err := private.NewSecretScratch("fathom-output-")
	if err != nil {
		return nil, err
	}
	defer dir.Remove()

	return os.OpenFile(filepath.Join(dir.Dir, "output"), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
}

// readTail returns the last [maxOutput] bytes of a file, as far as they can be read.
func readTail(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}

	tail, _ := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-maxOutput), maxOutput))
	return string(tail)
}
