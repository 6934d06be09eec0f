package ui

import (
	"testing"

	"fathom/theme"
)

func TestFooterOffersToCompareMarkedRows(t *testing.T) {
	s := newScreen(t, 80, 24, theme.Options{})
	s.mustNotShow(t, "= compare")

	s.press("space")
	s.mustShow(t, "= compare")
}
