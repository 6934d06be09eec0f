package recovery

import (
	"fmt"
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/watchers/host"
)

const timeLayout = "2006-01-02 15:04:05 MST"

// Section is a labelled part of a plan's summary.
type Section struct {
	Label   string
	Lines   []string // untrusted
	Warning bool
}

// Cautions returns what the operator has to know before the plan is run.
func (p *Plan) Cautions() []string {
	var doubt string
	if p.MembershipDoubt != "" {
		doubt = "Cannot determine etcd membership: " + p.MembershipDoubt + ". " +
			"The recovery cannot start until you list the other members: --other-members NAME=PEER-URL,... or --other-members none."
	}

	var dated string
	if p.read != nil {
		dated = "This plan is based on the cluster state at " + p.Began.Local().Format(timeLayout) + "."
	}

	return slices.DeleteFunc([]string{dated, doubt, p.uncompared, p.Foreign, p.Careful}, func(text string) bool { return text == "" })
}

// Summary returns what is shown above the steps, the most important first.
func (p *Plan) Summary() []Section {
	return []Section{
		{Label: "Cause", Lines: []string{p.Why}},
		{Label: "Plan", Lines: []string{p.Does}},
		{Label: "Loses", Lines: []string{p.Loses}, Warning: true},
		{Label: "Caution", Lines: p.Cautions(), Warning: true},
		{Label: "Members", Lines: p.Members},
		{Label: "Sources", Lines: p.Ranking},
	}
}

// describeEvidence lists the members and ranks the sources of data.
func (p *Plan) describeEvidence(s *survey) {
	for _, other := range s.membership.peers {
		if p.Way != Replace || !other.former {
			p.Members = append(p.Members, s.describePeer(other))
		}
	}

	switch {
	case len(p.Members) > 0:
	case s.membership.confirmed:
		p.Members = []string{"No other members (confirmed by you)."}
	case p.MembershipDoubt == "":
		p.Members = []string{p.Self.Name + " is the only member."}
	default:
		p.Members = []string{"Unknown."}
	}

	if err := s.ownSource().nodesErr; err != nil && p.Way != Replace {
		p.Members = append(p.Members, "Could not check the member list against the control-plane Nodes: "+err.Error())
	}

	p.rankSources(s)
}

func (s *survey) describePeer(other *peer) string {
	var facts []string
	if other.Name != "" {
		facts = append(facts, other.PeerURLs...)
	}
	if other.ID != 0 && len(other.PeerURLs) > 0 {
		facts = append(facts, fmt.Sprintf("ID %x", other.ID))
	}
	if other.IsLearner {
		facts = append(facts, "learner")
	}
	if entry := listed(s.Evidence, other.Member); entry != nil && entry.Name == "" {
		facts = append(facts, "never started")
	}
	if other.former {
		facts = append(facts, "not in the current member list")
	}
	if other.Answers {
		facts = append(facts, fmt.Sprintf("revision %d", other.Revision))
	}
	if hash, ok := s.hashes[other.ID]; ok {
		facts = append(facts, fmt.Sprintf("hash %d", hash.hash))
	}

	switch {
	case other.Answers || slices.ContainsFunc(s.running, other.SharesPeerURL):
		facts = append(facts, "responding")
	case slices.ContainsFunc(s.peersToContact(), other.SharesPeerURL):
		facts = append(facts, "no response")
	default:
		facts = append(facts, "not contacted")
	}

	return fmt.Sprintf("%s: %s (evidence: %s)", other.Label(), strings.Join(facts, ", "), strings.Join(other.origins, ", "))
}

func (p *Plan) rankSources(s *survey) {
	var ranked, excluded []string
	var pending []*source

	if p.Way == Replace {
		ranked = append(ranked, "[chosen] the running cluster on "+labels(p.Stay)+": has every committed write")
	} else if others := slices.DeleteFunc(slices.Clone(p.Lost), func(m host.Member) bool { return m.Answers }); len(others) > 0 && !p.overwrites() {
		ranked = append(ranked, "[unknown] the data on "+labels(others)+": may be newer; compare with fathom recover --plan there")
	}

	for _, c := range s.sources {
		name := fmt.Sprintf("%s %s", c.kind, c.path)

		switch err := s.objection(c); {
		case p.Way == NewCluster && c.kind == ownDatabase:
			ranked = append(ranked, fmt.Sprintf("[chosen] this member's database and WAL: revision %d", c.db.revision))
		case c.pending:
			pending = append(pending, c)
		case c.unread != nil:
			excluded = append(excluded, "-  [unknown] "+name+": "+c.withoutPath(err))
		case err != nil:
			excluded = append(excluded, "-  [rejected] "+name+": "+c.withoutPath(err))
		default:
			line := fmt.Sprintf("[%s] %s: revision %d; loses %s", p.describeState(c), name, c.db.revision, s.describeLoss(c))
			if c.missingKeys != "" {
				line += "; " + c.missingKeys
			}
			ranked = append(ranked, line)
		}
	}

	excluded = append(excluded, describePassedOver(pending)...)
	if s.backupDirErr != nil {
		excluded = append(excluded, "-  [unknown] "+s.backupDirErr.Error())
	}

	for i, text := range ranked {
		p.Ranking = append(p.Ranking, fmt.Sprintf("%d. %s", i+1, text))
	}
	p.Ranking = append(p.Ranking, excluded...)

	if p.Unverified != "" {
		p.Ranking = append(p.Ranking, "The chosen source is unverified: "+p.Unverified+".")
	}
}

func (p *Plan) describeState(c *source) string {
	state := "unverified"
	if c.drilled {
		state = "drill passed"
	}
	if c.ownership == otherCluster {
		state = "from another cluster, " + state
	}
	if c.stranger {
		state = "no member in common with this cluster, " + state
	}
	if c == p.source {
		state = "chosen, " + state
	}

	return state
}

func (s *survey) describeLoss(c *source) string {
	at := c.date.At().Local().Format(timeLayout)
	age := figure.Age(max(0, s.At.Sub(c.date.At())))

	loss := fmt.Sprintf("writes after about %s (%s ago)", at, age)
	if !c.date.IsFromData() {
		loss = fmt.Sprintf("at least the writes after %s (the file's time, %s ago; its data may be older)", at, age)
	}

	if c.kind == ownDatabase && s.log.lastIndex > c.db.appliedIndex && c.db.appliedIndex > 0 {
		loss += fmt.Sprintf(", including at least %d unapplied WAL entries", s.log.lastIndex-c.db.appliedIndex)
	}

	return loss
}

// withoutPath returns an error's text for a line that already names the file.
func (s *source) withoutPath(err error) string {
	if _, rest, found := strings.Cut(err.Error(), s.path+": "); found {
		return rest
	}

	return err.Error()
}

func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
