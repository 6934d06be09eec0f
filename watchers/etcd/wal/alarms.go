package wal

import pb "go.etcd.io/etcd/api/v3/etcdserverpb"

// alarms are those that are active. Meanwhile etcd logs requests, and then refuses them.
type alarms map[alarm]bool

type alarm struct {
	member uint64
	kind   pb.AlarmType
}

func alarmOf(request *pb.AlarmRequest) alarm {
	return alarm{member: request.GetMemberID(), kind: request.GetAlarm()}
}

func (active alarms) apply(request *pb.AlarmRequest) {
	switch request.GetAction() {
	case pb.AlarmRequest_ACTIVATE:
		active[alarmOf(request)] = true
	case pb.AlarmRequest_DEACTIVATE:
		delete(active, alarmOf(request))
	}
}

// refuse reports whether a request fails. It needs space if it grants a lease, or has a put in any branch.
func (active alarms) refuse(needsSpace bool) bool {
	if len(active) == 0 {
		return false
	}

	for a := range active {
		if a.kind == pb.AlarmType_CORRUPT || a.kind == pb.AlarmType_NOSPACE && needsSpace {
			return true
		}
	}
	return false
}
