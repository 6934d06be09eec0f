package history

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/helm"
	"fathom/analysis/needs"
	"fathom/analysis/refs"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// Failure is a workload, or a pod without one, that has stopped working.
type Failure struct {
	Since    time.Time
	Resource kinds.Resource
	Object   *unstructured.Unstructured
	Events   []*kinds.EventRow // about the object, newest first
	Node     string            // of the pod that fails; may be empty
	// Dependencies are the objects that the failure has been traced to. Only their metadata is read, and a workload's revisions.
	Dependencies []kinds.ObjectName
}

// Suspects returns the changes in the hour before a failure that may have led to it, newest first. It reads no Secret data,
// because the audit log would show that for everything that the user moves past. What it cannot read, it leaves out.
func Suspects(ctx context.Context, reader watchers.Reader, chooser *stored.Chooser, failure Failure) []*Change {
	object := objectOf(failure.Resource, failure.Object)
	created := failure.Object.GetCreationTimestamp().Time
	configuration := configurationOf(failure.Object)

	gathered := newMerger(failure.Since.Add(-recentEnough))
	kept := keptSources(chooser, chooser.Kept())

	r := gathered.requestFor(append(slices.Concat(configuration, failure.Dependencies), object.ObjectName)...)
	_ = readAll(ctx, r, append([]source{failureSource{reader: reader, failure: failure}}, kept...)...)

	if len(kept) == 0 && len(configuration) > 0 { // a collection has imported what etcd has
		r = gathered.requestFor(configuration...)
		r.served.byName = map[string]kinds.Resource{"configmaps": helm.ConfigMaps, "secrets": helm.Secrets}
		_ = readAll(coverage.Untracked(ctx), r, loadedEtcd(chooser))
	}

	suspects := slices.DeleteFunc(gathered.merged(), func(entry *Change) bool {
		cameWithIt := entry.Type == Creation && !entry.At.After(created.Add(faultSlack))
		if slices.Contains(failure.Dependencies, entry.Object.ObjectName) {
			cameWithIt = !entry.At.After(created.Add(faultSlack))
		}
		return cameWithIt || !entry.At.Before(failure.Since.Add(faultSlack)) || phraseOf(entry, object.ObjectName) == ""
	})

	slices.Reverse(suspects)
	return suspects
}

// KeepsNeedOf reports whether the change is a rollout whose previous pod template needed an object in the same way. If the
// object is missing, such a rollout has only brought that to light, and a rollback cannot help.
func (e *Change) KeepsNeedOf(object kinds.ObjectName) bool {
	if e.Type != Rollout {
		return false
	}

	before, after := needsOf(e.Before, object), needsOf(e.After, object)
	return after.Len() > 0 && before.IsSuperset(after)
}

// needsOf returns the keys that a version of a workload needs of an object, and "" for the object itself.
func needsOf(version []byte, object kinds.ObjectName) sets.Set[string] {
	workload := decodeOrNil(version)
	if workload == nil {
		return nil
	}

	spec := refs.PodSpec(workload)
	if spec == nil {
		return nil
	}

	keys := sets.New[string]()
	for _, need := range slices.Concat(needs.OfPod(object.Namespace, *spec), needs.SecretKeys(object.Namespace, spec)) {
		if need.Object == object {
			keys.Insert(need.Key)
		}
	}

	return keys
}

// failureSource infers changes from the present state of what a failing workload depends on.
type failureSource struct {
	withoutStates
	reader  watchers.Reader
	failure Failure
}

func (failureSource) reach(string) reach { return reach{name: "the current objects"} }

func (s failureSource) changes(ctx context.Context, r request) error {
	f := s.failure

	err := r.addWorkload(ctx, s.reader, f.Resource, f.Object, f.Events)

	r.addConfigMaps(ctx, s.reader, f.Object.GetNamespace(), configurationOf(f.Object))
	r.addNode(ctx, s.reader, f.Node)
	for _, name := range f.Dependencies {
		r.addDependency(ctx, s.reader, name)
	}

	return err
}

// addWorkload adds the rollouts, and the scaling that somebody may have asked for.
func (r request) addWorkload(
	ctx context.Context,
	reader watchers.Reader,
	resource kinds.Resource,
	workload *unstructured.Unstructured,
	events []*kinds.EventRow,
) error {
	r.add(creationEntry(objectOf(resource, workload), workload.GetCreationTimestamp().Time)) // it explains the first scaling event

	if add := r.add; !mayBeScaledByClient(workload) {
		r.add = func(all ...*Change) { add(slices.DeleteFunc(all, func(c *Change) bool { return c.scaled != nil })...) }
	}

	return r.addRollouts(ctx, reader, resource, workload, events)
}

func isConfiguration(kind string) bool { return kind == "ConfigMap" || kind == "Secret" }

func configurationOf(object *unstructured.Unstructured) (names []kinds.ObjectName) {
	for _, reference := range refs.Of(object) {
		if isConfiguration(reference.Kind) && !refs.IsPublished(reference.Name) {
			names = append(names, kinds.ObjectName{Kind: reference.Kind, Namespace: object.GetNamespace(), Name: reference.Name})
		}
	}

	return names
}

func (r request) addConfigMaps(ctx context.Context, reader watchers.Reader, namespace string, used []kinds.ObjectName) {
	const most = 1000 // so that a namespace with very many does not take long
	if !slices.ContainsFunc(used, func(name kinds.ObjectName) bool { return name.Kind == "ConfigMap" }) {
		return
	}

	ctx, enough := context.WithCancel(ctx)
	defer enough()

	read := 0
	reader.List(ctx, watchers.Query{GVR: helm.ConfigMaps.GVR, Namespace: namespace}, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
		if read++; read == most {
			enough()
		}
		if slices.Contains(used, objectOf(helm.ConfigMaps, meta).ObjectName) {
			r.addMetadata(helm.ConfigMaps, meta)
		}
	}))
}

func (r request) addDependency(ctx context.Context, reader watchers.Reader, name kinds.ObjectName) {
	resource, ok := watchers.ResourceNamed(ctx, reader, name)
	if !ok || resource.GVR == kinds.Nodes() || resource.GVR == kinds.Pods() {
		return
	}

	if isWorkload(name) {
		if workload := reader.Get(ctx, resource.GVR, name.Namespace, name.Name).Object; workload != nil {
			query := watchers.Query{GVR: kinds.Events(), Namespace: name.Namespace, Fields: "involvedObject.kind=" + name.Kind + ",involvedObject.name=" + name.Name}
			events, _ := watchers.ListRows[*kinds.EventRow](ctx, reader, query)
			slices.SortFunc(events, func(a, b *kinds.EventRow) int { return b.Last.Compare(a.Last) })

			_ = r.addWorkload(ctx, reader, resource, workload, events)
		}
		return
	}

	query := watchers.Query{GVR: resource.GVR, Namespace: name.Namespace, Fields: "metadata.name=" + name.Name}
	reader.List(ctx, query, watchers.AsMetadata(func(meta *unstructured.Unstructured) {
		if meta.GetName() == name.Name {
			r.addMetadata(resource, meta)
		}
	}))
}

func (r request) addNode(ctx context.Context, reader watchers.Reader, name string) {
	if name == "" {
		return
	}

	var node corev1.Node
	object := reader.Get(ctx, kinds.Nodes(), "", name).Object
	if object == nil || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &node) != nil {
		return
	}

	r.add(conditionEntries(&node, nil)...)

	for _, taint := range node.Spec.Taints {
		if taint.TimeAdded != nil && !isConditionTaint("taint "+taint.Key) {
			about := objectOf(kinds.ResourceOf(kinds.Nodes()), &node)
			r.add(&Change{
				Key: keyOf(about, taint.Key), At: taint.TimeAdded.Time, Type: NodeStatus, Object: about,
				Summary: "was tainted with " + taint.Key, Source: FromStatus, Warning: true,
			})
		}
	}
}

// phraseOf describes a change in words that follow "after", or returns "" if it is no suspect.
func phraseOf(entry *Change, failing kinds.ObjectName) string {
	object := entry.Object.Kind + " " + entry.Object.Name
	what := figure.Some(strings.Split(entry.What(), ", "), 2)

	isOwn, whose := entry.Object.ObjectName == failing, ""
	if !isOwn {
		whose = " of " + object
	}

	switch template := entry.Template; {
	case isUnlikelyCause(entry):
		return ""
	case entry.Type == NodeStatus:
		if condition, reported := strings.CutSuffix(what, "=True"); reported {
			what = "reported " + condition
		}
		return "node " + entry.Object.Name + " " + what
	case entry.Type == Scaling:
		return "scaling" + whose + ": " + what
	case entry.Type == Rollout && entry.Estimated && template != nil && template.Undated:
		return ""
	case entry.Type == Rollout && template != nil && template.Rollback:
		return "a rollback" + whose + ": " + what
	case entry.Type == Rollout:
		return "a new revision" + whose + ": " + what
	case isOwn, entry.Object.GVR == kinds.Nodes(), isWorkload(entry.Object.ObjectName) && entry.Type != Deletion:
		return ""
	case entry.Type == Creation:
		return object + " was created"
	case entry.Type == Deletion:
		return object + " was deleted"
	case entry.Type != Update, isConfiguration(entry.Object.Kind) && !entry.ofData:
		return ""
	case entry.Before != nil:
		return object + " was changed (" + what + ")"
	default:
		return object + " was changed"
	}
}

// DescribeSuspects names up to limit of the changes that [Suspects] has returned, and counts the rest.
func DescribeSuspects(suspects []*Change, failing kinds.ObjectName, since time.Time, limit int) string {
	if len(suspects) == 0 {
		return ""
	}

	var parts []string
	for _, entry := range suspects[:min(len(suspects), limit)] {
		delay := "right"
		if ago := since.Sub(entry.At); ago >= 5*time.Second {
			delay = figure.Age(ago)
		}
		parts = append(parts, delay+" after "+phraseOf(entry, failing))
	}

	if rest := len(suspects) - limit; rest > 0 {
		parts = append(parts, "after "+figure.Plural(rest, "earlier change"))
	}

	return "The problem began " + strings.Join(parts, "; ") + "."
}
