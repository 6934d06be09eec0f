package rules

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/watchers/kinds"
)

// ProvisionTime is 15 minutes, the default of Cluster Autoscaler's --max-node-provision-time.
const ProvisionTime = RepeatedWithin

// ScaleUp is what Cluster Autoscaler or Karpenter last said about a node for a pending pod. It is shared, and must not be changed.
type ScaleUp struct {
	Since, Last time.Time // of the series of that answer

	IsRefused bool
	Refusal   string // the autoscaler's reason, which may be empty
	InBackoff bool   // the reason points to a failure that is reported elsewhere

	Groups    []string // the node groups that Cluster Autoscaler has tried for the pod
	NodeClaim string   // the last that Karpenter has nominated
	Node      string   // a nominated node that has registered, unless it is known to have been launched for the pod
}

// karpenterRefusal begins the message that tells Karpenter's FailedScheduling from the scheduler's.
const karpenterRefusal = "Failed to schedule pod, "

var (
	refusalPrefix  = regexp.MustCompile(`^(?:pod didn't trigger scale-up[^:]*:? *|` + karpenterRefusal + `)`)
	triggeredGroup = regexp.MustCompile(`\{(\S+) \d+->\d+`) // [{general 1->2 (max: 9)}]
	nominatedClaim = regexp.MustCompile(`\bnodeclaim/([^\s,]+)`)
	nominatedNode  = regexp.MustCompile(`\bnode/([^\s,]+)`)
)

// ownMessage is without the prefix that client-go adds from the tenth message of a series on.
func ownMessage(e *kinds.EventRow) string {
	return strings.TrimPrefix(e.Message, "(combined from similar events): ")
}

func offersNode(e *kinds.EventRow) bool {
	return e.About.Kind == PodResource.Kind && (e.Reason == "TriggeredScaleUp" || e.Reason == "Nominated")
}

func refusesNode(e *kinds.EventRow) bool {
	isOfKarpenter := e.Reason == "FailedScheduling" && strings.HasPrefix(ownMessage(e), karpenterRefusal)
	isRefusal := isOfKarpenter || e.Reason == "NotTriggerScaleUp" || e.Reason == "FailedScaleUp"

	return isRefusal && e.About.Kind == PodResource.Kind
}

// nomination returns the names in "Pod should schedule on: nodeclaim/NAME, node/NAME". Either may be empty.
func nomination(e *kinds.EventRow) (claim, node string) {
	if e.Reason != "Nominated" {
		return "", ""
	}

	if match := nominatedClaim.FindStringSubmatch(e.Message); match != nil {
		claim = match[1]
	}
	if match := nominatedNode.FindStringSubmatch(e.Message); match != nil {
		node = match[1]
	}

	return claim, node
}

// replicaKey is equal for the pending pods that need the same kind of node.
type replicaKey struct {
	workload kinds.ObjectName
	spec     string
}

// replicas is what the autoscalers have said about such pods together.
type replicas struct {
	launched map[string]bool // the NodeClaims that were nominated before they had a node
	scaleUp  *ScaleUp
}

// ScaleUpFor returns nil if no autoscaler has answered lately. A pod without an answer of its own shares that of its replicas:
// Karpenter nominates only ten pods at once, and Cluster Autoscaler says nothing about a pod that fits a node which is coming.
func (j *Index) ScaleUpFor(p *kinds.PodRow, now time.Time) *ScaleUp {
	isCurrent := func(s *ScaleUp) bool { return s != nil && now.Sub(s.Last) < RepeatedWithin }

	shared := j.replicasOf(p)
	if !isCurrent(shared.scaleUp) {
		return nil
	}

	own := newScaleUp(j.autoscalerEvents(p), shared.launched)
	if !isCurrent(own) {
		return shared.scaleUp
	}

	if len(own.Groups) == 0 {
		own.Groups = shared.scaleUp.Groups
	}
	return own
}

func (j *Index) replicasOf(p *kinds.PodRow) replicas {
	key := replicaKey{workload: p.BelongsTo(), spec: p.SpecID()}
	if known, ok := j.replicas[key]; ok {
		return known
	}

	events := j.autoscalerEvents(p)
	for other := range j.Pods[key.workload] {
		if other != p && other.Class == kinds.PodPending && other.SpecID() == key.spec {
			events = append(events, j.autoscalerEvents(other)...)
		}
	}
	slices.SortFunc(events, LatestFirst)

	found := replicas{launched: map[string]bool{}}
	for _, e := range events {
		if claim, node := nomination(e); claim != "" && node == "" {
			found.launched[claim] = true
		}
	}
	found.scaleUp = newScaleUp(events, found.launched)

	j.replicas[key] = found
	return found
}

func (j *Index) autoscalerEvents(p *kinds.PodRow) []*kinds.EventRow {
	return slices.DeleteFunc(j.EventsAbout(PodResource.NameOf(p), p), func(e *kinds.EventRow) bool { return !offersNode(e) && !refusesNode(e) })
}

// newScaleUp returns nil without events. They have the latest first.
func newScaleUp(events []*kinds.EventRow, launched map[string]bool) *ScaleUp {
	if len(events) == 0 {
		return nil
	}

	latest := events[0]
	s := &ScaleUp{Last: latest.Last, IsRefused: refusesNode(latest)}
	if claim, node := nomination(latest); !launched[claim] {
		s.Node = node
	}

	var attempts []*kinds.EventRow // the time that a pod has spent on another node that was there is no part of the wait
	for _, e := range events {
		claim, node := nomination(e)
		if node == "" || node == s.Node || launched[claim] {
			attempts = append(attempts, e)
		}
		if s.NodeClaim == "" && latest.Last.Sub(e.Last) < ProvisionTime {
			s.NodeClaim = claim
		}
	}
	s.Since = SeriesOf(attempts, latest).First
	s.Groups = triggeredGroups(events)

	if s.IsRefused {
		s.Refusal = refusalPrefix.ReplaceAllString(ownMessage(latest), "")
		s.InBackoff = strings.Contains(s.Refusal, "in backoff")
	}

	// GKE tells the pod which failure has caused the backoff.
	failure := slices.IndexFunc(events, func(e *kinds.EventRow) bool { return e.Reason == "FailedScaleUp" })
	if s.InBackoff && failure >= 0 {
		s.Refusal = ownMessage(events[failure])
		s.InBackoff = false
	}

	return s
}

func triggeredGroups(events []*kinds.EventRow) (groups []string) {
	for _, e := range events {
		if e.Reason != "TriggeredScaleUp" {
			continue
		}

		for _, match := range triggeredGroup.FindAllStringSubmatch(e.Message, -1) {
			if !slices.Contains(groups, match[1]) {
				groups = append(groups, match[1])
			}
		}
	}

	return groups
}

// NominatesOldNode reports whether Karpenter expects the pod on a node that was already there, and so launches none.
func (j *Index) NominatesOldNode(s *ScaleUp) bool {
	const initialization = 5 * time.Minute // from its registration until a node has lost its startup taints, and offers its devices

	node := j.Capacity.nodes[s.Node]
	isJoining := node != nil && s.Since.Sub(node.Created) < initialization

	return s.Node != "" && !isJoining
}
