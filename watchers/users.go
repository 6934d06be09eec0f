package watchers

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/internal/run"
	"fathom/watchers/feed"
)

// ReferredTo are the resources whose objects other objects use; see [Hub.Users].
var ReferredTo = []string{"secrets", "configmaps", "persistentvolumeclaims", "serviceaccounts", "priorityclasses.scheduling.k8s.io"}

// User is an object with the references that it has to others. It is the row of a [Key] with Uses.
type User struct {
	Meta
	Of    Resource
	Owner ObjectName // its controller
	Uses  []Use
	Idle  string // why it runs no pods, such as "finished"; empty if it may
}

// How says how it uses an object: "variable TOKEN, volume certificates".
func (u *User) How(used ObjectName) string {
	var how []string
	for _, x := range u.Uses {
		if x.Means(used) {
			how = append(how, x.How)
		}
	}
	slices.Sort(how)
	text := strings.Join(slices.Compact(how), ", ")
	if u.Idle != "" {
		text += "; " + u.Idle
	}
	return text
}

// userKinds declare the rows of all resources whose objects can use others.
var userKinds = []*kind{
	userKind(deploymentKind.Resource, nil, func(o *appsv1.Deployment) ([]Use, string) {
		return UsesOf(&o.Spec.Template.Spec), scaledToZero(o.Spec.Replicas)
	}),
	userKind(statefulSetKind.Resource, nil, func(o *appsv1.StatefulSet) ([]Use, string) {
		all := UsesOf(&o.Spec.Template.Spec)
		for _, c := range o.Spec.VolumeClaimTemplates { // it takes such a claim again when it grows
			all = append(all, Use{Kind: "PersistentVolumeClaim", Name: c.Name + "-" + o.Name, How: "volume claim template " + c.Name, Numbered: true})
		}
		return all, scaledToZero(o.Spec.Replicas)
	}),
	userKind(replicaSetKind.Resource, nil, func(o *appsv1.ReplicaSet) ([]Use, string) {
		idle := scaledToZero(o.Spec.Replicas)
		if idle != "" && metav1.GetControllerOfNoCopy(o) != nil {
			idle = "an earlier revision"
		}
		return UsesOf(&o.Spec.Template.Spec), idle
	}),
	userKind(daemonSetKind.Resource, nil, func(o *appsv1.DaemonSet) ([]Use, string) { return UsesOf(&o.Spec.Template.Spec), "" }),
	userKind(cronJobKind.Resource, nil, func(o *batchv1.CronJob) ([]Use, string) {
		return UsesOf(&o.Spec.JobTemplate.Spec.Template.Spec), ""
	}),
	userKind(jobKind.Resource, nil, func(o *batchv1.Job) ([]Use, string) {
		if o.Status.CompletionTime != nil || slices.ContainsFunc(o.Status.Conditions, func(c batchv1.JobCondition) bool { return c.Type == batchv1.JobFailed }) {
			return UsesOf(&o.Spec.Template.Spec), "finished"
		}
		return UsesOf(&o.Spec.Template.Spec), ""
	}),
	userKind(podKind.Resource, cutToUses, func(o *corev1.Pod) ([]Use, string) { return UsesOfPod(o), "" }),
	userKind(ingressKind.Resource, nil, func(o *networkingv1.Ingress) (all []Use, _ string) {
		for _, t := range o.Spec.TLS {
			all = append(all, Use{Kind: "Secret", Name: t.SecretName, How: "TLS certificate"})
		}
		return all, ""
	}),
	userKind(serviceAccounts, nil, func(o *corev1.ServiceAccount) (all []Use, _ string) {
		for _, s := range o.Secrets {
			all = append(all, Use{Kind: "Secret", Name: s.Name, How: "secrets"})
		}
		for _, s := range o.ImagePullSecrets {
			all = append(all, Use{Kind: "Secret", Name: s.Name, How: "image pull secret"})
		}
		return all, ""
	}),
}

var serviceAccounts = Resource{GVR: schema.GroupVersionResource{Version: "v1", Resource: "serviceaccounts"}, Kind: "ServiceAccount", Namespaced: true}

func scaledToZero(replicas *int32) string {
	if ptr.Deref(replicas, 1) == 0 {
		return "scaled to zero"
	}
	return ""
}

// userKind declares that the rows of a resource are a [User].
func userKind[O any, P interface {
	*O
	message
	metav1.ObjectMetaAccessor
}](of Resource, c cut, uses func(P) (all []Use, idle string)) *kind {
	return declare(kind{Resource: of, cut: maps.Clone(c)}, func(p *Projector, o P) *User {
		m := o.GetObjectMeta().(*metav1.ObjectMeta)
		u := &User{Meta: p.meta(m), Of: of, Owner: p.controller(m)}
		u.Uses, u.Idle = uses(o)
		for i := range u.Uses {
			u.Uses[i].Name, u.Uses[i].How = p.share(u.Uses[i].Name), p.share(u.Uses[i].How)
		}
		return u
	})
}

// Users is the live list of what uses an object. Its rows are a [User] each.
type Users struct {
	board    *feed.StaticSource
	live     *Derived[struct{}]
	answered chan struct{} // closed when the first rows are there
	once     sync.Once
}

// Users opens the list of what uses an object of one of the resources in [ReferredTo]. A user is left out if its owner is in the list, so
// that a Deployment stands for its ReplicaSets and their pods.
//
// The answer comes from an index of the references in the object's namespace, which watches keep up to date. All questions about
// that namespace share it, and it is dropped some time after the last one.
func (h *Hub) Users(g *run.Group, of ObjectName) *Users {
	var keys []Key
	for _, k := range userKinds {
		if HavePods(k.GVR.GroupResource()) || of.Kind == "Secret" {
			keys = append(keys, Key{GVR: k.GVR, Namespace: of.Namespace, Uses: true})
		}
	}
	u := &Users{board: feed.NewStaticSource(g), answered: make(chan struct{})}
	all := map[ObjectName]*User{}
	u.live = deriveWithin(h, keys, using(of), 0, func(in Inputs) *struct{} {
		if full, _ := in.Changes(keys[0]); full {
			clear(all)
		}
		for _, k := range keys {
			_, changes := in.Changes(k)
			for before, after := range changes {
				if x, ok := before.(*User); ok && all[x.Of.NameOf(x)] == x {
					delete(all, x.Of.NameOf(x))
				}
				if x, ok := after.(*User); ok && slices.ContainsFunc(x.Uses, func(u Use) bool { return u.Means(of) }) {
					all[x.Of.NameOf(x)] = x
				}
			}
		}
		u.show(usersState(in, keys), all)
		return nil
	})
	return u
}

func (u *Users) show(st feed.State, all map[ObjectName]*User) {
	if st.Phase == feed.Connecting { // until all kinds are there, owners may be missing
		u.board.Mark(st)
		return
	}
	var rows []feed.Row
	for _, x := range all {
		if all[x.Owner] == nil {
			rows = append(rows, x)
		}
	}
	u.board.Set(st, rows...)
	u.once.Do(func() { close(u.answered) })
}

// usersState returns the worst state of the sources. Kinds that cannot be read make the list incomplete, unless that is true of all.
func usersState(in Inputs, keys []Key) feed.State {
	st := in.Worst()
	var unread []string
	for _, k := range keys {
		if of := in.State(k); of.Phase == feed.Denied || of.Phase == feed.Unsupported || of.Partial {
			unread = append(unread, k.resource())
		}
	}
	if len(unread) == 0 || st.Phase == feed.Connecting || st.Phase == feed.Stale || st.Phase != feed.Live && len(unread) == len(keys) {
		return st
	}
	return feed.State{Phase: feed.Live, Partial: true, Why: "could not read all " + KindNames(unread)}
}

// Feed opens a list of the users that match a query.
func (u *Users) Feed(q feed.Query) *feed.Feed { return u.board.Open(q) }

// Wait waits until all sources have answered or ctx ends, and returns the users, those that run first. complete is false if there
// may be more.
func (u *Users) Wait(ctx context.Context) (users []*User, complete bool) {
	select {
	case <-u.answered:
	case <-ctx.Done():
		return nil, false
	}
	for _, r := range u.board.Rows() {
		users = append(users, r.(*User))
	}
	slices.SortFunc(users, func(x, y *User) int { return cmp.Or(cmp.Compare(x.Idle, y.Idle), cmp.Compare(x.Name, y.Name)) })
	st := u.board.State()
	return users, st.Phase == feed.Live && !st.Partial
}

// Close releases the sources.
func (u *Users) Close() { u.live.Close() }
