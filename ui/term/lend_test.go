package term

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestLateSignalsOfKeysBelongToTheCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Screen

		expect := func(when string, ignored bool, signals ...syscall.Signal) {
			for _, sig := range signals {
				if got := s.handle(sig); got != ignored {
					t.Errorf("%v %s: ignored = %v, want %v", sig, when, got, ignored)
				}
			}
		}

		expect("before any command", false, syscall.SIGINT, syscall.SIGQUIT)

		s.lentUntil.Store(new(time.Now()))
		expect("right after a command", true, syscall.SIGINT, syscall.SIGQUIT)
		expect("right after a command", false, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGTSTP)

		time.Sleep(SignalDelay) // on the bubble's clock
		expect("later", false, syscall.SIGINT, syscall.SIGQUIT)
	})
}
