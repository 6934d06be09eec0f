// Package etcd lists the views of etcd, which are in the packages below it and in package history.
package etcd

import (
	"fathom/views"
	"fathom/views/etcd/backup"
	"fathom/views/etcd/keys"
	"fathom/views/etcd/members"
	"fathom/views/history"
)

// Views returns the views of etcd, in the order in which they are offered.
func Views() []views.View {
	all := []views.View{
		members.View(), members.FindingsView(), keys.View(), keys.ValueView(), history.View(), keys.WatchView(), keys.SearchView(), keys.SpaceView(),
		keys.LeasesView(), keys.UsersView(), members.ConsistencyView(), backup.View(), backup.ReportView(), keys.DiffView(), keys.LeaseView(), keys.CrossCheckView(),
	}
	for i := range all {
		all[i].Etcd = true
	}
	return all
}
