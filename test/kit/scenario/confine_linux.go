package scenario

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"

	"fathom/internal/run"
)

const changeFiles = unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_REFER |
	unix.LANDLOCK_ACCESS_FS_MAKE_REG | unix.LANDLOCK_ACCESS_FS_MAKE_DIR | unix.LANDLOCK_ACCESS_FS_MAKE_SYM |
	unix.LANDLOCK_ACCESS_FS_REMOVE_FILE | unix.LANDLOCK_ACCESS_FS_REMOVE_DIR

// confine calls start so that the processes that it starts can change files only below dir, even as root. It returns
// [errors.ErrUnsupported] if the kernel has no Landlock.
func confine(dir string, start func() error) error {
	result := make(chan error, 1)
	group := run.NewGroup(context.Background(), nil)
	defer group.Stop()

	group.Go("confined start", func(context.Context) {
		// Landlock restricts one thread and its children for good. The runtime discards a thread that stays locked.
		runtime.LockOSThread()

		err := restrictThread(dir)
		if err == nil {
			err = start()
		}
		result <- err
	})

	return <-result
}

func restrictThread(dir string) error {
	attr := unix.LandlockRulesetAttr{Handled_access_fs: changeFiles}
	ruleset, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&attr)), unsafe.Sizeof(attr), 0)
	if errno != 0 {
		return fmt.Errorf("%w: needs Linux 5.19 with Landlock: %w", errors.ErrUnsupported, errno)
	}
	defer unix.Close(int(ruleset))

	err := errors.Join(
		allow(ruleset, dir, changeFiles),
		allow(ruleset, "/dev", unix.LANDLOCK_ACCESS_FS_WRITE_FILE), // the terminal
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
	)
	if err != nil {
		return err
	}

	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0, 0); errno != 0 {
		return fmt.Errorf("apply the Landlock rules: %w", errno)
	}
	return nil
}

func allow(ruleset uintptr, dir string, access uint64) error {
	fd, err := unix.Open(dir, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	defer unix.Close(fd)

	rule := unix.LandlockPathBeneathAttr{Allowed_access: access, Parent_fd: int32(fd)}
	_, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, ruleset, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
	if errno != 0 {
		return fmt.Errorf("allow changes in %s: %w", dir, errno)
	}
	return nil
}
