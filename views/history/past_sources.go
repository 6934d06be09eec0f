package history

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/views/document"
	keyviews "fathom/views/etcd/keys"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// readOlder reads changes that etcd no longer has, or all changes if it has none: from the controllers' revisions of the pod template,
// the journal, and managedFields. why begins the note that the user sees, and says why these are needed.
func (p *past) readOlder(ctx context.Context, why string) error {
	p.far.all, p.far.note, p.older = true, why+" changes are not known.", nil
	oldest := p.oldest()
	var o *unstructured.Unstructured
	switch {
	case oldest == nil:
		var err error
		if o, err = p.current(ctx); err != nil {
			return err
		}
	case oldest.Object == nil: // not an object, or encrypted
		return nil
	default:
		o = &unstructured.Unstructured{Object: oldest.Object}
	}
	p.object.Kind, p.object.UID = o.GetKind(), string(o.GetUID())
	p.object.GVR.Version = o.GroupVersionKind().Version

	var all []*pastChange
	if at := o.GetCreationTimestamp(); !at.IsZero() {
		c := p.newChange("created", fromCreation, "metadata", at.UTC())
		c.what = []string{"created"}
		c.detail = lines(func() []string { return []string{"# The old content is gone. Enter shows the current one."} })
		all = append(all, c)
	}
	var from, unread []string
	for _, s := range []struct {
		name string
		read func(context.Context, *unstructured.Unstructured) ([]*pastChange, error)
	}{{"its " + p.templates(), p.readRollouts}, {"fathom's journal", p.readJournal}} {
		some, err := s.read(ctx, o)
		if err != nil {
			unread = append(unread, fmt.Sprintf(" %s cannot be read: %s.", s.name, cluster.Explain(err)))
		}
		some = slices.DeleteFunc(some, p.isInEtcd)
		if len(some) > 0 {
			from = append(from, s.name)
		}
		all = append(all, some...)
	}
	for _, c := range p.lastWrites(o) {
		isOldest := oldest != nil && oldest.By.Subresource != "status" && c.by == oldest.By.Manager && c.at.Equal(oldest.By.At)
		isDated := c.vague && slices.ContainsFunc(all, func(o *pastChange) bool { return o.by == c.by }) // by the journal
		if !isOldest && !isDated {
			all = append(all, c)
		}
	}
	if oldest != nil {
		all = append(all, p.oldestChange(oldest))
	}
	p.older = merge(all)
	p.far.note = fmt.Sprintf("%s changes are known from %s, but not all of them.%s", why, listed(append(from, "managedFields")), strings.Join(unread, ""))
	return nil
}

// listed joins words as in "a, b and c".
func listed(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// current reads the object from the API server.
func (p *past) current(ctx context.Context) (*unstructured.Unstructured, error) {
	o := &p.object
	if o.GVR.Version == "" { // a key does not contain the version
		all, err := p.env.Hub.Resources(ctx)
		if err != nil {
			return nil, fmt.Errorf("asking for the resources of the API server: %s", cluster.Explain(err))
		}
		i := slices.IndexFunc(all.List, func(r cluster.Resource) bool { return r.Name == o.GVR.Resource && r.Group == o.GVR.Group })
		if i < 0 {
			return nil, fmt.Errorf("the API server serves no %s", o.GVR.GroupResource())
		}
		o.GVR, o.Kind = all.List[i].GVR(), all.List[i].Kind
	}
	u, err := p.env.Hub.Object(ctx, o.GVR, o.Namespace, o.Name)
	if err != nil {
		return nil, fmt.Errorf("reading %s %s: %s", o.Kind, document.NameOf(*o), cluster.Explain(err))
	}
	return u, nil
}

// isInEtcd reports whether a change from another source is also among the revisions that etcd has.
func (p *past) isInEtcd(c *pastChange) bool {
	oldest := p.oldest()
	if oldest == nil {
		return false
	}
	if c.at.After(oldest.At.Add(maxSkew)) {
		return true
	}
	return slices.ContainsFunc(p.revisions, func(r keys.Revision) bool {
		if r.Changed == nil || !c.vague && r.At.Sub(c.at).Abs() > maxSkew {
			return false
		}
		return c.by != "" && c.by == r.By.Manager || c.template && strings.Contains(strings.Join(r.Changed.What, ", "), c.text())
	})
}

// oldestChange returns the row of the oldest revision that etcd has. There is no earlier one to compare it with, so managedFields must say
// what changed.
func (p *past) oldestChange(r *keys.Revision) *pastChange {
	c := p.changeOf(r)
	if status := r.By.Subresource == "status"; status || r.Kind == "Lease" {
		c.update(status)
		return c
	}
	for _, e := range changes.Entries(r.Object) {
		if e.Manager == r.By.Manager && e.At.Equal(r.By.At) {
			c.what, c.template = []string{owned(e.Fields())}, e.Template()
		}
	}
	return c
}

// owned describes the last write of a manager by the fields that it owns since then.
func owned(all []string) string {
	const most = 3
	if len(all) == 0 {
		return "last write"
	}
	s := "changed " + strings.Join(all[:min(most, len(all))], ", ")
	if n := len(all) - most; n > 0 {
		s += " and " + figure.Count(n) + " more"
	}
	return s
}

// lastWrites returns the last write of each field manager, except to the status.
func (p *past) lastWrites(o *unstructured.Unstructured) (out []*pastChange) {
	for _, e := range changes.Entries(o.Object) {
		if e.Subresource == "status" {
			continue
		}
		fields := e.Fields()
		if len(fields) == 0 {
			continue
		}
		c := p.newChange("manager "+e.Manager+" "+e.Operation+" "+e.Subresource, fromManagers, "managedFields", e.At)
		if e.At.IsZero() {
			c.at, c.vague = o.GetCreationTimestamp().UTC().Add(1), true // some time after the creation
		}
		c.what, c.by, c.template = []string{owned(fields)}, e.Manager, e.Template()
		c.By.Operation, c.By.Subresource = e.Operation, e.Subresource
		c.detail = lines(func() []string {
			out := []string{"# managedFields says when a manager last wrote, and which fields it has owned since:"}
			for _, f := range fields[:min(len(fields), keyviews.PreviewLines)] {
				out = append(out, "  "+f)
			}
			if more := len(fields) - keyviews.PreviewLines; more > 0 {
				out = append(out, "  and "+figure.Count(more)+" more")
			}
			return out
		})
		out = append(out, c)
	}
	return out
}

// readJournal returns what fathom did to the object.
func (p *past) readJournal(ctx context.Context, o *unstructured.Unstructured) (out []*pastChange, err error) {
	if p.env.Runner == nil {
		return nil, nil
	}
	events, err := p.env.Runner.Done(ctx, string(o.GetUID()))
	for _, e := range events {
		if e.ResponseStatus == nil || e.ResponseStatus.Status == "Failure" {
			continue
		}
		c := p.newChange("journal "+e.AuditID, fromJournal, "journal", e.RequestReceivedTimestamp.Time)
		c.what, c.by, c.with, c.template = []string{e.ResponseStatus.Message}, "fathom", e.User.Username, e.Verb == "patch" && e.ObjectRef.Subresource == ""
		c.detail = lines(func() []string { return journalled(e) })
		out = append(out, c)
	}
	return out, err
}

// journalled formats an event of the journal.
func journalled(e journal.Event) []string {
	out := []string{e.Verb + " " + e.ObjectRef.Resource + " " + e.ObjectRef.Subresource, ""}
	for _, k := range slices.Sorted(maps.Keys(e.Annotations)) {
		out = append(out, strings.TrimPrefix(k, "fathom/")+": "+e.Annotations[k])
	}
	return out
}

// newChange returns a row for a change that is not from etcd.
func (p *past) newChange(id string, rank int, source string, at time.Time) *pastChange {
	return &pastChange{NamedRow: feed.NamedRow{UID: id, Name: id}, rank: rank, source: source, at: at,
		open: pane.Ref{View: "yaml", Namespace: p.object.Namespace, Object: p.object}}
}

func lines(f func() []string) func(context.Context) ([]string, error) {
	return func(context.Context) ([]string, error) { return f(), nil }
}

// template is an earlier pod template of a workload, from a ReplicaSet or a ControllerRevision.
type template struct {
	number int64 // the workload's revision
	at     time.Time
	tree   map[string]any
	source string
	object pane.Object
}

var apps = schema.GroupVersion{Group: "apps", Version: "v1"}

// templates returns the kind of object in which a controller keeps earlier pod templates.
func (p *past) templates() string {
	if p.object.GVR.Resource == "deployments" {
		return "ReplicaSets"
	}
	return "ControllerRevisions"
}

// readRollouts returns the changes of a workload's pod template that its controller has kept.
func (p *past) readRollouts(ctx context.Context, o *unstructured.Unstructured) ([]*pastChange, error) {
	kube := p.env.Cluster.Kube()
	if p.object.GVR.Group != apps.Group || kube == nil || !slices.Contains([]string{"deployments", "statefulsets", "daemonsets"}, p.object.GVR.Resource) {
		return nil, nil
	}
	var selector metav1.LabelSelector
	text, _, _ := unstructured.NestedMap(o.Object, "spec", "selector")
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(text, &selector); err != nil {
		return nil, err
	}
	opt := metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(&selector), Limit: 500}
	var all []template
	if p.object.GVR.Resource == "deployments" {
		list, err := kube.Typed().AppsV1().ReplicaSets(p.object.Namespace).List(ctx, opt)
		if err != nil {
			return nil, err
		}
		for i := range list.Items {
			if metav1.IsControlledBy(&list.Items[i], o) {
				all = append(all, ofReplicaSet(&list.Items[i])...)
			}
		}
	} else {
		list, err := kube.Typed().AppsV1().ControllerRevisions(p.object.Namespace).List(ctx, opt)
		if err != nil {
			return nil, err
		}
		for i := range list.Items {
			if r := &list.Items[i]; metav1.IsControlledBy(r, o) {
				all = append(all, ofControllerRevision(r))
			}
		}
	}
	return p.templateChanges(ctx, all), nil
}

// templateChanges compares each template with the previous one.
func (p *past) templateChanges(ctx context.Context, all []template) (out []*pastChange) {
	slices.SortFunc(all, func(a, b template) int { return cmp.Compare(a.number, b.number) })
	var at time.Time
	for i := range all {
		t := &all[i]
		back := t.at.Before(at) // a rollback to an older template, whose time is not recorded
		if at = at.Add(1); !back {
			at = t.at
		}
		if i == 0 && t.number == 1 {
			continue // the template that the workload was created with
		}
		c := p.newChange(fmt.Sprintf("%s at %d", t.object.Name, t.number), fromTemplates, t.source, at)
		c.vague, c.template, c.open = back, true, pane.Ref{View: "yaml", Namespace: t.object.Namespace, Object: t.object}
		var before map[string]any
		if i > 0 {
			before = all[i-1].tree
			c.what = changes.Between(before, t.tree, ctx.Err).What
		}
		switch {
		case back:
			c.what = append(c.what, "rolled back")
		case len(c.what) == 0:
			c.what = []string{"pod template changed"}
		}
		c.detail = func(ctx context.Context) ([]string, error) {
			if before == nil {
				return []string{"# The pod template before this one is no longer kept."}, nil
			}
			a, _ := json.Marshal(before["spec"])
			b, _ := json.Marshal(t.tree["spec"])
			return document.DiffLines(codec.Diff("", a, b, codec.Options{Err: ctx.Err}), keyviews.PreviewLines), nil
		}
		out = append(out, c)
	}
	return out
}

// ofReplicaSet returns the revisions of a Deployment that used the template of a ReplicaSet. After a rollback there are several.
func ofReplicaSet(rs *appsv1.ReplicaSet) (all []template) {
	tree, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(&rs.Spec.Template)
	unstructured.RemoveNestedField(tree, "metadata", "labels", appsv1.DefaultDeploymentUniqueLabelKey)
	numbers := strings.Split(rs.Annotations["deployment.kubernetes.io/revision-history"], ",")
	for _, s := range append(numbers, rs.Annotations["deployment.kubernetes.io/revision"]) {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			continue
		}
		all = append(all, template{number: n, at: rs.CreationTimestamp.UTC(), source: fmt.Sprint("ReplicaSet ", n), tree: ofTemplate(tree, rs.Annotations),
			object: pane.Object{GVR: apps.WithResource("replicasets"), Kind: "ReplicaSet", Namespace: rs.Namespace, Name: rs.Name, UID: string(rs.UID)}})
	}
	return all
}

func ofControllerRevision(r *appsv1.ControllerRevision) template {
	var data map[string]any
	_ = json.Unmarshal(r.Data.Raw, &data)
	tree, _, _ := unstructured.NestedMap(data, "spec", "template")
	delete(tree, "$patch")
	return template{number: r.Revision, at: r.CreationTimestamp.UTC(), source: fmt.Sprint("revision ", r.Revision), tree: ofTemplate(tree, r.Annotations),
		object: pane.Object{GVR: apps.WithResource("controllerrevisions"), Kind: "ControllerRevision", Namespace: r.Namespace, Name: r.Name, UID: string(r.UID)}}
}

// ofTemplate returns a workload that consists only of a pod template and the cause of its last change.
func ofTemplate(tree map[string]any, annotations map[string]string) map[string]any {
	out := map[string]any{"spec": map[string]any{"template": tree}}
	if cause := annotations[changes.Cause]; cause != "" {
		out["metadata"] = map[string]any{"annotations": map[string]any{changes.Cause: cause}}
	}
	return out
}
