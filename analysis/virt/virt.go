// Package virt joins the virtual machines of KubeVirt with their instances and pods.
package virt

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// The full names of the resources.
const (
	Machines  = "virtualmachines.kubevirt.io"
	Instances = "virtualmachineinstances.kubevirt.io"
)

func resourceOf(kind string) kinds.Resource {
	gvr, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Group: "kubevirt.io", Version: "v1", Kind: kind})
	return kinds.Resource{GVR: gvr, Kind: kind, Namespaced: true}
}

// object is a machine or an instance.
type object struct {
	Kind   string
	Status struct {
		PrintableStatus, Phase, NodeName string
		Conditions                       []metav1.Condition
		Interfaces                       []struct{ IPAddress string }
		MigrationState                   struct {
			TargetNode, FailureReason string
			Completed, Failed         bool
		}
	}
}

var asObject = kinds.KeepCustom[object](true)

// Machine is a VirtualMachine, or an instance that has none. Its texts are untrusted.
type Machine struct {
	kinds.Meta
	finding.Verdict
	Kind                       string
	State, Node, Instance, Pod string // Instance is the phase of that
	Addresses                  []string
}

// Subject returns the object of the row.
func (m *Machine) Subject() (kinds.Resource, *kinds.Meta) { return resourceOf(m.Kind), &m.Meta }

// Of asks for the machines of some namespaces. The rows are each a *Machine.
func Of(service *diagnosis.Service, namespace string) scan.Question {
	shown := []kinds.Resource{resourceOf("VirtualMachine"), resourceOf("VirtualMachineInstance")}
	verdicts := service.Subscribe(diagnosis.Demand{Namespace: namespace, Resources: shown, Events: true, Optional: true})

	watches := []scan.Watch{{Resource: Machines, Namespace: namespace, As: asObject, Needed: true}, {Resource: Instances, Namespace: namespace, As: asObject}, {Resource: "pods", Namespace: namespace}}
	return scan.Question{Watches: watches, Verdicts: verdicts, Answer: func(_ context.Context, l scan.Lists) (a scan.Answer) {
		launchers, machines := map[[2]string]string{}, map[[2]string]*Machine{} // by instance and node; by name
		for _, p := range scan.Rows[*kinds.PodRow](l, "pods") {
			if by := p.Labels.Get("kubevirt.io/created-by"); by != "" && !p.Ended() {
				launchers[[2]string{by, p.Node}] = p.Name
				launchers[[2]string{by, ""}] = p.Name // an instance names its node only once the pod runs
			}
		}
		for _, o := range slices.Concat(scan.Rows[*kinds.Custom[object]](l, Machines), scan.Rows[*kinds.Custom[object]](l, Instances)) {
			key, s := [2]string{o.Namespace, o.Name}, &o.Is.Status
			m := machines[key]
			if m == nil {
				m = &Machine{Meta: o.Meta, Verdict: verdicts.Verdict(resourceOf(o.Is.Kind), o), Kind: o.Is.Kind, State: cmp.Or(s.PrintableStatus, s.Phase, "Unknown")}
				machines[key], a.Rows = m, append(a.Rows, m)
			}
			if meta.IsStatusConditionTrue(s.Conditions, "RestartRequired") {
				m.Why = cmp.Or(m.Why, "Spec changes require a restart.")
			}
			if o.Is.Kind == "VirtualMachine" {
				continue
			}
			if v := verdicts.Verdict(resourceOf(o.Is.Kind), o); v.Health.IsFault() && !m.Health.IsFault() { // a machine whose instance has crashed calls itself stopped
				m.Verdict = v
			}
			m.Instance, m.Node, m.Pod = s.Phase, s.NodeName, launchers[[2]string{o.UID, s.NodeName}]
			for _, i := range s.Interfaces {
				if i.IPAddress != "" {
					m.Addresses = append(m.Addresses, i.IPAddress)
				}
			}
			switch move, movable := s.MigrationState, meta.FindStatusCondition(s.Conditions, "LiveMigratable"); {
			case m.Why != "":
			case move.Failed:
				m.Why = "The last migration failed. " + move.FailureReason
			case move.TargetNode != "" && !move.Completed:
				m.Why = "Migrating to " + move.TargetNode + "."
			case movable != nil && movable.Status == metav1.ConditionFalse:
				m.Why = "Not live-migratable: " + mask.Text(cmp.Or(movable.Message, movable.Reason))
			}
		}

		unread := l.UnreadNamespaces(Instances)
		for _, m := range machines {
			if m.Instance == "" && !m.Health.IsFault() && unread(m.Namespace) {
				m.Verdict = finding.Is(finding.Unknown, "unknown")
				m.Why = l.WhyUnread(Instances)
			}
		}

		return a
	}}
}
