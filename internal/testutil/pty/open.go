package pty

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// open opens a new terminal: its master's end, which the runtime polls so that Close ends a Read, and the name of the program's end.
func open() (master *os.File, name string, err error) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, "", fmt.Errorf("open /dev/ptmx: %w", err)
	}
	n, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, "", fmt.Errorf("make a terminal of /dev/ptmx: %w", err)
	}
	return os.NewFile(uintptr(fd), "/dev/ptmx"), fmt.Sprintf("/dev/pts/%d", n), nil
}

// startOn starts a command on a new terminal and returns the master's end.
func startOn(cmd *exec.Cmd, cols, rows int) (*os.File, error) {
	master, name, err := open()
	if err != nil {
		return nil, err
	}
	err = resize(master, cols, rows)
	if err == nil {
		err = startWith(cmd, name)
	}
	if err != nil {
		_ = master.Close()
		return nil, err
	}
	return master, nil
}

func startWith(cmd *exec.Cmd, name string) error {
	tty, err := os.OpenFile(name, os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return err
	}
	defer tty.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	return cmd.Start()
}

func resize(master *os.File, cols, rows int) error {
	conn, err := master.SyscallConn()
	if err != nil {
		return err
	}
	var ioerr error
	err = conn.Control(func(fd uintptr) {
		ioerr = unix.IoctlSetWinsize(int(fd), unix.TIOCSWINSZ, &unix.Winsize{Col: uint16(cols), Row: uint16(rows)})
	})
	if err != nil {
		return err
	}
	return ioerr
}

// hold stops the output of a program's terminal, or lets it go on.
func hold(pid int, on bool) error {
	tty, err := os.OpenFile(fmt.Sprintf("/proc/%d/fd/0", pid), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return err
	}
	defer tty.Close()
	how := unix.TCOON
	if on {
		how = unix.TCOOFF
	}
	return unix.IoctlSetInt(int(tty.Fd()), unix.TCXONC, how)
}
