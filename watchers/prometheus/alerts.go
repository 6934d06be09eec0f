package prometheus

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"fathom/internal/mask"
	"fathom/watchers/kinds"
)

// Alert is a firing alert. It may be silenced. Its texts are untrusted.
type Alert struct {
	ID, Name, Severity, Summary string
	Since                       time.Time        // may be zero
	Object                      kinds.ObjectName // may have only a namespace, or nothing
}

// Rank orders severities, the worst first.
func (a Alert) Rank() int {
	return map[string]int{"critical": -2, "page": -2, "error": -2, "warning": -1, "info": 1, "none": 1}[a.Severity]
}

// Alerts is what fires at one time.
type Alerts struct {
	Firing   []Alert
	HasRules bool // otherwise, no alerts prove nothing
}

type wireAlert struct {
	Labels      model.Metric
	Annotations map[string]string
	State       string
	ActiveAt    time.Time
}

// Alerts reads the series ALERTS for the past, and from a server that evaluates no rules itself. That has no annotations.
func (c *Cluster) Alerts(ctx context.Context, at time.Time, isPresent bool) (Alerts, error) {
	var active []wireAlert
	if isPresent {
		data, _ := get[struct{ Alerts []wireAlert }](ctx, c.Client, "/api/v1/alerts", nil) // not every server has this path
		active = data.Alerts
	}

	if len(active) == 0 {
		series, err := c.Query(ctx, "ALERTS", at)
		if err != nil {
			return Alerts{}, err
		}

		for _, sample := range series {
			active = append(active, wireAlert{Labels: sample.Metric, State: labelOf(sample.Metric, "alertstate")})
		}
	}

	alerts := c.selectFiring(active)
	if alerts.HasRules {
		return alerts, nil
	}

	earlier, err := c.Query(ctx, "count(count_over_time("+c.all().of("ALERTS")+"[1d]))", at)
	return Alerts{HasRules: len(earlier) > 0}, err
}

func (c *Cluster) selectFiring(active []wireAlert) (alerts Alerts) {
	for _, wire := range active {
		isOurs, isOthers := c.attribute(wire.Labels)
		if isOthers {
			continue
		}

		alerts.HasRules = true
		alert := Alert{
			ID: wire.Labels.Fingerprint().String(), Name: string(wire.Labels["alertname"]), Severity: string(wire.Labels["severity"]),
			Summary: mask.Text(cmp.Or(wire.Annotations["description"], wire.Annotations["summary"], wire.Annotations["message"])), Since: wire.ActiveAt,
		}
		if isOurs {
			alert.Object = objectOf(wire.Labels)
		}

		if alwaysFires := alert.Name == "Watchdog" || alert.Name == "InfoInhibitor"; wire.State == "firing" && !alwaysFires {
			alerts.Firing = append(alerts.Firing, alert)
		}
	}

	slices.SortFunc(alerts.Firing, func(a, b Alert) int {
		return cmp.Or(a.Rank()-b.Rank(), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Object.Name, b.Object.Name), cmp.Compare(a.ID, b.ID))
	})
	alerts.Firing = slices.CompactFunc(alerts.Firing, func(a, b Alert) bool { return a.ID == b.ID })

	return alerts
}

// attribute returns neither if a rule has aggregated the cluster's label away.
func (c *Cluster) attribute(labels model.Metric) (isOurs, isOthers bool) {
	isOurs = true

	for name, own := range c.labels {
		value := string(labels[model.LabelName(name)])
		isOurs, isOthers = isOurs && value == own, isOthers || value != "" && value != own
	}

	return isOurs, isOthers
}

// objectLabels end with those that often name the exporter.
var objectLabels = []struct{ label, group, kind string }{
	{"deployment", "apps", "Deployment"}, {"statefulset", "apps", "StatefulSet"}, {"daemonset", "apps", "DaemonSet"},
	{"job_name", "batch", "Job"}, {"cronjob", "batch", "CronJob"}, {"horizontalpodautoscaler", "autoscaling", "HorizontalPodAutoscaler"},
	{"poddisruptionbudget", "policy", "PodDisruptionBudget"}, {"resourcequota", "", "ResourceQuota"},
	{"persistentvolumeclaim", "", "PersistentVolumeClaim"}, {"persistentvolume", "", "PersistentVolume"},
	{"pod", "", "Pod"}, {"node", "", "Node"}, {"service", "", "Service"},
}

// exporter matches pods and Services that report on other objects. Series about such a pod itself have its UID.
var exporter = regexp.MustCompile(`kube-state-metrics|node-exporter|kubelet`)

func objectOf(labels model.Metric) kinds.ObjectName {
	namespace := labelOf(labels, "namespace")

	for _, known := range objectLabels {
		name := labelOf(labels, known.label)
		isTarget := known.kind == "Service" || known.kind == "Pod" && labels["uid"] == ""

		switch {
		case name == "", isTarget && exporter.MatchString(name):
		case known.kind == "Node", known.kind == "PersistentVolume":
			return kinds.ObjectName{Kind: known.kind, Name: name}
		case namespace != "":
			return kinds.ObjectName{Group: known.group, Kind: known.kind, Namespace: namespace, Name: name}
		}
	}

	return kinds.ObjectName{Namespace: namespace}
}

// ByObject returns the names of each object's alerts. Those of a pod are also listed for the workloads that its name suggests.
func (a Alerts) ByObject() map[kinds.ObjectName][]string {
	names := map[kinds.ObjectName][]string{}

	for _, alert := range a.Firing {
		for _, object := range append(likelyOwners(alert.Object), alert.Object) {
			if object.Name != "" && !slices.Contains(names[object], alert.Name) {
				names[object] = append(names[object], alert.Name)
			}
		}
	}

	return names
}

var ownersByName = []struct {
	group, kind string
	suffix      *regexp.Regexp
}{
	{"apps", "Deployment", regexp.MustCompile("-" + templateHash + "-?" + randomLetter + "{5}$")},
	{"apps", "StatefulSet", regexp.MustCompile("-[0-9]+$")},
	{"apps", "DaemonSet", randomSuffix}, {"apps", "ReplicaSet", randomSuffix}, {"batch", "Job", randomSuffix},
	{"batch", "CronJob", regexp.MustCompile("-" + scheduleTime + "(-" + randomLetter + "{5})?$")},
}

var randomSuffix = regexp.MustCompile("-" + randomLetter + "{5}$")

func likelyOwners(object kinds.ObjectName) (owners []kinds.ObjectName) {
	for _, owner := range ownersByName {
		canOwn := object.Kind == "Pod" || object.Kind == "Job" && owner.kind == "CronJob"

		if at := owner.suffix.FindStringIndex(object.Name); canOwn && at != nil {
			owners = append(owners, kinds.ObjectName{Group: owner.group, Kind: owner.kind, Namespace: object.Namespace, Name: object.Name[:at[0]]})
		}
	}

	return owners
}
