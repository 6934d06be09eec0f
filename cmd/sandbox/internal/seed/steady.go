package seed

import (
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// holdSteady keeps an object from creating pods as time passes.
func holdSteady(obj *unstructured.Unstructured, now time.Time) error {
	switch obj.GetKind() {
	case "CronJob":
		// Suspending it would change its verdict, and the actions that apply to it.
		anHourAgo := now.UTC().Add(-time.Hour)
		daily := fmt.Sprintf("%d %d * * *", anHourAgo.Minute(), anHourAgo.Hour())

		return errors.Join(
			unstructured.SetNestedField(obj.Object, daily, "spec", "schedule"),
			unstructured.SetNestedField(obj.Object, "UTC", "spec", "timeZone"),
		)

	case "HorizontalPodAutoscaler": // the simulated CPU usage follows the clock
		return unstructured.SetNestedField(obj.Object, "Disabled", "spec", "behavior", "scaleUp", "selectPolicy")
	}

	return nil
}
