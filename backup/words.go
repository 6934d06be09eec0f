package backup

import (
	"cmp"
	"strings"

	"fathom/internal/figure"
)

func storage(in *Inside) string {
	if in.StorageVersion == "" {
		return ""
	}
	return "storage version " + in.StorageVersion
}

// from lists the members of the cluster from which a snapshot was taken.
func from(ms []Member) string {
	if len(ms) == 0 {
		return ""
	}
	var names []string
	for _, m := range ms {
		names = append(names, cmp.Or(m.Name, m.ID))
	}
	return ", of the cluster of " + strings.Join(names, ", ")
}

// size formats a size in powers of 1024.
func size(n int64) string { return strings.Replace(figure.Bytes(n), ".0 ", " ", 1) }
