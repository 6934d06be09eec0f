package etcd

import (
	"time"

	"fathom/analysis/finding"
	"fathom/cluster"
)

// Elsewhere returns a finding if this etcd seems not to belong to the API server.
func Elsewhere(r *cluster.Recognition) []Finding {
	why := r.Elsewhere()
	if why == "" {
		return nil
	}
	f := Finding{Finding: finding.Finding{Cause: FoundElsewhere, Severity: finding.Critical, Since: time.Now(), Why: why}}
	f.explain()
	return []Finding{f}
}
