package term

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// reopen opens f's terminal again, for writes that do not block. /dev/fd/N would not do: it shares its flags with the shell.
func reopen(f *os.File) (fd int, ok bool) {
	if forceFallback {
		return 0, false
	}

	const flags = unix.O_WRONLY | unix.O_NOCTTY | unix.O_NONBLOCK | unix.O_CLOEXEC

	fd, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", f.Fd()), flags, 0)
	if err != nil {
		fd, err = unix.Open(findDeviceName(f), flags, 0)
	}

	return fd, err == nil
}

// findDeviceName is ttyname(3), for systems without /proc. It returns "" if the terminal is not in /dev.
func findDeviceName(f *os.File) string {
	terminal, err := f.Stat()
	if err != nil {
		return ""
	}

	for _, pattern := range []string{"/dev/pts/*", "/dev/tty*"} {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			if device, err := os.Stat(name); err == nil && os.SameFile(device, terminal) {
				return name
			}
		}
	}

	return ""
}

// pollTerminal is [unix.Poll] for either POLLIN or POLLOUT on each descriptor. It uses select where it can, because on macOS poll
// rejects /dev/tty.
func pollTerminal(fds []unix.PollFd, milliseconds int) (int, error) {
	const selectLimit = 1024 // FD_SETSIZE
	if slices.ContainsFunc(fds, func(fd unix.PollFd) bool { return fd.Fd < 0 || fd.Fd >= selectLimit }) {
		return unix.Poll(fds, milliseconds)
	}

	var readable, writable unix.FdSet
	setOf := func(fd unix.PollFd) *unix.FdSet {
		if fd.Events == unix.POLLOUT {
			return &writable
		}
		return &readable
	}

	highest := 0
	for _, fd := range fds {
		setOf(fd).Set(int(fd.Fd))
		highest = max(highest, int(fd.Fd))
	}

	var timeout *unix.Timeval
	if milliseconds >= 0 {
		timeout = new(unix.NsecToTimeval(int64(milliseconds) * int64(time.Millisecond)))
	}

	n, err := unix.Select(highest+1, &readable, &writable, nil, timeout)
	for i, fd := range fds {
		if n > 0 && setOf(fd).IsSet(int(fd.Fd)) {
			fds[i].Revents = fd.Events
		}
	}

	return n, err
}
