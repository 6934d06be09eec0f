// Package kube contains the lists of the resources of Kubernetes, and what works on every object: YAML, describe, edit, apply.
// Each package below it is one feature. They build on its kinds and columns, and it opens their views by name.
package kube

import "fathom/ui/pane"

// InWords returns " in shop", for the end of a sentence or a title, or "" for all namespaces.
func InWords(namespace string) string {
	if namespace == pane.AllNamespaces {
		return ""
	}
	return " in " + namespace
}

// JoinWith joins a and b with sep, unless one of them is empty.
func JoinWith(a, sep, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + sep + b
}

// JoinDotted joins two parts of a line with a dot, unless one of them is empty.
func JoinDotted(a, b string) string { return JoinWith(a, " · ", b) }
