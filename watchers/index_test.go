package watchers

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
	store := newStore()
	store.put(&item{id: "a"})
	first, second := store.subscribe(nil, Within{byName{}, "a"}), store.subscribe(nil, Within{byName{}, "b"})
	store.unsubscribe(first)
	store.unsubscribe(first)
	if len(store.indexes) != 1 {
		t.Fatalf("%d indexes, although one is in use", len(store.indexes))
	}
	store.unsubscribe(second)
	if len(store.indexes) != 0 {
		t.Errorf("%d indexes are left that nobody uses", len(store.indexes))
	}
}
