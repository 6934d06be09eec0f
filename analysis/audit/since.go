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
	// NewChecks are the IDs of the checks that the earlier report does not have. Their failures may be old.
	NewChecks []string `json:"newChecks"`
}

// IsNewCheck reports whether the earlier report lacks a check. Without such a report, s is nil.
func (s *Since) IsNewCheck(id string) bool { return s != nil && slices.Contains(s.NewChecks, id) }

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
		return nil, fmt.Errorf("%s is not an audit report: expected the output of fathom audit -o json", path)
	}
	if r.Format > Format {
		return nil, fmt.Errorf("%s was written by a newer version: upgrade fathom", path)
	}
	return r, nil
}

// Compare marks what is new since an earlier report, and lists what was fixed. System components are left out.
func (r *Report) Compare(old *Report) error {
	if a, b := old.Cluster.UID, r.Cluster.UID; a != "" && b != "" && a != b {
		return fmt.Errorf("the earlier report covers a different cluster (%s)", Clean(cmp.Or(old.Cluster.Context, a)))
	}
	if old.Namespaces != r.Namespaces {
		return fmt.Errorf("the earlier report covers %s: rerun the audit with the same scope", Clean(cmp.Or(old.Namespaces, "the whole cluster")))
	}
	r.Since = &Since{At: old.At, Fixed: []Change{}, Unknown: []Change{}, NewChecks: []string{}}
	was, is := old.statuses(), r.statuses()
	for _, c := range r.Checks {
		if !old.hasChecked(c.ID, "") {
			r.Since.NewChecks = append(r.Since.NewChecks, c.ID)
			continue
		}

		for i := range c.Results {
			if x := &c.Results[i]; x.Status == Fail && !x.System && x.ownerUnread == "" && was.rulesOutFailure(c.ID, x.Object) {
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
			case now == Unknown, is.isIncomplete(c.ID), !r.hasChecked(c.ID, x.Object), old.lacksOwnerOf(x.Object),
				c.Group == Upgrade && old.UpgradeTo != r.UpgradeTo:
				r.Since.Unknown = append(r.Since.Unknown, change)
			default:
				r.Since.Fixed = append(r.Since.Fixed, change)
			}
		}
	}
	return nil
}

// hasChecked reports whether a check has run, and has not left an object out of its sample.
func (r *Report) hasChecked(check, object string) bool {
	if hasCheck(kubeletChecks, check) && slices.Contains(r.unaskedNodes, object) {
		return false
	}

	return slices.ContainsFunc(r.Checks, func(o Outcome) bool { return o.ID == check })
}

func hasCheck(checks []*Check, id string) bool {
	return slices.ContainsFunc(checks, func(c *Check) bool { return c.ID == id })
}

// statuses has the worst status by check and object. KIND/ stands for all objects of a kind.
type statuses map[[2]string]Status

func (r *Report) statuses() statuses {
	all := statuses{}
	for _, c := range r.Checks {
		for _, x := range slices.Backward(c.Results) {
			if x.System && x.Object == "" {
				continue
			}

			kind, _, _ := strings.Cut(x.Object, "/")
			all[[2]string{c.ID, x.Object}], all[[2]string{c.ID, kind + "/"}] = x.Status, x.Status
		}
	}
	return all
}

func (s statuses) isIncomplete(check string) bool { return s[[2]string{check, ""}] == Unknown }

// rulesOutFailure reports whether the evidence on an object was read, and has shown no failure that counted.
func (s statuses) rulesOutFailure(check, object string) bool {
	switch s.of(check, object) {
	case Fail:
		return false
	case Accepted:
		return true
	case Unknown: // these checks have read the object, which left the answer open
		return slices.Contains([]string{"non-root", "secret-in-variable", "ingress-tls"}, check) && !s.isIncomplete(check)
	default:
		return !s.isIncomplete(check)
	}
}

// of takes a server without a name for each of its kind: /flagz does not tell the node.
func (s statuses) of(check, object string) Status {
	kind, _, _ := strings.Cut(object, "/")
	return cmp.Or(s[[2]string{check, object}], s[[2]string{check, kind}], s[[2]string{check, object + "/"}])
}
