package remember

import "slices"

const maxLogFields = 100 // workloads

// logFields are the fields of structured log lines that are shown for a workload.
type logFields struct {
	Workload string   `json:"workload"` // namespace/name
	Keys     []string `json:"keys"`
}

// LogFields returns the chosen keys by workload. The caller owns the map.
func (m *Memory) LogFields() map[string][]string {
	all := map[string][]string{}
	for _, chosen := range m.setup().LogFields {
		all[chosen.Workload] = chosen.Keys
	}

	return all
}

// SetLogFields stores a workload's keys, or forgets them if there are none.
func (m *Memory) SetLogFields(workload string, keys []string) {
	m.change(func(s *Setup) {
		s.LogFields = slices.DeleteFunc(slices.Clone(s.LogFields), func(f logFields) bool { return f.Workload == workload })
		if len(keys) > 0 {
			s.LogFields = newest(s.LogFields, logFields{workload, keys}, maxLogFields)
		}
	}, append([]string{workload}, keys...)...)
}
