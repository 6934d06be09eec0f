package audit

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	psa "k8s.io/pod-security-admission/api"
	"k8s.io/utils/ptr"

	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/host"
)

// podChecks are about what runs. Their results are for workloads, not for each pod.
var podChecks = []*Check{
	{ID: "pod-security-enforced", Title: "Each namespace enforces a Pod Security Standard", Severity: finding.Warning, CIS: "5.2.1", scope: inNamespaces, needs: []part{namespaces, pods},
		Problem: "Namespaces have no Pod Security enforce label",
		Fix:     "Label each namespace with " + psa.EnforceLevelLabel + "=baseline or restricted.", run: func(j *judge) { each(j, "namespace", j.allNamespaces(), j.enforcement) }},
	{ID: "pod-security-baseline", Title: "Pods meet the baseline Pod Security Standard", Severity: finding.Critical, CIS: "5.2.2-5.2.5, 5.2.10-5.2.12", scope: inNamespaces, covers: []part{workloads},
		Problem: "Pods violate the baseline Pod Security Standard",
		Fix:     "Remove the listed settings from the pod spec. If a workload needs them, move it to a dedicated namespace and add an exception.",
		run:     byLevel(func(*namespace) psa.Level { return psa.LevelBaseline }, "Violates PodSecurity %s: %s.")},
	{ID: "pod-security-drift", Title: "Running pods meet their namespace's Pod Security level", Severity: finding.Warning, scope: inNamespaces, needs: []part{namespaces},
		covers:  []part{workloads},
		Problem: "Pods violate their namespace's Pod Security level",
		Fix:     "Fix the pod template now: replacement pods will be rejected.",
		run:     byLevel(func(n *namespace) psa.Level { return enforced(n).Level }, "The namespace enforces %s. Violations: %s.")},
	{ID: "non-root", Title: "No container runs as root", Severity: finding.Warning, CIS: "5.2.7", scope: inNamespaces, covers: []part{workloads},
		Problem: "Containers run as root",
		Fix:     "Set runAsNonRoot: true and a non-zero runAsUser in the securityContext, or set hostUsers: false.", pod: runsAsRoot},
	{ID: "default-account-token", Title: "No pod mounts the default ServiceAccount's token", Severity: finding.Info, scope: inNamespaces, covers: []part{workloads},
		Problem: "Pods mount the default ServiceAccount's token",
		Fix:     "Set automountServiceAccountToken: false on the default ServiceAccount. Use a dedicated ServiceAccount for pods that need API access.", pod: (*evidence).defaultToken},
	{ID: "secret-in-variable", Title: "No credentials detected in container env or args", Severity: finding.Warning, scope: inNamespaces, covers: []part{workloads},
		Problem: "Container env or args appear to contain credentials",
		Fix:     "Rotate the credential and move it to a Secret. The current value is visible to anyone who can read pods.", pod: (*evidence).literalSecret},
	{ID: "secret-in-configmap", Title: "No credentials detected in ConfigMaps", Severity: finding.Warning, scope: inNamespaces, covers: []part{configMaps},
		Problem: "ConfigMaps appear to contain credentials",
		Fix:     "Rotate the credential and move it to a Secret. The current value is visible to anyone who can read ConfigMaps.", run: noted("secret-in-configmap", "ConfigMap")},
	{ID: "image-latest", Title: "No image uses the latest tag", Severity: finding.Warning, scope: inNamespaces, covers: []part{workloads},
		Problem: "Images use the latest tag or no tag",
		Fix:     "Use a version tag or a digest.", pod: byImage("has no version tag, so nodes may pull different images", func(image string) bool {
			tag := imageTag(image)
			return tag == "" || tag == "latest"
		})},
	{ID: "image-digest", Title: "Images are pinned by digest", Severity: finding.Info, scope: inNamespaces, covers: []part{workloads},
		Problem: "Images are not pinned by digest",
		Fix:     "Pin each image by digest: IMAGE@sha256:DIGEST.", pod: byImage("uses a mutable tag", func(string) bool { return true })},
	{ID: "image-drift", Title: "Each image tag has the same digest in all pods", Severity: finding.Warning, scope: inNamespaces, covers: []part{pods},
		Problem: "Pods run different digests of the same image tag",
		Fix:     "Pin the digest, or give each build a new tag.", run: func(j *judge) {
			each(j, "image", slices.Sorted(maps.Keys(j.digests)), func(image string) (object, remark) {
				var short []string
				for _, d := range j.digests[image] {
					short = append(short, d[:min(len(d), len("sha256:")+12)])
				}
				slices.Sort(short)
				return object{kind: "image", name: image}, unless(len(short) == 1, "imageID", fmt.Sprintf("Pods run %d different digests: %s.", len(short), some(short)))
			})
		}},
	{ID: "image-scans", Title: "Trivy reports no critical vulnerabilities", Severity: finding.Warning, scope: inNamespaces, covers: []part{scans},
		Problem: "Trivy reports critical vulnerabilities in images",
		Fix:     "Rebuild the image with the fixed packages listed in its VulnerabilityReport.", run: func(j *judge) {
			if noted("image-scans", "report")(j); len(j.results) == 0 {
				j.skip("No Trivy Operator reports found. fathom does not scan images.")
			}
		}},
}

func (j *judge) enforcement(n *namespace) (object, remark) {
	o, could := objectOf(namespaces, n), psa.LevelRestricted
	if enforced(n).Level != psa.LevelPrivileged {
		return o, remark{}
	}
	var holds []string
	for _, w := range n.loads {
		if psa.CompareLevels(w.level, could) < 0 {
			could, holds = w.level, nil
		}
		if w.level == could {
			holds = append(holds, w.kind+" "+w.name)
		}
	}
	m := failure("metadata.labels", "The namespace admits privileged pods.")
	if file := j.admissionFile(); file != "" && n.Labels[psa.EnforceLevelLabel] == "" {
		m = doubt("metadata.labels", "The namespace has no enforce label, but %s may set a default.", file)
	} else if len(j.serversOf(host.APIServer)) == 0 && j.provider == "" && n.Labels[psa.EnforceLevelLabel] == "" {
		m.why = "The namespace has no enforce label, so it admits privileged pods unless the API server sets a default."
	}
	if could == psa.LevelPrivileged {
		m.why += " Enforcing baseline would reject " + some(holds) + "."
	} else if !o.system && j.unread[workloads] == "" { // what is installed there later would be refused
		m.why += " No current pod violates the " + string(could) + " level."
		m.fix = fmt.Sprintf("kubectl label --overwrite namespace %s %s=%s", n.Name, psa.EnforceLevelLabel, could)
	}
	return o, m
}

// admissionFile returns the file in which an API server may have a default for Pod Security, or "".
func (e *evidence) admissionFile() (file string) {
	for _, s := range e.serversOf(host.APIServer) {
		file = cmp.Or(file, s.flags["admission-control-config-file"], s.flags[openShiftConfigFlag])
	}
	return file
}

func byLevel(levelOf func(*namespace) psa.Level, format string) func(*judge) {
	return func(j *judge) {
		each(j, "workload", j.loads, func(w *workload) (object, remark) {
			o, level := w.object, levelOf(j.namespace(w.namespace))
			v, broken := w.breaks[level]
			o.place = v.pod
			return o, unless(!broken, "spec", fmt.Sprintf(format, level, v.why))
		})
	}
}

// containers calls look with each container and its field, until that has a remark.
func containers(p *corev1.Pod, look func(c *corev1.Container) remark) (found remark) {
	for i, all := range [][]corev1.Container{p.Spec.Containers, p.Spec.InitContainers, runningEphemeral(p)} {
		for k := range all {
			if m := look(&all[k]); m.why != "" && (found.why == "" || m.status != Unknown) {
				m.field = "spec." + [...]string{"containers", "initContainers", "ephemeralContainers"}[i] + "[" + all[k].Name + "]." + m.field
				if found = m; m.status != Unknown {
					return m
				}
			}
		}
	}
	return found
}

// runningEphemeral leaves out those that have exited, because they cannot be removed from the spec.
func runningEphemeral(p *corev1.Pod) (running []corev1.Container) {
	for _, c := range p.Spec.EphemeralContainers {
		for _, status := range p.Status.EphemeralContainerStatuses {
			if status.Name == c.Name && status.State.Running != nil {
				running = append(running, corev1.Container(c.EphemeralContainerCommon))
			}
		}
	}

	return running
}

func runsAsRoot(_ *evidence, p *corev1.Pod) remark {
	if !ptr.Deref(p.Spec.HostUsers, true) || p.Spec.OS != nil && p.Spec.OS.Name == corev1.Windows {
		return remark{}
	}
	pod := ptr.Deref(p.Spec.SecurityContext, corev1.PodSecurityContext{})
	return containers(p, func(c *corev1.Container) remark {
		own := ptr.Deref(c.SecurityContext, corev1.SecurityContext{})
		user := cmp.Or(own.RunAsUser, pod.RunAsUser)
		if user == nil && !ptr.Deref(cmp.Or(own.RunAsNonRoot, pod.RunAsNonRoot), false) {
			return remark{status: Unknown, field: "securityContext", why: "Without runAsUser or runAsNonRoot, the container runs as the image's default user."}
		}
		return unless(user == nil || *user != 0, "securityContext.runAsUser", "The container runs as UID 0.")
	})
}

func (e *evidence) defaultToken(p *corev1.Pod) remark {
	const field = "spec.serviceAccountName"

	if cmp.Or(p.Spec.ServiceAccountName, "default") != "default" {
		return remark{}
	}

	mounts := hasToken(p)
	if !mounts && p.Name == "" { // admission has not added the volume to a template
		automounts, found := e.automounts[p.Namespace]
		if !found && p.Spec.AutomountServiceAccountToken == nil {
			return doubt(field, "%s", cmp.Or(e.unread[accounts], "The default ServiceAccount does not exist."))
		}

		mounts = ptr.Deref(p.Spec.AutomountServiceAccountToken, automounts)
	}

	return unless(!mounts, field, "The pod mounts the default ServiceAccount's token.")
}

// hasToken reports whether a pod has a token for the API server. Those with an audience are for others, such as a cloud.
func hasToken(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Spec.Volumes, func(v corev1.Volume) bool {
		if v.Secret != nil { // as before 1.21
			return strings.HasPrefix(v.Secret.SecretName, cmp.Or(p.Spec.ServiceAccountName, "default")+"-token-")
		}

		return v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, func(s corev1.VolumeProjection) bool {
			return s.ServiceAccountToken != nil && s.ServiceAccountToken.Audience == ""
		})
	})
}

var objectName = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)+$`)

// mostJudged limits the memory of secrecyOf.
const mostJudged = 20000

// judgeSecrecy says whether a value has a secret, or had one before a dump was masked.
func judgeSecrecy(name, value string) mask.Secrecy {
	if holdsLiteralSecret(name, mask.WithoutPrecautions(value)) {
		return mask.IsSecret
	}
	return mask.BehindMarkers(name, value)
}

// secrecyOf remembers what it has judged, because replicas have the same values.
func (e *evidence) secrecyOf(name, value string) mask.Secrecy {
	v := corev1.EnvVar{Name: name, Value: value}
	is, known := e.judged[v]
	if !known && value != "" {
		if len(e.judged) >= mostJudged {
			clear(e.judged)
		}
		is = judgeSecrecy(name, value)
		e.judged[v] = is
	}
	return is
}

func (e *evidence) literalSecret(p *corev1.Pod) remark {
	return containers(p, func(c *corev1.Container) (maybe remark) {
		for _, v := range c.Env {
			switch secrecy := e.secrecyOf(v.Name, v.Value); {
			case secrecy == mask.NoSecret:
			case secrecy == mask.MaybeSecret:
				maybe = doubt("env["+v.Name+"]", "The value of %s is redacted, and may be a secret.", v.Name)
			case strings.HasSuffix(v.Name, "_SECRET") && (objectName.MatchString(v.Value) || mask.AllMasked(v.Value)):
				maybe = doubt("env["+v.Name+"]", "The value of %s may be a credential or just a Secret name.", v.Name)
			default:
				return failure("env["+v.Name+"]", "The value of %s looks like a secret.", v.Name)
			}
		}

		switch e.secrecyOf("", strings.Join(slices.Concat(c.Command, c.Args), " ")) {
		case mask.IsSecret:
			return failure("args", "The command line appears to contain a secret.")
		case mask.MaybeSecret:
			return cmp.Or(maybe, doubt("args", "The command line is partly redacted, and may contain a secret."))
		default:
			return maybe
		}
	})
}

// binaryTexts returns the values in a ConfigMap's binaryData that are text.
func binaryTexts(o *unstructured.Unstructured) map[string]string {
	encoded, _, _ := unstructured.NestedStringMap(o.Object, "binaryData")

	texts := map[string]string{}
	for key, value := range encoded {
		if plain, err := base64.StdEncoding.DecodeString(value); err == nil && utf8.Valid(plain) {
			texts[key] = string(plain)
		}
	}

	return texts
}

func secretsInConfigMap(field string, data map[string]string) remark {
	keys := map[mask.Secrecy][]string{}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		name := key
		value := data[key]
		if strings.ContainsRune(strings.TrimSpace(value), '\n') { // a file is judged by its content
			name = ""
		}

		secrecy := judgeSecrecy(name, value)
		keys[secrecy] = append(keys[secrecy], key)
	}

	switch {
	case keys[mask.IsSecret] != nil:
		return failure(field, "These keys appear to hold a secret: %s.", some(keys[mask.IsSecret]))
	case keys[mask.MaybeSecret] != nil:
		return doubt(field, "These keys are redacted, and may hold a secret: %s.", some(keys[mask.MaybeSecret]))
	default:
		return remark{}
	}
}

func byImage(what string, fails func(image string) bool) func(*evidence, *corev1.Pod) remark {
	return func(_ *evidence, p *corev1.Pod) remark {
		return containers(p, func(c *corev1.Container) remark {
			if strings.Contains(c.Image, "@") || !fails(c.Image) {
				return remark{}
			}
			return failure("image", "%s %s.", c.Image, what)
		})
	}
}

func (e *evidence) readConfigMaps(ctx context.Context) {
	e.objects(ctx, configMaps, func(o *unstructured.Unstructured) { // in small pages, because each can have 1 MB
		data, _, _ := unstructured.NestedStringMap(o.Object, "data")
		e.note("secret-in-configmap", objectOf(configMaps, o), cmp.Or(secretsInConfigMap("data", data), secretsInConfigMap("binaryData", binaryTexts(o))))
		e.takeOpenShiftFlags(o, data)
		e.takeRelease(configMaps, o)
		e.takeRoots(o, data)
		e.takeProxyMode(o, data)
	})
}

func (e *evidence) readScans(ctx context.Context) {
	e.objects(ctx, scans, func(o *unstructured.Unstructured) {
		scanned := objectOf(scans, o)
		scanned.system = belongsToComponent(o.GetNamespace(), o.GetLabels()["trivy-operator.resource.name"])

		n, found, _ := unstructured.NestedInt64(o.Object, "report", "summary", "criticalCount")
		if !found {
			e.note("image-scans", scanned, doubt("report.summary", "The report has no criticalCount."))
			return
		}

		image := watchers.TextAt(o.Object, "report", "artifact", "repository") + ":" + watchers.TextAt(o.Object, "report", "artifact", "tag")
		e.note("image-scans", scanned, unless(n == 0, "report.summary.criticalCount", fmt.Sprintf("Critical vulnerabilities in %s: %d.", image, n)))
	})
}
