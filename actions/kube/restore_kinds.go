package kube

import (
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/manifests"
)

// hasFinished reports whether an object has done its work, which it must not do again.
func hasFinished(s Saved) bool {
	switch resourceOf(s.Target) {
	case "pods":
		phase, _, _ := unstructured.NestedString(s.Object.Object, "status", "phase")
		return phase == "Succeeded" || phase == "Failed"
	case "jobs.batch":
		job, err := actions.Typed[batchv1.Job](s.Object)
		return err == nil && slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
			return c.Status == "True" && c.Type != batchv1.JobSuspended // it has ended, or is about to
		})
	case "volumesnapshots.snapshot.storage.k8s.io": // it would take a new snapshot under the old name
		claim, _, _ := unstructured.NestedString(s.Object.Object, "spec", "source", "persistentVolumeClaimName")
		return claim != ""
	}
	// How the runs of Tekton, Argo Workflows, Velero and CloudNativePG say it.
	return slices.ContainsFunc([]string{"completionTime", "finishedAt", "completionTimestamp", "stoppedAt"}, func(field string) bool {
		at, _, _ := unstructured.NestedString(s.Object.Object, "status", field)
		return at != ""
	})
}

// keepVolume binds a claim to the volume with its data, if that is still there, and a volume to its claim.
func keepVolume(ctx context.Context, c *cluster.Cluster, x *planItem) {
	if claim, ok, _ := unstructured.NestedStringMap(x.Object.Object, "spec", "claimRef"); ok && resourceOf(x.Target) == "persistentvolumes" {
		delete(claim, "uid")
		delete(claim, "resourceVersion")
		_ = unstructured.SetNestedStringMap(x.body.Object, claim, "spec", "claimRef") // spec is a map
	}
	name := volumeOf(x.Object.Object)
	if name == "" {
		return
	}
	err := release(ctx, c, actions.DryRun(volumeTarget(name), ""), x.Target)
	switch {
	case err == nil:
		x.volume = name
	case !apierrors.IsNotFound(err):
		x.why = fmt.Sprintf("volume %s: %s", name, actions.Judge(err).Message)
		return
	}
	_ = unstructured.SetNestedField(x.body.Object, name, "spec", "volumeName") // spec is a map
}

// checkVolumes looks after the claims whose volumes are gone, and may come back with them.
func checkVolumes(plan []planItem) {
	for i := range plan {
		x := &plan[i]
		if !x.fate.comes() || x.volume != "" || volumeOf(x.body.Object) == "" {
			continue
		}
		name := volumeOf(x.body.Object)
		if j := slices.IndexFunc(plan, func(v planItem) bool {
			return v.fate.comes() && resourceOf(v.Target) == "persistentvolumes" && v.Target.Name == name
		}); j >= 0 {
			policy, _, _ := unstructured.NestedString(plan[j].Object.Object, "spec", "persistentVolumeReclaimPolicy")
			x.unsure = policy != "Retain"
		} else {
			x.why = fmt.Sprintf("volume %s is gone", name)
			unstructured.RemoveNestedField(x.body.Object, "spec", "volumeName")
		}
	}
}

// checkTokens refuses the token of an account that is gone, because the token controller would delete it at once.
func checkTokens(ctx context.Context, c *cluster.Cluster, plan []planItem) {
	for i := range plan {
		x := &plan[i]
		account := actions.Target{Kind: "ServiceAccount", Version: "v1", Resource: "serviceaccounts", Namespace: x.Target.Namespace, Name: manifests.AccountOf(x.Object)}
		if !x.fate.comes() || account.Name == "" || slices.ContainsFunc(plan, func(a planItem) bool { return a.fate.comes() && a.Target.String() == account.String() }) {
			continue
		}
		if _, err := actions.GetObject(ctx, c, account, ""); apierrors.IsNotFound(err) {
			x.fate, x.why = refused, fmt.Sprintf("its account %s is gone; put that back with it", account.Name)
		}
	}
}
