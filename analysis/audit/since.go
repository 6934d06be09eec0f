package audit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/internal/config/settings"
)

// Since is what has changed since an earlier report. Results say themselves whether they are new.
type Since struct {
	At    time.Time `json:"at"`
	New   int       `json:"new"`
	Fixed []Change  `json:"fixed"`
	// Unknown are failures of which it can no longer be told.
	Unknown []Change `json:"unknown"`
}

// Change is a failure in the earlier report.
type Change struct {
	Check  string `json:"check"`
	Object string `json:"object,omitempty"`
	Why    string `json:"why"`
}

const maxReport = 512 << 20 // bytes

// ReadReport reads what fathom audit -o json has written.
func ReadReport(path string) (*Report, error) {
	text, err := settings.ReadFile(path, maxReport)
	if err != nil {
		return nil, err
	}
	r := &Report{}
	if json.Unmarshal(bytes.TrimSpace(text), r) != nil || r.Format == 0 || len(r.Checks) == 0 {
		return nil, fmt.Errorf("%s is no report: give a file that fathom audit -o json has written", path)
	}
	if r.Format > Format {
		return nil, fmt.Errorf("%s is from a newer fathom: use that one", path)
	}
	return r, nil
}

// Compare marks what is new since an earlier report, and lists what was fixed. System components are left out.
func (r *Report) Compare(old *Report) error {
	if a, b := old.Cluster.UID, r.Cluster.UID; a != "" && b != "" && a != b {
		return fmt.Errorf("that report is of another cluster (%s)", Clean(cmp.Or(old.Cluster.Context, a)))
	}
	if old.Namespaces != r.Namespaces {
		return fmt.Errorf("that report is of %s: audit the same", Clean(cmp.Or(old.Namespaces, "the whole cluster")))
	}
	r.Since = &Since{At: old.At, Fixed: []Change{}, Unknown: []Change{}}
	was, is := old.statuses(), r.statuses()
	for _, c := range r.Checks {
		for i := range c.Results {
			if x := &c.Results[i]; x.Status == Fail && !x.System && was.of(c.ID, x.Object) != Fail {
				x.New = true
				r.Since.New++
			}
		}
	}
	for _, c := range old.Checks {
		for _, x := range c.Results {
			change := Change{Clean(c.ID), Clean(x.Object), Clean(x.Why)}
			switch now := is.of(c.ID, x.Object); {
			case x.Status != Fail || x.System || now == Fail || now == Accepted:
			case now == Unknown || c.Group == Upgrade && old.UpgradeTo != r.UpgradeTo || is[[2]string{c.ID, ""}] == Unknown || !slices.ContainsFunc(r.Checks, func(o Outcome) bool { return o.ID == c.ID }):
				r.Since.Unknown = append(r.Since.Unknown, change)
			default:
				r.Since.Fixed = append(r.Since.Fixed, change)
			}
		}
	}
	return nil
}

// statuses has the worst status by check and object. KIND/ stands for all objects of a kind.
type statuses map[[2]string]Status

func (r *Report) statuses() statuses {
	all := statuses{}
	for _, c := range r.Checks {
		for _, x := range slices.Backward(c.Results) {
			kind, _, _ := strings.Cut(x.Object, "/")
			all[[2]string{c.ID, x.Object}], all[[2]string{c.ID, kind + "/"}] = x.Status, x.Status
		}
	}
	return all
}

// of takes a server without a name for each of its kind: /flagz does not tell the node.
func (s statuses) of(check, object string) Status {
	kind, _, _ := strings.Cut(object, "/")
	return cmp.Or(s[[2]string{check, object}], s[[2]string{check, kind}], s[[2]string{check, object + "/"}])
}
