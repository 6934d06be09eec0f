// Package app puts fathom together: all views, keys and commands, and the watchers of a cluster. The program and the
// tests that run all of it in their own process use the same parts.
package app

import (
	"slices"

	"fathom/keymap"
	"fathom/ui"
	"fathom/views"
	etcdviews "fathom/views/etcd"
	kubeviews "fathom/views/kube"
)

// Views returns all views, in the order in which they are listed.
func Views() []views.View {
	return slices.Concat(kubeviews.Views(), etcdviews.Views(), views.Views())
}

// Keys returns the table of all keys, including those from the configuration file.
func Keys(own ...keymap.Own) (*keymap.Map, error) {
	return views.KeyMap(Views(), ui.Keys(), own...)
}

// Commands returns the commands that open no view.
func Commands() []views.Command { return kubeviews.Commands() }
