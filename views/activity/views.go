// Package activity has the views of what fathom itself has done and is doing: the journal of changes, and the sessions.
package activity

import "fathom/views"

// Views returns the views that belong to neither Kubernetes nor etcd.
func Views() []views.View { return []views.View{sessionsView(), journalView(), changeView()} }
