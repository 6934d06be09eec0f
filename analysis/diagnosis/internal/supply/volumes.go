package supply

import (
	"context"
	"strings"

	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// unboundClaimOf returns the PVC without a volume that a fault is about, or the zero name.
func unboundClaimOf(f *rules.Fault) kinds.ObjectName {
	for _, name := range []kinds.ObjectName{f.Culprit, f.ObjectName()} {
		if f.Reason.NoVolume != "" && name.Kind == "PersistentVolumeClaim" {
			return name
		}
	}

	return kinds.ObjectName{}
}

// csiDriver finds the provisioner that is not installed. Other provisioners than CSI drivers need no object.
func (t *tracer) csiDriver(ctx context.Context, f *rules.Fault) Lead {
	name := unboundClaimOf(f)

	claim := t.hub.Get(ctx, rules.Claims.WithVersion("v1"), name.Namespace, name.Name)
	if !claim.Found() {
		return Lead{}
	}

	driver := claim.Object.GetAnnotations()[rules.ProvisionerAnnotation]
	isDriverName := len(validation.IsDNS1123Subdomain(strings.ToLower(driver))) == 0 // as the API server validates a CSIDriver's
	isCSI := isDriverName && strings.Contains(driver, "csi")
	if !isCSI || !t.hub.Get(ctx, storagev1.SchemeGroupVersion.WithResource("csidrivers"), "", driver).Absent() {
		return Lead{}
	}

	isRegistered := false
	query := watchers.Query{GVR: storagev1.SchemeGroupVersion.WithResource("csinodes"), FirstPage: true}

	read := t.hub.List(ctx, query, watchers.AsTyped("CSINode", nil, func(o watchers.Object) {
		for _, registered := range o.(*storagev1.CSINode).Spec.Drivers {
			isRegistered = isRegistered || registered.Name == driver
		}
	}))
	if isRegistered || !read.Conclusive() {
		return Lead{}
	}

	return Lead{
		Root:  kinds.ObjectName{Group: storagev1.GroupName, Kind: "CSIDriver", Name: driver},
		Short: "CSI driver " + driver + " is not installed", Why: "The driver is not installed: it has no CSIDriver, and no node has registered it.",
	}
}
