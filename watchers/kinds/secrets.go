package kinds

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"fathom/internal/mask"
	"fathom/watchers/encoded"
)

// SecretFields returns the fields of a pod or a template in which it may have a secret, as a tree for [mask.Masker.Learn].
// It returns nil if there is surely none, which takes far less time than to mask the whole object.
func SecretFields(annotations map[string]string, spec *corev1.PodSpec) map[string]any {
	all := slices.Concat(spec.InitContainers, spec.Containers)
	for _, debug := range spec.EphemeralContainers {
		all = append(all, corev1.Container(debug.EphemeralContainerCommon))
	}

	var texts []string
	var containers []any
	for i := range all {
		c := &all[i]
		texts = append(append(texts, c.Command...), c.Args...)

		var variables, commands []any
		add := func(name, value string) {
			if value != "" {
				texts = append(texts, name+"="+value)
				variables = append(variables, map[string]any{"name": name, "value": value})
			}
		}
		for _, v := range c.Env {
			add(v.Name, v.Value)
		}
		for _, handler := range handlersOf(c) {
			if handler.HTTPGet != nil {
				texts = append(texts, handler.HTTPGet.Path)
				commands = append(commands, handler.HTTPGet.Path)
				for _, header := range handler.HTTPGet.HTTPHeaders {
					add(header.Name, header.Value)
				}
			}
			if handler.Exec != nil {
				texts = append(texts, handler.Exec.Command...)
				commands = append(commands, listOf(handler.Exec.Command))
			}
		}

		containers = append(containers, map[string]any{
			"name": c.Name, "image": c.Image, "command": listOf(c.Command), "args": listOf(c.Args), "env": variables, "handlers": commands,
		})
	}

	notes := make(map[string]any, len(annotations))
	for name, value := range annotations {
		texts, notes[name] = append(texts, name+"="+value), value
	}

	if !mask.MayHold(strings.Join(texts, " ")) {
		return nil
	}
	return map[string]any{"metadata": map[string]any{"annotations": notes}, "containers": containers}
}

func handlersOf(c *corev1.Container) (handlers []corev1.ProbeHandler) {
	for _, probe := range []*corev1.Probe{c.LivenessProbe, c.ReadinessProbe, c.StartupProbe} {
		if probe != nil {
			handlers = append(handlers, probe.ProbeHandler)
		}
	}
	if c.Lifecycle == nil {
		return handlers
	}

	for _, hook := range []*corev1.LifecycleHandler{c.Lifecycle.PostStart, c.Lifecycle.PreStop} {
		if hook != nil {
			handlers = append(handlers, corev1.ProbeHandler{Exec: hook.Exec, HTTPGet: hook.HTTPGet})
		}
	}
	return handlers
}

func listOf(texts []string) (list []any) {
	for _, text := range texts {
		list = append(list, text)
	}
	return list
}

// LearnPod teaches a masker the secrets of a pod, and the names that are none.
func LearnPod(m *mask.Masker, pod *corev1.Pod) {
	if fields := SecretFields(pod.Annotations, &pod.Spec); fields != nil {
		fields["name"], fields["namespace"] = pod.Name, pod.Namespace
		fields["labels"] = mapOf(pod.Labels)
		m.Learn(fields)
	}
}

func mapOf(texts map[string]string) map[string]any {
	fields := make(map[string]any, len(texts))
	for name, text := range texts {
		fields[name] = text
	}
	return fields
}

// secretsOf returns what a pod or a workload masks. It is nil for other kinds.
func secretsOf(o encoded.Message) *mask.Masker {
	var template *corev1.PodTemplateSpec
	var name string

	switch o := o.(type) {
	case *corev1.Pod:
		template, name = &corev1.PodTemplateSpec{ObjectMeta: o.ObjectMeta, Spec: o.Spec}, o.Name
	case *appsv1.Deployment:
		template, name = &o.Spec.Template, o.Name
	case *appsv1.ReplicaSet:
		template, name = &o.Spec.Template, o.Name
	case *appsv1.StatefulSet:
		template, name = &o.Spec.Template, o.Name
	case *appsv1.DaemonSet:
		template, name = &o.Spec.Template, o.Name
	case *batchv1.Job:
		template, name = &o.Spec.Template, o.Name
	case *batchv1.CronJob:
		template, name = &o.Spec.JobTemplate.Spec.Template, o.Name
	default:
		return nil
	}

	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Name = name

	known := &mask.Masker{}
	LearnPod(known, pod)
	return known
}

// quoted is [bounded] for a message in a workload's status, which may repeat its secrets.
func quoted(message string, of encoded.Message) string {
	return bounded(secretsOf(of).Learned(message))
}

// withMaskedStatus returns the pod itself, or a copy whose status does not repeat its secrets.
func withMaskedStatus(pod *corev1.Pod) *corev1.Pod {
	hasMessage := false
	eachMessage(&pod.Status, func(message *string) { hasMessage = hasMessage || *message != "" })
	if !hasMessage {
		return pod
	}

	known := secretsOf(pod)
	if known.IsEmpty() {
		return pod
	}

	masked := *pod
	masked.Status = *pod.Status.DeepCopy()
	eachMessage(&masked.Status, func(message *string) { *message = known.Learned(*message) })

	return &masked
}

// eachMessage visits the texts in a status that a container, its runtime or an admission check has written.
func eachMessage(status *corev1.PodStatus, visit func(*string)) {
	visit(&status.Message)

	for _, list := range [...][]corev1.ContainerStatus{status.InitContainerStatuses, status.ContainerStatuses, status.EphemeralContainerStatuses} {
		for i := range list {
			if waiting := list[i].State.Waiting; waiting != nil && waiting.Reason != StatusCrashLoop { // that only has names
				visit(&waiting.Message)
			}
			for _, ended := range [...]*corev1.ContainerStateTerminated{list[i].State.Terminated, list[i].LastTerminationState.Terminated} {
				if ended != nil {
					visit(&ended.Message)
				}
			}
		}
	}
}
