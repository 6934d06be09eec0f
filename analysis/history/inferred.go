package history

import (
	"maps"
	"slices"
	"sync"

	"fathom/watchers/versions"
)

var inferredLimits = limits{entries: 10_000, perObject: 100, versionBytes: 4 << 20}

// Inferred remembers for a cluster the rows that its timelines have inferred from before the collection began. Events
// expire, and managedFields are overwritten. The zero value is empty, and a nil one remembers nothing.
type Inferred struct {
	mu      sync.Mutex
	beside  *versions.Store // it is replaced if the context leads to another cluster
	entries *store
}

func (m *Inferred) recall(stores []*versions.Store) []*Change {
	if m == nil || len(stores) == 0 {
		return nil
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if m.beside != stores[0] {
		m.beside, m.entries = stores[0], newStore(inferredLimits)
	}

	return slices.Collect(maps.Values(m.entries.entries))
}

func (m *Inferred) remember(entry *Change) {
	isPodCreation := entry.Type == PodChurn && entry.scaled == nil
	if m == nil || entry.Source.HasVersions() || entry.Source == FromJournal || isPodCreation {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if m.entries != nil {
		m.entries.put(entry)
	}
}
