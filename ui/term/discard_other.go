//go:build !linux && !darwin

package term

// discardOutput does nothing on this system, so the sequences that restore a terminal which accepts no bytes may be
// lost.
func discardOutput(int) {}

func discardInput(int) {}
