package actions

import "slices"

// All returns the actions that need only a target and an input, in the order in which menus show them.
func All() []Action { return slices.Concat(kubeAll(), etcdAll()) }

// Known returns also the actions that are made where they begin, because they need more. Those cannot be run as they are here.
func Known() Set { return slices.Concat(kubeKnown(), etcdAll(), execKnown()) }

// Lookup returns the action among [Known] that has an ID.
func Lookup(id string) (Action, bool) { return Known().Lookup(id) }
