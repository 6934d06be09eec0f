package feed

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"fathom/internal/run"
)

type namedRow struct{ name string }

func (r *namedRow) ID() string           { return r.name }
func (r *namedRow) GetName() string      { return r.name }
func (r *namedRow) GetNamespace() string { return "" }

func TestSinceReplaysEveryChange(t *testing.T) {
	group := run.NewGroup(t.Context(), nil)
	defer group.Stop()

	source := NewStaticSource(group)
	rows := source.Open(Query{})
	defer rows.Close()

	random := rand.New(rand.NewPCG(1, 2))
	anyName := func() string { return fmt.Sprint(random.IntN(5000)) }
	replayed, earlier := map[string]Row{}, &Snapshot{}

	for round := range 200 {
		var removed []string
		var put []Row
		for range 1 + random.IntN(40) {
			removed = append(removed, anyName())
			put = append(put, &namedRow{anyName()}, &namedRow{anyName()})
		}

		source.Change(State{Phase: Live}, removed, put)
		rows.Build()
		current := rows.Snapshot()

		gone, changed := current.Since(earlier)
		for _, id := range gone {
			delete(replayed, id)
		}
		for _, row := range changed {
			replayed[row.ID()] = row
		}

		want := map[string]Row{}
		for _, row := range current.All() {
			want[row.ID()] = row
		}
		if !maps.Equal(replayed, want) {
			t.Fatalf("in round %d, the changes lead to %d rows, which are not the snapshot's %d", round, len(replayed), len(want))
		}
		earlier = current
	}

	if len(replayed) < 1000 {
		t.Fatalf("%d rows are too few to share chunks", len(replayed))
	}
}
