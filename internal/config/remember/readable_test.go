package remember

import (
	"slices"
	"testing"
)

func TestUnreadableNamespacesHaveNoKey(t *testing.T) {
	path := file(t)
	m := Open(path, prod, false)

	for _, name := range []string{"shop", "secret", "data"} {
		m.Favour(name)
	}
	for _, name := range []string{"default", "kube-system", "secret"} {
		m.SetReadable(name, false)
	}

	if got := m.Favourites(); !slices.Equal(got, []string{"shop", "", "data"}) {
		t.Errorf("the keys are %q", got)
	}

	save(t, m)
	if got := Open(path, prod, false).Chosen(); !slices.Equal(got, []string{"shop", "secret", "data"}) {
		t.Errorf("the next start has %q", got)
	}
}

func TestOpeningAForbiddenNamespaceMovesNoKey(t *testing.T) {
	m := Open(file(t), prod, false)
	m.SetReadable("default", false)
	m.Favour("shop")

	for _, name := range []string{"kube-system", "typo"} {
		m.Favour(name)
		m.SetReadable(name, false)
	}
	m.Favour("data")

	if got := m.Favourites(); !slices.Equal(got, []string{"shop", "data"}) {
		t.Errorf("the keys are %q", got)
	}
}
