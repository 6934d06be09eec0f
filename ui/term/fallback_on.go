//go:build termfallback

package term

// forceFallback is for tests. The terminal cannot be reopened, as after su, and poll reports no hang-up, as on macOS.
const forceFallback = true
