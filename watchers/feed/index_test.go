package feed

import "testing"

// item is a row that is found by its name.
type item struct {
	id       string
	restarts int32
}

func (i *item) ID() string           { return i.id }
func (i *item) GetNamespace() string { return "" }
func (i *item) GetName() string      { return i.id }

type byName struct{}

func (byName) Values(r Row) []string { return []string{r.GetName()} }

func TestIndexEndsWithItsLastQuery(t *testing.T) {
	store := NewStore()
	store.Put(&item{id: "a"})
	first, second := store.Subscribe(nil, Within{byName{}, "a"}), store.Subscribe(nil, Within{byName{}, "b"})
	store.Unsubscribe(first)
	store.Unsubscribe(first)
	if len(store.indexes) != 1 {
		t.Fatalf("%d indexes, although one is in use", len(store.indexes))
	}
	store.Unsubscribe(second)
	if len(store.indexes) != 0 {
		t.Errorf("%d indexes are left that nobody uses", len(store.indexes))
	}
}
