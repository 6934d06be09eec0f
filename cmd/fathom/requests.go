package main

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"strconv"

	"fathom/actions/journal"
)

// openRequestLog opens the file of --request-log. It stays open until the program ends.
func (f *flags) openRequestLog() (err error) {
	if f.requestLog == "" {
		return nil
	}
	if f.requests, err = journal.OpenRequestLog(f.requestLog, account()); err != nil {
		return fmt.Errorf("--request-log: %w", err)
	}
	return nil
}

// endRequestLog says if a request is missing in the log.
func (f *flags) endRequestLog() (err error) {
	if f.requests != nil {
		_, _, err = f.requests.Head()
	}
	return err
}

// account returns who runs fathom, as USER@MACHINE.
func account() string {
	name := "uid " + strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	machine, _ := os.Hostname() // then it has none
	if by := os.Getenv("SUDO_USER"); by != "" {
		return fmt.Sprintf("%s@%s (sudo by %s)", name, machine, by)
	}
	return name + "@" + cmp.Or(machine, "localhost")
}
