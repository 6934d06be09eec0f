package seed

import (
	"testing"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestSteadyCronJobIsNotDueForHours(t *testing.T) {
	midnight := time.Date(2026, time.December, 31, 0, 0, 59, 0, time.FixedZone("", 9*60*60))

	for hours := range 24 {
		now := midnight.Add(time.Duration(hours) * time.Hour)

		var cronJob unstructured.Unstructured
		cronJob.SetKind("CronJob")
		if err := holdSteady(&cronJob, now); err != nil {
			t.Fatal(err)
		}

		zone, _, _ := unstructured.NestedString(cronJob.Object, "spec", "timeZone")
		text, _, _ := unstructured.NestedString(cronJob.Object, "spec", "schedule")
		schedule, err := cron.ParseStandard("TZ=" + zone + " " + text) // as the CronJob controller does
		if err != nil {
			t.Fatal(err)
		}

		if wait := schedule.Next(now).Sub(now); wait < 22*time.Hour {
			t.Errorf("at %v, %q is due in %v", now, text, wait)
		}
	}
}
