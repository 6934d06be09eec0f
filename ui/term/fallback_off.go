//go:build !termfallback

package term

const forceFallback = false
