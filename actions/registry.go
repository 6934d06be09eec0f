package actions

import (
	"context"
	"time"

	"fathom/actions/filecopy"
)

// All returns all actions, in the order in which menus show them. The caller may change the slice.
func All() []Action {
	return []Action{
		deleteObject(), killPod(), scale(), scaleObject(), restart(), setImage(), rollBack(), pauseRollout(), resumeRollout(), resizePod(),
		cordon(), uncordon(), drain(time.Second), taint(),
		suspendCronJob(), resumeCronJob(), jobTTL(), expandClaim(), approveCertificate(), denyCertificate(),
		label(), annotate(), removeFinalizer(), EditObject(), CreateObject(),
		moveLeader(), defragment(), promote(), removeMember(), updatePeers(),
		defragmentAll(healthWait), compact(), recoverNospace(healthWait), disarm(), addLearner(),
		saveSnapshot(),
		putKey(), editKey(), deleteKey(), revokeLease(),
	}
}

// everything returns also the actions that are made where they begin, because they need more than a target and an input.
func everything() []Action {
	return append(All(),
		creation("objects.duplicate", "Duplicate", AnyObject), runNow(), creation("jobs.again", "Run again", "jobs"),
		NewApply(nil).Action(), takeBack(Undo{}, nil, nil, nil), creation("undo.create", "Undo", AnyObject),
		Program("", "Run a plugin", "", AnyObject, false, nil), Helm{}.RollBack(), Helm{}.Uninstall(),
		connection(false), connection(true), DebugPod("", ""), CopyFiles(context.Background(), nil, filecopy.Copy{}, nil), ForwardPorts(nil), NodeShell(""),
	)
}

// Lookup returns the action with an ID. It cannot be run if it needs more than a target and an input.
func Lookup(id string) (Action, bool) {
	for _, a := range append(everything(), endNodeShell()) {
		if a.ID == id {
			return a, true
		}
	}
	return Action{}, false
}
