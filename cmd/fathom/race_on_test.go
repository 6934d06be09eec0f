//go:build race

package main

// The race detector is slow, and needs only enough rows for lists of several pages.
const manyRows = 1_100
