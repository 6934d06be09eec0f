package rootcause

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

var (
	linkValue   = regexp.MustCompile(`(?:tcp|udp)://([\d.]+):\d+`)
	loopback    = regexp.MustCompile(`(?i)(?:listen|running|serving|started|bind|bound).*?(127\.0\.0\.1|localhost|\[::1\]):(\d+)`)
	cannotParse = regexp.MustCompile(`(?i)pars|invalid (literal|syntax|port|value|int)|not an? (valid|number|integer)|bad (address|port)|convert|NumberFormat|_PORT\b`)
)

// serviceLink finds a variable NAME_PORT that the kubelet has set to a URL, where the program expects a number.
func (in *inquiry) serviceLink(ctx context.Context) Finding {
	link := linkValue.FindStringSubmatch(in.err.Line)
	if link == nil || !ptr.Deref(in.Pod.Spec.EnableServiceLinks, true) || !cannotParse.MatchString(in.err.Line) {
		return Finding{}
	}

	query := watchers.Query{GVR: kinds.Services(), Namespace: in.Pod.Namespace, From: watchers.FromOpenWatch}
	services, _ := watchers.ListRows[*kinds.ServiceRow](ctx, in.reader, query)

	for _, service := range services {
		name := strings.ToUpper(strings.ReplaceAll(service.Name, "-", "_")) + "_PORT"
		overridden := slices.ContainsFunc(in.container.Env, func(v corev1.EnvVar) bool { return v.Name == name })

		if service.ClusterIP == link[1] && !overridden {
			return Finding{
				Culprit: in.local("Service", service.Name),
				Short:   "Service " + service.Name + " injects " + name,
				Why:     fmt.Sprintf("Service %s injects %s=%s.", service.Name, name, link[0]),
				Next:    "Set enableServiceLinks: false, or set " + name + " yourself.",
			}
		}
	}

	return Finding{}
}

// takenPort names who else shares the pod's ports.
func (in *inquiry) takenPort(context.Context) Finding {
	if in.Pod.Spec.HostNetwork {
		return Finding{Why: "With hostNetwork: true, the pod shares the ports of node " + in.Pod.Spec.NodeName + "."}
	}

	var others []string
	for _, status := range slices.Concat(in.Pod.Status.InitContainerStatuses, in.Pod.Status.ContainerStatuses) {
		if status.Name != in.Container && status.State.Running != nil {
			others = append(others, status.Name)
		}
	}
	if len(others) == 0 {
		return Finding{}
	}

	return Finding{Why: "The containers of a pod share its ports, and " + strings.Join(others, " or ") + " is already running."}
}

func (in *inquiry) privilegedPort(context.Context) Finding {
	const firstUnprivileged = 1024

	port, err := strconv.Atoi(in.err.Port)
	if err != nil || port >= firstUnprivileged {
		return Finding{}
	}

	why := "Port " + in.err.Port + " is privileged"
	if in.user() != 0 {
		why += fmt.Sprint(", and runAsUser is ", in.user())
	} else if in.lacksCapability("NET_BIND_SERVICE") {
		why += ", and securityContext.capabilities drops NET_BIND_SERVICE"
	}

	return Finding{Short: "may not bind port " + in.err.Port, Why: why + ".", Next: "Listen on a port above 1023."}
}

// loopbackListener finds a server that the kubelet's probes cannot reach.
func (in *inquiry) loopbackListener(context.Context) Finding {
	log := strings.Join(in.Log, "\n")
	if strings.Contains(log, "0.0.0.0") || strings.Contains(log, "[::]") || in.Row.Class == kinds.PodRunning {
		return Finding{} // some servers print each address, and a ready pod has been reached
	}
	if in.Crashed || in.wasOOMKilled() {
		return Finding{}
	}

	for _, address := range loopback.FindAllStringSubmatch(log, -1) {
		host, port := address[1], address[2]
		if !in.probesPodIP(port) {
			continue
		}

		origin := ""
		for _, v := range in.container.Env {
			if v.Value == host || v.Value == host+":"+port {
				origin = " (which matches environment variable " + v.Name + ")"
			}
		}
		if host == "localhost" && origin == "" { // many servers print that, wherever they listen
			continue
		}

		return Finding{
			Short: "listens only on " + host + ":" + port,
			Why:   fmt.Sprintf("The log shows the server listening on %s:%s%s, but probes use the pod's IP.", host, port, origin),
			Next:  "Bind to 0.0.0.0.",
		}
	}

	return Finding{}
}

func (in *inquiry) probesPodIP(number string) bool {
	c := in.container
	is := func(port intstr.IntOrString) bool {
		return port.String() == number || slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool {
			return p.Name == port.String() && strconv.Itoa(int(p.ContainerPort)) == number
		})
	}

	return slices.ContainsFunc([]*corev1.Probe{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe}, func(p *corev1.Probe) bool {
		switch {
		case p != nil && p.HTTPGet != nil:
			return p.HTTPGet.Host == "" && is(p.HTTPGet.Port)
		case p != nil && p.TCPSocket != nil:
			return p.TCPSocket.Host == "" && is(p.TCPSocket.Port)
		default:
			return false
		}
	})
}
