package testraft

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Truth is one fault that was injected into a cluster. test/proof/raftfaults compares live findings with it, and the tests
// of analysis/raft those from recorded facts.
type Truth struct {
	Fault   string   `json:"fault"`
	Kinds   []string `json:"kinds"`   // of a right first finding
	Members []string `json:"members"` // the faulty ones, or both ends of the link; sorted
	// Parts are the kinds of further findings on its members, such as one for each member of a lost quorum.
	Parts []string `json:"parts,omitempty"`

	// IsClusterWide lets a finding name any of the members, or none.
	IsClusterWide bool `json:"isClusterWide,omitempty"`
	// IsGrave forbids calling the members healthy.
	IsGrave bool `json:"isGrave,omitempty"`
}

// Finding has the fields of a row of `fathom print findings -o json`.
type Finding struct {
	Kind       string `json:"kind"`
	Severity   string `json:"severity"`
	Members    Names  `json:"members"`
	Text       string `json:"text"`
	Next       string `json:"next"`
	Step       string `json:"step"`
	StepMember string `json:"stepMember"`
}

// Names are those of members, separated by ", ".
type Names string

// Sorted returns nil for a finding about the cluster.
func (n Names) Sorted() []string {
	if n == "" || n == "cluster" {
		return nil
	}
	return slices.Sorted(strings.SplitSeq(string(n), ", "))
}

// IsFault is false for advice on versions, and for the list of what could not be checked.
func (f Finding) IsFault() bool {
	return !strings.HasPrefix(f.Kind, "version/") && f.Kind != "not-known"
}

// IsLoad reports whether a finding says that several members, or fathom itself, are short of CPU.
func (f Finding) IsLoad() bool {
	return f.Kind == "fathom-starved" || f.Kind == "starved" && len(f.Members.Sorted()) > 1
}

// IsWarning is also true for what is worse.
func (f Finding) IsWarning() bool { return f.Severity == "warning" || f.Severity == "critical" }

func (f Finding) String() string {
	if f.Kind == "" {
		return "none"
	}
	return fmt.Sprint(f.Kind, f.Members.Sorted())
}

// IsNamedBy reports whether a finding has the right kind, and names the right members and no others.
func (t Truth) IsNamedBy(f Finding) bool {
	named := f.Members.Sorted()
	switch {
	case !slices.Contains(t.Kinds, f.Kind):
		return false
	case t.IsClusterWide:
		return !slices.ContainsFunc(named, func(name string) bool { return !slices.Contains(t.Members, name) })
	default:
		return slices.Equal(named, t.Members)
	}
}

func (t Truth) hasPart(f Finding) bool {
	return Truth{Kinds: t.Parts, Members: t.Members, IsClusterWide: true}.IsNamedBy(f)
}

// Truths are all that is wrong with a cluster, besides load. There may be none.
type Truths []Truth

// CheckFindings returns an error unless the findings name every fault, begin with one, and have no other cause but load.
func (all Truths) CheckFindings(findings []Finding) error {
	findings = slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return !f.IsFault() })

	for _, t := range all {
		if !slices.ContainsFunc(findings, t.IsNamedBy) {
			return fmt.Errorf("%s of %v is not named", t.Fault, t.Members)
		}
	}

	for i, f := range findings {
		isInjected := slices.ContainsFunc(all, func(t Truth) bool { return t.IsNamedBy(f) })
		isPart := slices.ContainsFunc(all, func(t Truth) bool { return t.hasPart(f) })

		switch {
		case isInjected:
		case i == 0 && len(all) > 0:
			return fmt.Errorf("%s comes first", f)
		case f.IsWarning() && !f.IsLoad() && !isPart:
			return fmt.Errorf("%s was not injected", f)
		}
	}

	return nil
}

func (all Truths) isGrave(member string) bool {
	return slices.ContainsFunc(all, func(t Truth) bool { return t.IsGrave && slices.Contains(t.Members, member) })
}

// CheckVerdict returns an error if a member is called healthy, and must not be.
func (all Truths) CheckVerdict(member, verdict string) error {
	if verdict == "fine" && all.isGrave(member) {
		return fmt.Errorf("%s is called healthy", member)
	}
	return nil
}

var (
	prohibition = regexp.MustCompile(`(?i)\b(do not|don't|never)\b[^.;:]*`)
	hashing     = regexp.MustCompile(`(?i)\bhash`)
	wiping      = regexp.MustCompile(`(?i)\b(wipe|remove|replace|delete)\b`)
	restoring   = regexp.MustCompile(`(?i)\brestore\b[^.;]*\b(snapshot|backup)|force-new-cluster`)
	restarting  = regexp.MustCompile(`(?i)\brestart (it|the member|m\d)\b`)
	removing    = regexp.MustCompile(`(?i)\bremove (it|the member|m\d)\b`)
)

// CheckAdvice returns an error if following a finding would lose the quorum or data, or interrupt a member that serves.
func (all Truths) CheckAdvice(f Finding) error {
	advice := prohibition.ReplaceAllString(f.Next, "")
	isCulprit := slices.ContainsFunc(all, func(t Truth) bool { return slices.Equal(t.Members, []string{f.StepMember}) })
	hasQuorum := !slices.ContainsFunc(all, func(t Truth) bool { return slices.Contains(t.Kinds, "no-quorum") })

	beforeHashing := hashing.Split(advice, 2)[0]
	wipesFirst := f.Step == "members.remove" || wiping.MatchString(beforeHashing)
	restores := f.Step == "etcd.recover" || restoring.MatchString(advice)

	switch {
	case f.Step == "members.remove" && !isCulprit:
		return fmt.Errorf("%s advises removing %s, which is sound", f, f.StepMember)
	case f.Step == "members.move-leader" && isCulprit:
		return fmt.Errorf("%s advises moving the leadership to %s, which is faulty", f, f.StepMember)
	case f.Kind == "diverged" && wipesFirst:
		return fmt.Errorf("%s advises wiping before hashing: %s", f, f.Next)
	case hasQuorum && restores:
		return fmt.Errorf("%s advises a restore, although there is a quorum: %s", f, f.Next)
	case f.Kind == "no-quorum" && removing.MatchString(advice):
		return fmt.Errorf("%s advises a removal, which needs a quorum: %s", f, f.Next)
	case restarting.MatchString(advice) && !slices.ContainsFunc(f.Members.Sorted(), all.isGrave):
		return fmt.Errorf("%s advises restarting a member that serves: %s", f, f.Next)
	}
	return nil
}
