package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/actions"
	"fathom/actions/loss"
	"fathom/cluster"
	"fathom/internal/manifests"
)

// Saved is an object as it was.
type Saved struct {
	Target actions.Target // without a UID
	Object *unstructured.Unstructured
	// Needed means that others cannot exist without it, as with their namespace. It is created if it is missing, and never changed.
	Needed bool
}

// Restore puts objects back through the API server. What is gone is created, and what has changed is overwritten.
type Restore struct {
	from  string
	all   []Saved
	notes []string

	mu   sync.Mutex
	plan []planItem // of the latest preview
}

// planItem is what will happen to a saved object.
type planItem struct {
	Saved
	fate   fate
	why    string                     // if it is refused, or its volume is lost
	live   *unstructured.Unstructured // nil if there is none
	body   *unstructured.Unstructured // what is created, or what an overwritten object becomes
	volume string                     // the retained volume that is released for it first
	unsure bool                       // its volume is created again, but the storage behind that may be gone
	adopts bool                       // it gets its owners when all objects are there
	orphan []string                   // the owners that it loses, and why
}

type fate uint8

const (
	unchanged fate = iota
	created
	createdUntried // created, but its dry run needs another of the objects
	overwritten
	remade   // left to its controller
	finished // left out, because it would run again
	refused
)

func (f fate) comes() bool { return f == created || f == createdUntried }

// restoredFirst are what others need, and restoredLast what could reject others or counts them. Workloads come after all that they use, and
// custom resources after all that their operators would otherwise make anew, such as the Secret with a database's password.
var (
	restoredFirst = slices.Concat(appliedFirst, []string{"storageclasses", "secrets", "configmaps", "persistentvolumes", "persistentvolumeclaims", "limitranges"})
	restoredLast  = []string{"pods", "replicationcontrollers", "replicasets", "deployments", "statefulsets", "daemonsets", "jobs", "cronjobs", customResources,
		"resourcequotas", "apiservices", "validatingadmissionpolicybindings", "mutatingwebhookconfigurations", "validatingwebhookconfigurations"}
)

const customResources = "*"

func restoreRank(t actions.Target) int {
	resource := t.Resource
	if !scheme.Scheme.IsGroupRegistered(t.Group) && t.Group != "apiextensions.k8s.io" && t.Group != "apiregistration.k8s.io" {
		resource = customResources
	}
	if i := slices.Index(restoredFirst, resource); i >= 0 {
		return i - len(restoredFirst)
	}
	return 1 + slices.Index(restoredLast, resource)
}

// NewRestore returns an action for objects. from says where they come from, and notes what the question should add. Both are untrusted text.
func NewRestore(from string, all []Saved, notes ...string) *Restore {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b Saved) int { return cmp.Compare(restoreRank(a.Target), restoreRank(b.Target)) })
	return &Restore{from: from, all: all, notes: notes}
}

// Target returns what the action is done to. name is what the user types if data is lost.
func (p *Restore) Target(what, name string) actions.Target {
	return actions.Target{Kind: actions.KindObjects, Resource: "files", Name: name, UID: p.from, Detail: map[string]string{"what": what}}
}

// Action returns the action.
func (p *Restore) Action() actions.Action {
	return actions.Action{
		ID: "objects.restore", Title: "Put back", Verb: "create", Resources: []string{"files"}, Risk: actions.Reversible,
		PreviewTimeout: 20*time.Second + time.Duration(len(p.all))*time.Second/4,
		AmountsTo:      func(string) *actions.Action { return new(NewApply(nil).Action()) },
		Loses:          loss.Of(p.loses),
		Permission:     p.permissions,
		Preview: func(ctx context.Context, c *cluster.Cluster, _ actions.Target, _ string) ([]string, error) {
			plan, err := p.try(ctx, c)
			if err != nil {
				return nil, err
			}
			p.mu.Lock()
			p.plan = plan
			p.mu.Unlock()
			return p.describe(ctx, plan)
		},
		Steps: func(context.Context, *cluster.Cluster, actions.Request) ([]actions.Step, error) { return p.steps() },
	}
}

// permissions leaves out namespaces and definitions, which mostly exist.
func (p *Restore) permissions(actions.Target) (all []actions.Permission) {
	for _, s := range p.all {
		may := actions.Permission{Verb: "create", Group: s.Target.Group, Resource: s.Target.Resource, Namespace: s.Target.Namespace}
		if !s.Needed && may.Resource != "namespaces" && !manifests.Remade(resourceOf(s.Target), s.Object) && !slices.Contains(all, may) {
			all = append(all, may)
		}
	}
	return all
}

func (p *Restore) planned() []planItem {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.plan
}

// Overwrites calls do with each object that the latest preview would overwrite, as it is and as it will be.
func (p *Restore) Overwrites(do func(t actions.Target, e actions.Effect)) {
	for _, x := range p.planned() {
		if x.fate == overwritten {
			do(x.Target, actions.Effect{Before: x.live.Object, Stored: x.body.Object})
		}
	}
}

// loses says what data is destroyed by overwriting.
func (p *Restore) loses(ctx context.Context, s *loss.Survey, _ actions.Target, _ string) (lines []string, err error) {
	for _, x := range p.planned() {
		if t := x.Target; x.fate == overwritten && loss.PossibleByChange(t) {
			t.UID = string(x.live.GetUID())
			lost, failed := s.ByChange(ctx, t, x.live, x.body)
			lines, err = append(lines, actions.Headed(t, lost)...), errors.Join(err, failed)
		}
	}
	return lines, err
}

func resourceOf(t actions.Target) string {
	return schema.GroupResource{Group: t.Group, Resource: t.Resource}.String()
}

// try finds out in dry runs what will happen to each object.
func (p *Restore) try(ctx context.Context, c *cluster.Cluster) ([]planItem, error) {
	if _, err := actions.KubeOf(c); err != nil {
		return nil, err
	}
	plan, errs := make([]planItem, len(p.all)), make([]error, len(p.all))
	actions.AtOnce(p.all, func(i int, s Saved) { plan[i], errs[i] = p.tryOne(ctx, c, s) })
	others, tried := &Apply{}, make([]packed, len(plan)) // as with files, an object may need one that comes before it
	for i := range plan {
		x, err := &plan[i], errs[i]
		others.all = append(others.all, Applied{Target: x.Target, Object: x.Object})
		_, answered := actions.AnswerOf(err)
		refusal, ours := errors.AsType[*actions.Refusal](err)
		switch {
		case err == nil:
		case x.live == nil && x.body != nil && others.needs(i, tried, err) != "":
			x.fate = createdUntried
		case ours && x.Target.Resource == "namespaces":
			return nil, actions.Refuse("%s %s: nothing can be put back into it yet.", x.Target, refusal.Reason)
		case ours:
			x.fate, x.why = refused, "it "+refusal.Reason
		case answered && x.Needed:
			x.fate = unchanged // who may not read it can still create objects in it
		case answered:
			x.fate, x.why = refused, cluster.Explain(err)
		default:
			return nil, fmt.Errorf("trying %s: %w", x.Target, err)
		}
		if x.fate.comes() {
			tried[i].stored = []byte{} // for needs: it will be stored
		}
	}
	checkVolumes(plan)
	checkTokens(ctx, c, plan)
	p.findOwners(ctx, c, plan)
	return plan, nil
}

func (p *Restore) tryOne(ctx context.Context, c *cluster.Cluster, s Saved) (x planItem, err error) {
	x.Saved = s
	if manifests.Remade(resourceOf(s.Target), s.Object) {
		x.fate = remade
		return x, nil
	}
	switch x.live, err = actions.GetObject(ctx, c, s.Target, ""); {
	case apierrors.IsNotFound(err):
		x.live = nil
	case err != nil:
		return x, err
	case x.live.GetDeletionTimestamp() != nil:
		return x, actions.Refuse("is still being deleted")
	case s.Needed:
		return x, nil
	case volumeOf(s.Object.Object) != "" && volumeOf(x.live.Object) != "" && volumeOf(s.Object.Object) != volumeOf(x.live.Object):
		return x, actions.Refuse("has volume %s now, and its data was on %s: delete the claim first", volumeOf(x.live.Object), volumeOf(s.Object.Object))
	default:
		if x.body = reverted(x.live, s.Object); x.body == nil {
			return x, nil
		}
		if s.Object.Object["type"] == "helm.sh/release.v1" { // two revisions would count as deployed
			return x, actions.Refuse("is Helm's record of an earlier revision: roll the release back in :helm")
		}
		if x.body, err = put(ctx, c, actions.DryRun(s.Target, ""), x.body); err == nil && reverted(x.live, x.body) != nil {
			x.fate = overwritten
		}
		return x, err
	}
	if hasFinished(s) {
		x.fate = finished
		return x, nil
	}
	x.fate, x.body = created, manifests.Portable(s.Object)
	keepVolume(ctx, c, &x)
	_, err = create(ctx, c, actions.DryRun(s.Target, ""), x.body)
	return x, err
}
