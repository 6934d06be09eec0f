package dump

import "github.com/tidwall/gjson"

// lacksStatuses reports whether statuses were removed. An API server gives each pod a phase, and each workload a
// status, which is empty until its controller has acted.
func (l *loader) lacksStatuses(c *catalog) bool {
	// Whatever removes statuses does so for whole files, so a sample tells.
	const samples = 200

	required := map[string]string{
		"pods": "status.phase", "deployments.apps": "status", "replicasets.apps": "status",
		"statefulsets.apps": "status", "daemonsets.apps": "status", "jobs.batch": "status",
	}

	for resource, field := range required {
		r := c.byName[resource]
		if r == nil {
			continue
		}

		for i := 0; i < len(r.Objects); i += 1 + len(r.Objects)/samples {
			if text, err := l.Read(nil, r.Objects[i]); err == nil && gjson.GetBytes(text, field).Type == gjson.Null {
				return true
			}
		}
	}

	return false
}
