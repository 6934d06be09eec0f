// Package scenario contains what both test/cluster and test/proof do with the whole program: the first briefly and with fixed seeds, the
// second at length or on a real node.
package scenario
