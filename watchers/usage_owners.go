package watchers

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// wireLabels are the labels of a pod that say whose it is. A metrics server copies them, but not the owner references.
type wireLabels struct {
	Template   string `json:"pod-template-hash"`
	Revision   string `json:"controller-revision-hash"`
	Generation string `json:"pod-template-generation"`
	Stateful   string `json:"statefulset.kubernetes.io/pod-name"`
	Job        string `json:"job-name"`
	Rollout    string `json:"rollouts-pod-template-hash"`
}

// The API server makes the name of a pod from that of its controller and a dash, cut to mostPrefix characters, and
// randomSuffix more (k8s.io/apiserver/pkg/storage/names).
const mostPrefix, randomSuffix = 58, 5

// brood is what the pods of one controller have in common.
type brood struct {
	namespace, prefix string
	labels            wireLabels
}

// owners are the controllers of pods whose names were cut too short to tell them. They are looked up once.
type owners struct {
	known, before map[brood]kinds.ObjectName // in this answer, and in the one before
	lookups       int                        // for this answer
}

// mostLookups limits the requests for owners that one answer causes. The rest follows with the next.
const mostLookups = 100

// next begins another answer, and forgets the controllers that were not in the last.
func (o *owners) next() { *o = owners{known: map[brood]kinds.ObjectName{}, before: o.known} }

// scheduled matches the name that a CronJob gives a Job: its own, and the minutes since 1970.
var scheduled = regexp.MustCompile(`^(.+)-\d{8}$`)

// workloads returns the controller of a pod, and the controller of that, as Kind/name. They are empty if there is none,
// or if it cannot be told.
func (m *meter) workloads(ctx context.Context, namespace, pod string, l wireLabels) (controller, above string) {
	owner := m.controller(ctx, namespace, pod, l)
	switch owner.Kind {
	case "":
		return "", ""
	case "ReplicaSet":
		if name, ok := strings.CutSuffix(owner.Name, "-"+l.Template); ok {
			above = "Deployment/" + name
		}
	case "Job":
		if match := scheduled.FindStringSubmatch(owner.Name); match != nil {
			above = "CronJob/" + match[1]
		}
	}
	return owner.Kind + "/" + owner.Name, above
}

func (m *meter) controller(ctx context.Context, namespace, pod string, l wireLabels) kinds.ObjectName {
	switch dash := strings.LastIndexByte(pod, '-'); {
	case l.Job != "":
		return kinds.ObjectName{Kind: "Job", Name: l.Job}
	case l.Stateful == pod && dash > 0:
		return kinds.ObjectName{Kind: "StatefulSet", Name: pod[:dash]}
	case len(pod) == mostPrefix+randomSuffix:
		return m.uncut(ctx, brood{namespace, pod[:mostPrefix], l}, pod)
	case dash < 0 || len(pod)-dash-1 != randomSuffix:
		return kinds.ObjectName{}
	case l.Revision != "" && l.Generation != "":
		return kinds.ObjectName{Kind: "DaemonSet", Name: pod[:dash]}
	default: // if it is of another kind, nobody asks for this sum
		return kinds.ObjectName{Kind: "ReplicaSet", Name: pod[:dash]}
	}
}

// uncut returns the controller of a pod whose name may have been cut.
func (m *meter) uncut(ctx context.Context, b brood, pod string) kinds.ObjectName {
	// Where enough of the hash is left, it shows where the name of the ReplicaSet's owner ends.
	const enough = 4
	hash := cmp.Or(b.labels.Template, b.labels.Rollout)
	for n := len(hash) + 1; n >= enough; n-- {
		if name, ok := strings.CutSuffix(b.prefix, "-"+(hash + "-")[:n]); ok {
			return kinds.ObjectName{Kind: "ReplicaSet", Name: name + "-" + hash}
		}
	}
	o := &m.owners
	owner, ok := o.known[b]
	if !ok {
		owner, ok = o.before[b]
	}
	if !ok {
		if o.lookups++; o.lookups > mostLookups {
			return owner
		}
		rows, _, err := m.hub.Some(ctx, Selection{GVR: kinds.Pods(), Namespace: b.namespace, Fields: "metadata.name=" + pod,
			Match: func(r feed.Row) bool { return r.GetName() == pod }})
		switch {
		case len(rows) > 0:
			owner = rows[0].(*kinds.PodRow).Owner
		case !isDenied(err): // the pod has just gone, or the request failed: another one may tell
			return owner
		}
	}
	o.known[b] = owner
	return owner
}
