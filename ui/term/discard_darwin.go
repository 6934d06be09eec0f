package term

import "golang.org/x/sys/unix"

// discardOutput discards data that the terminal has not accepted yet.
func discardOutput(fd int) {
	const outputQueue = 2 // FWRITE
	_ = unix.IoctlSetPointerInt(fd, unix.TIOCFLUSH, outputQueue)
}

func discardInput(fd int) {
	const inputQueue = 1 // FREAD
	_ = unix.IoctlSetPointerInt(fd, unix.TIOCFLUSH, inputQueue)
}
