//go:build proof

// Package proof has the tests of the whole program that take too long for `make test-all`, or need a real node or third-party software.
package proof
