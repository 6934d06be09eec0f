package cluster

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestParseAlarm(t *testing.T) {
	for text, want := range map[string]Alarm{
		"memberID:10276657743932975437 alarm:NOSPACE ": {10276657743932975437, pb.AlarmType_NOSPACE},
		"memberID:2  alarm:CORRUPT":                    {2, pb.AlarmType_CORRUPT},
		"memberID: 2 alarm: CORRUPT":                   {2, pb.AlarmType_CORRUPT},
		"alarm:CORRUPT ":                               {0, pb.AlarmType_CORRUPT},
		"memberID:2 alarm:7":                           {2, pb.AlarmType_NONE},
	} {
		if got, ok := ParseAlarm(text); !ok || got != want {
			t.Errorf("%q: %v, %v, want %v", text, got, ok, want)
		}
	}
	if a, ok := ParseAlarm("etcdserver: no leader"); ok {
		t.Errorf("another error is taken for the alarm %v", a)
	}
}

func TestReleaseContains(t *testing.T) {
	for is, want := range map[string]bool{
		"3.4.45": false, "3.5.30": false, "3.5.31": true, "3.5.31-k3s1": true, "3.6.11": false, "3.6.12-rc.0": false,
		"3.6.12+build": true, "3.7.0-rc.1": true, "3.50.0": true,
	} {
		if r, err := ParseRelease(is); err != nil || r.Contains(LearnerUpdateFix...) != want {
			t.Errorf("%s: want %v (%v)", is, want, err)
		}
	}
}
