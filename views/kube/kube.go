// Package kube contains the lists of the resources of Kubernetes, and what works on every object: YAML, describe, edit, apply.
// Each package below it is one feature. They build on its kinds and columns, and it opens their views by name.
package kube
