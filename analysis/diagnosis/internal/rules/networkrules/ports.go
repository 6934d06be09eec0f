package networkrules

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/netpol"
	"fathom/analysis/network"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// targets returns the Service's targetPorts, each with a name or a number, and its protocol.
func (b *backend) targets() (all []netpol.Port) {
	ports := strings.Split(b.Ports, ",")

	for i, text := range b.Targets.Split() {
		target := intstr.Parse(text)
		_, protocol, _ := strings.Cut(ports[min(i, len(ports)-1)], "/")
		all = append(all, netpol.Port{Name: target.StrVal, Number: target.IntVal, Protocol: cmp.Or(corev1.Protocol(protocol), corev1.ProtocolTCP)})
	}

	return all
}

// declared returns the container ports of its ready pods. Their rows do not have the protocol.
func (b *backend) declared() (all []netpol.Port) {
	for _, pod := range b.samples {
		for _, port := range pod.Ports.Split() {
			name, text, _ := strings.Cut(port, ":")
			number, _ := strconv.ParseInt(text, 10, 32)
			all = append(all, netpol.Port{Name: name, Number: int32(number)})
		}
	}

	return all
}

// wrongPort says why a named targetPort misses the pods, if one does.
func (b *backend) wrongPort() (why string, level finding.Severity) {
	targets := b.targets()
	for _, target := range targets {
		if why := network.UnresolvedTargetPort(target, b.declared()); why != "" {
			return why, rules.PartialIf(len(targets) > 1)
		}
	}

	return "", 0
}

// undeclaredPortHint is no fault: many programs listen on ports that their pods do not declare.
func (b *backend) undeclaredPortHint() string {
	declared := b.declared()
	isDeclared := func(target netpol.Port) bool {
		_, found := network.FindContainerPort(target, declared)
		return found
	}
	if len(declared) == 0 || b.Targets == "" || b.ClusterIP == corev1.ClusterIPNone || slices.ContainsFunc(b.targets(), isDeclared) {
		return ""
	}

	return fmt.Sprintf("Hint: targetPort is %s, but the pods declare only %s. They may be listening on the targetPort anyway.",
		strings.Join(b.Targets.Split(), ", "), describePorts(declared))
}

func describePorts(ports []netpol.Port) string {
	var numbers []string
	for _, port := range ports {
		numbers = append(numbers, port.String())
	}
	slices.Sort(numbers)

	return strings.Join(slices.Compact(numbers), ", ")
}

// mostPodReads is how many pods a scan reads to learn the protocols of their ports.
const mostPodReads = 40

var (
	tcpPortName    = regexp.MustCompile(`^(https?|web|grpc|metrics|tcp)($|-)`)
	tcpPortNumbers = []int32{80, 443, 3306, 5432, 6379, 8080, 8443, 9090, 27017}
)

func isKnownAsTCP(port netpol.Port) bool {
	return tcpPortName.MatchString(port.Name) || slices.Contains(tcpPortNumbers, port.Number)
}

// mayHaveWrongProtocol reports whether its pods are worth reading. No port is translated for a headless Service.
func (b *backend) mayHaveWrongProtocol() bool {
	return b.ClusterIP != corev1.ClusterIPNone && slices.ContainsFunc(b.targets(), func(target netpol.Port) bool {
		port, found := network.FindContainerPort(target, b.declared())
		return found && (target.Protocol != corev1.ProtocolTCP || !isKnownAsTCP(port))
	})
}

// checkProtocols finds the Services whose protocol is not that of their pods, among those that are otherwise fine.
func checkProtocols(ctx context.Context, s *rules.Facts, k *rules.Scanned, fine []*backend) {
	candidates := slices.DeleteFunc(slices.Clone(fine), func(b *backend) bool { return !b.mayHaveWrongProtocol() })
	slices.SortFunc(candidates, func(a, b *backend) int {
		return cmp.Or(strings.Count(b.Ports, "/UDP")-strings.Count(a.Ports, "/UDP"), b.Created.Compare(a.Created), cmp.Compare(a.ID(), b.ID()))
	})

	readsLeft := mostPodReads
	var chosen []*backend
	for _, b := range candidates {
		if len(b.samples) <= readsLeft {
			readsLeft -= len(b.samples)
			chosen = append(chosen, b)
		}
	}

	read, lookups := make([][]corev1.Container, len(chosen)), make([]watchers.Lookup, len(chosen))
	run.Each(context.Background(), s.Hub.ListsAtOnce(), chosen, func(i int, b *backend) { read[i], lookups[i] = readContainers(ctx, s.Hub, b.samples) })

	for i, b := range chosen {
		containers, last := read[i], lookups[i]
		if last.Unknown() {
			k.Verdicts[b.ID()] = rules.Versioned{Verdict: rules.UnknownWithout(watchers.GapOf("pods", last.Err)), Version: b.ResourceVersion}
		}

		if why := b.wrongProtocol(containers, fine); why != "" {
			k.Suspects = append(k.Suspects, &rules.Suspect{Meta: b.Meta, Of: rules.ServiceResource, Row: b.ServiceRow, Affects: b.workloads,
				Severity: rules.PartialIf(len(b.targets()) > 1), Reason: rules.Reason{Cause: "wrong port", Why: why}})
		}
	}
}

// readContainers returns none unless all pods were found.
func readContainers(ctx context.Context, r watchers.Reader, pods []*kinds.PodRow) (all []corev1.Container, last watchers.Lookup) {
	for _, row := range pods {
		if last = r.Get(ctx, kinds.Pods(), row.Namespace, row.Name); !last.Found() {
			return nil, last
		}

		_, typed := kinds.RowOf(last.Object, rules.PodResource)
		if pod, ok := typed.(*corev1.Pod); ok {
			all = slices.Concat(all, pod.Spec.Containers, pod.Spec.InitContainers)
		}
	}

	return all, last
}

// wrongProtocol needs more than a difference: a program may speak both protocols, and TCP is also what a container port
// gets if its author has not thought about it.
func (b *backend) wrongProtocol(containers []corev1.Container, services []*backend) string {
	var declared []netpol.Port
	for _, c := range containers {
		for _, p := range c.Ports {
			declared = append(declared, netpol.Port{Name: p.Name, Number: p.ContainerPort, Protocol: cmp.Or(p.Protocol, corev1.ProtocolTCP)})
		}
	}

	for _, target := range b.targets() {
		port, found := network.FindContainerPort(target, declared)
		if !found || port.Protocol == target.Protocol {
			continue
		}
		if target.Name != "" {
			return network.UnresolvedTargetPort(target, declared)
		}

		firm := !isProbed(port, containers)
		if port.Protocol == corev1.ProtocolTCP {
			firm = port.Number != 53 && (isKnownAsTCP(port) || isProbed(port, containers))
		}

		if firm && !b.isAlsoExposed(port, services) {
			return fmt.Sprintf("The Service port with targetPort %d has protocol %s, but the pods declare that port as %s.",
				target.Number, target.Protocol, port.Protocol)
		}
	}

	return ""
}

// isAlsoExposed reports whether a Service leads to the same pods with the port's own protocol, as for DNS or QUIC.
func (b *backend) isAlsoExposed(port netpol.Port, services []*backend) bool {
	leadsThere := func(target netpol.Port) bool {
		_, found := network.FindContainerPort(target, []netpol.Port{port})
		return found && target.Protocol == port.Protocol
	}

	return slices.ContainsFunc(services, func(other *backend) bool {
		return slices.Contains(other.workloads, b.workloads[0]) && slices.ContainsFunc(other.targets(), leadsThere)
	})
}

// isProbed reports whether the kubelet connects to a port, which it does over TCP.
func isProbed(port netpol.Port, containers []corev1.Container) bool {
	is := func(p intstr.IntOrString) bool {
		return p.IntVal == port.Number || p.StrVal != "" && p.StrVal == port.Name
	}

	for _, c := range containers {
		for _, probe := range []*corev1.Probe{c.ReadinessProbe, c.LivenessProbe, c.StartupProbe} {
			switch {
			case probe == nil:
			case probe.HTTPGet != nil && is(probe.HTTPGet.Port),
				probe.TCPSocket != nil && is(probe.TCPSocket.Port),
				probe.GRPC != nil && probe.GRPC.Port == port.Number:
				return true
			}
		}
	}

	return false
}
