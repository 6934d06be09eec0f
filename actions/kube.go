package actions

import "time"

// kubeAll returns the actions that need only a target and an input, in the order in which menus show them.
func kubeAll() Set {
	return Set{
		deleteObject(), killPod(), scale(), scaleObject(), restart(), setImage(), rollBack(), pauseRollout(), resumeRollout(), resizePod(),
		cordon(), uncordon(), drain(time.Second), taint(),
		suspendCronJob(), resumeCronJob(), jobTTL(), expandClaim(), approveCertificate(), denyCertificate(),
		label(), annotate(), removeFinalizer(), EditObject(), CreateObject(),
	}
}

// kubeKnown returns also the actions that are made where they begin.
func kubeKnown() Set {
	return append(kubeAll(),
		creation("objects.duplicate", "Duplicate", AnyObject), runNow(), creation("jobs.again", "Run again", "jobs"),
		NewApply(nil).Action(), takeBack(Undo{}, nil, nil, nil), creation("undo.create", "Undo", AnyObject),
	)
}

// patching returns the permissions to patch an object or one of its subresources, and to read it for the preview.
func patching(t Target, subresource string) []Permission {
	p := Permission{Verb: "patch", Group: t.Group, Resource: t.Resource, Subresource: subresource, Namespace: t.Namespace, Name: t.Name}
	read := p
	read.Verb = "get"
	return []Permission{p, read}
}
