package ui

import (
	"context"
	"testing"

	"fathom/theme"
	"fathom/ui/pane"
)

type forwardingSource struct {
	*fakeSource
	forwards int
}

func (s *forwardingSource) CanForwardEtcd() error { return nil }

func (s *forwardingSource) ForwardEtcd(ctx context.Context) (*pane.Source, error) {
	s.forwards++
	return s.Connect(ctx, firstContext)
}

func TestForwardingToEtcdNeedsTheKeyTwice(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	old := s.shared
	source := &forwardingSource{fakeSource: old.Lifecycle.(*fakeSource)}
	old.Lifecycle = source

	s.press("ctrl+e")
	s.mustShow(t, "Pressing the key again port-forwards")
	if source.forwards != 0 {
		t.Fatal("one press has opened port-forwards")
	}

	s.press("ctrl+e")
	s.mustHaveClosed(t, firstContext)
	if source.forwards != 1 || s.shared == old {
		t.Errorf("%d forwards; the old connection is still shown: %v", source.forwards, s.shared == old)
	}
}
